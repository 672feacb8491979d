//! `hailmesh sim` for scripts: documents, files, exit codes, bad scenarios.

use std::path::PathBuf;

use serde_json::Value;

use crate::process::{Place, text, texts};

/// A town whose simulation takes only a moment.
const TOWN: &str = "\
name = \"town\"
drain_s = 300
[grid]
blocks_x = 8
blocks_y = 6
riders_per_hour = 120
hours = 0.1
vehicles = 12
";

fn town(place: &Place) -> String {
    let path = place.path("town.toml");
    std::fs::write(&path, TOWN).expect("written");
    text(&path)
}

/// Two junctions, a street, a request and two cars.
fn folder(place: &Place, name: &str) -> PathBuf {
    let folder = place.path(name);
    std::fs::create_dir_all(&folder).expect("a folder");
    for (file, content) in [
        ("nodes.csv", "node,lat,lon\n0,40.70,-74.00\n1,40.71,-74.00\n"),
        ("edges.csv", "from,to,length_km,speed_kmh\n0,1,1.2,20\n1,0,1.2,20\n"),
        (
            "requests.csv",
            "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n0,10,40.70,-74.00,40.71,-74.00,1\n1,20,40.71,-74.00,40.70,-74.00,1\n",
        ),
        ("vehicles.csv", "vehicle_id,lat,lon,seats\n0,40.70,-74.00,4\n1,40.71,-74.00,4\n"),
    ] {
        std::fs::write(folder.join(file), content).expect("written");
    }
    folder
}

#[test]
fn a_run_prints_the_document_of_the_contract_and_writes_its_report() {
    let place = Place::new("sim-run");
    let town = town(&place);
    let out = text(&place.path("report"));
    let line = ["sim", "run", &town, "--policy", "p2p,batched:5", "--seed", "0,1", "--out", &out];
    let document = place.json(0, &line);
    let fields =
        |value: &Value| value.as_object().expect("an object").keys().cloned().collect::<Vec<_>>().join(" ");
    assert_eq!(
        fields(&document),
        "currency knowledge peak_rss_mib real_node_settings requests runs scenario start_s wall_s"
    );
    assert_eq!(document["real_node_settings"], true);
    assert_eq!(document["scenario"], "town");
    let runs = document["runs"].as_array().expect("runs");
    let named: Vec<(&str, u64)> = runs
        .iter()
        .map(|run| (run["policy"].as_str().unwrap_or(""), run["seed"].as_u64().unwrap_or(9)))
        .collect();
    assert_eq!(named, [("p2p", 0), ("batched:5", 0), ("p2p", 1), ("batched:5", 1)]);
    for run in runs {
        assert_eq!(
            fields(run),
            "bytes_per_node_s bytes_per_ride changes_per_ride conflicts_per_ride delivery_ms double_bookings earnings_per_h \
             empty_km_share events first_car fleet handshakes_per_ride late_share messages_per_ride pickup_s policy search_s seed served served_share signed_earnings trace_hash unserved \
             view_share wait_s wall_s"
        );
        assert_eq!(fields(&run["wait_s"]), "all_mean mean p50 p95");
        // Dispatchers use no gossip.
        assert_eq!(run["delivery_ms"]["p50"].is_f64(), run["policy"] == "p2p", "{run}");
        assert_eq!((run["fleet"].as_u64(), run["double_bookings"].as_u64()), (Some(12), Some(0)));
        assert!(run["served"].as_u64() > Some(0), "{run}");
    }
    let read = |name: &str| std::fs::read_to_string(place.path("report").join(name)).expect(name);
    let requests = document["requests"].as_u64().expect("a number") as usize;
    let rides = read("rides.csv");
    assert_eq!(rides.lines().count(), 1 + 4 * requests, "a line for each request of each run");
    assert_eq!(rides.lines().filter(|line| line.starts_with("policy,")).count(), 1);
    let trips: Value = serde_json::from_str(&read("trips.geojson")).expect("GeoJSON");
    let features = trips["features"].as_array().expect("features");
    assert_eq!(features.len() as u64, runs[0]["served"].as_u64().expect("a number"));
    let times = |feature: &Value| -> Vec<f64> {
        let positions = feature["geometry"]["coordinates"].as_array().expect("positions");
        positions.iter().map(|position| position[3].as_f64().expect("a time")).collect()
    };
    for feature in features {
        assert_eq!(feature["geometry"]["type"], "LineString");
        let times = times(feature);
        assert!(times.len() >= 2 && times.is_sorted() && times[0] > 1.7e9, "{times:?}");
    }
    let page = read("report.html");
    assert!(page.contains("<svg") && page.contains("batched:5") && !page.contains("<script"));
    assert!(read("report.md").contains("| 12 | p2p | 0,1 |"));

    // Draws the report again without running a simulation.
    let again = text(&place.path("again"));
    let summary = place.json(0, &["sim", "report", &out, "--out", &again]);
    assert_eq!(summary, document);
    assert_eq!(std::fs::read_to_string(place.path("again").join("report.html")).expect("a page"), page);
}

#[test]
fn one_seed_gives_one_trace_for_any_number_of_threads() {
    let place = Place::new("sim-trace");
    let town = town(&place);
    let trace = |threads: &str| {
        let document =
            place.json(0, &["sim", "run", &town, "--seed", "7", "--loss", "5%", "--threads", threads]);
        document["runs"][0]["trace_hash"].as_str().expect("a hash").to_owned()
    };
    let one = trace("1");
    assert_eq!((one.len(), one.as_str()), (64, trace("3").as_str()));
}

#[test]
fn the_automatic_preset_has_real_nodes_without_people_and_patience_counts_for_every_policy() {
    let place = Place::new("sim-automatic");
    let town = town(&place);
    let line = |patience| {
        ["sim", "run", &town, "--policy", "p2p,batched:5", "--preset", "automatic", "--patience", patience]
    };
    let [hurried, patient] = ["20s", "30m"].map(|patience| place.json(0, &line(patience)));
    assert!(patient["drivers"].is_null() && patient["real_node_settings"] == true, "{patient}");
    for run in [0, 1] {
        assert!(hurried["runs"][run]["served"].as_u64() < patient["runs"][run]["served"].as_u64());
    }
    assert!(place.refused(2, &line("0s")).contains("1s to 24h"));
}

#[test]
fn the_preset_gives_nodes_and_dispatchers_the_same_drivers_and_flags_override_it() {
    let place = Place::new("sim-preset");
    let (town, out) = (town(&place), text(&place.path("report")));
    let line = ["sim", "run", &town, "--policy", "p2p,batched:5", "--preset", "co-op"];
    let run = |flags: &[&str]| place.json(0, &[&line, flags].concat());
    let traces = |document: &Value| [0, 1].map(|run| document["runs"][run]["trace_hash"].clone());
    let document = run(&["--threads", "1", "--out", &out]);
    assert_eq!(document["knowledge"], "map");
    assert!(document["preset"].as_str().is_some_and(|text| text.ends_with("a relay of 100 to 400 ms")));
    let drivers = "decide in 2 to 8 s, decline 20 %, leave 10 % unanswered, follow 20 % of advice";
    assert_eq!(document["drivers"], drivers);
    for run in document["runs"].as_array().expect("runs") {
        let figure = |name: &str| run[name].as_f64().expect(name);
        assert!(figure("requests_shown_per_ride") > 1.0 + figure("yeses_in_vain_per_ride"), "{run}");
        assert!(figure("yeses_lost_to_changes_per_ride") <= figure("yeses_in_vain_per_ride"), "{run}");
        assert_eq!(run["offered_to"].is_null(), run["policy"] == "p2p", "{run}");
    }
    let page = |name: &str| std::fs::read_to_string(place.path("report").join(name)).expect(name);
    let (html, markdown) = (page("report.html"), page("report.md"));
    let [shown, in_vain] = ["requests_shown_per_ride", "yeses_in_vain_per_ride"]
        .map(|name| format!("{:.2}", document["runs"][0][name].as_f64().expect(name)));
    assert!(html.contains(&format!("<td>p2p</td><td>0</td><td>{shown}</td><td>{in_vain}</td>")), "{html}");
    assert!(markdown.contains(&format!("| p2p | 0 | {shown} | {in_vain} |")), "{markdown}");
    assert_eq!(traces(&run(&["--threads", "3"])), traces(&document));
    assert_eq!(place.json(0, &["sim", "report", &out]), document);
    let (table, _) = texts(&place.run(&["sim", "report", &out]));
    assert!(table.to_lowercase().contains("shown/ride") && table.contains(drivers), "{table}");
    assert_eq!(page("report.md"), markdown);

    // Values that are the defaults without a preset override it too, also in the command of the report.
    let flags = ["--follow=0.5", "--latency=50ms..200ms", "--declined=0", "--unanswered=0", "--out", &out];
    let willing = run(&flags);
    assert_eq!(
        willing["drivers"],
        "decide in 2 to 8 s, decline 0 %, leave 0 % unanswered, follow 50 % of advice"
    );
    assert!(willing["preset"].as_str().is_some_and(|text| text.ends_with("50 to 200 ms")));
    let saved = std::fs::read_to_string(place.path("report").join("report.json")).expect("a report");
    let saved: Value = serde_json::from_str(&saved).expect("JSON");
    let command = saved["command"].as_str().and_then(|line| line.split_once(" --fleet ")).expect("a command");
    let again: Vec<&str> = ["sim", "run", &town, "--fleet"].into_iter().chain(command.1.split(' ')).collect();
    let again = place.json(0, &again);
    assert_eq!((traces(&again), &again["drivers"]), (traces(&willing), &willing["drivers"]));

    // `--acceptance` alone changes no dispatcher, and at 1 nobody decides.
    let choosy = place.json(0, &[&line[..5], &["--acceptance=0.5"]].concat());
    let automatic = run(&["--acceptance=1"]);
    assert_eq!(traces(&choosy)[1], traces(&automatic)[1]);
    let decides = |document: &Value| document["runs"][0]["requests_shown_per_ride"].is_f64();
    assert!(decides(&choosy) && !decides(&automatic));
}

#[test]
fn a_description_puts_made_up_riders_on_imported_roads() {
    let place = Place::new("sim-roads");
    let roads = folder(&place, "pair");
    std::fs::remove_file(roads.join("requests.csv")).expect("removed");
    let path = place.path("on-roads.toml");
    std::fs::write(&path, format!("roads = \"pair\"\n{TOWN}")).expect("written");
    let line = ["sim", "run", &text(&path), "--policy", "batched:5"];
    let document = place.json(0, &line);
    assert!(document["runs"][0]["served"].as_u64() > Some(5), "{document}");
    std::fs::remove_file(roads.join("edges.csv")).expect("removed");
    assert!(place.refused(7, &line).contains("edges.csv"));
}

#[test]
fn an_assertion_that_fails_is_named_with_its_value_and_exits_10() {
    let place = Place::new("sim-assert");
    let folder = text(&folder(&place, "pair"));
    let run = |code: i32, assertion: &str| {
        place.refused(
            code,
            &["sim", "run", &folder, "--policy", "first-come,batched:5", "--assert", assertion],
        )
    };
    run(0, "first-come.served_share>=1");
    run(0, "first-come.wait_s.all_mean<=1.05*batched:5.wait_s.all_mean");
    let message = run(10, "batched:5.served_share>1");
    assert!(
        message.contains("batched:5.served_share>1 does not hold at fleet 2 (seed 0): 1 against 1"),
        "{message}"
    );
    let replay = "hailmesh sim run ";
    assert!(message.contains(replay) && message.contains("--assert 'batched:5.served_share>1'"), "{message}");
    // An assertion without a meaning is a usage error.
    for (assertion, named) in [
        ("first-come.happiness>=1", "wait_s.all_mean"),
        ("p2p.served_share>=1", "first-come, batched:5"),
        ("first-come@3.served>=1", "there are 2"),
        ("first-come.served_share", "POLICY.METRIC OP LIMIT"),
    ] {
        let message = run(2, assertion);
        assert!(message.contains(named), "{assertion}: {message}");
    }
}

#[test]
fn a_bad_scenario_exits_7_and_names_the_place() {
    let place = Place::new("sim-bad");
    for (file, content, named) in [
        ("nodes.csv", "node,lat\n0,40.7\n", &["nodes.csv", "lon"][..]),
        (
            "edges.csv",
            "from,to,length_km,speed_kmh\n0,1,1.2,20\n1,9,1.2,20\n",
            &["edges.csv", "3", "to", "9"],
        ),
        ("edges.csv", "from,to,length_km,speed_kmh\n0,1,1.2,20\n", &["edges.csv", "1", "0"]),
        (
            "edges.csv",
            "from,to,length_km,speed_kmh\n0,1,-1.2,20\n1,0,1,20\n",
            &["edges.csv", "2", "length_km", "-1.2"],
        ),
        (
            "requests.csv",
            "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n0,x,40.7,-74,40.71,-74,1\n",
            &["requests.csv", "2", "t_s", "x"],
        ),
        ("vehicles.csv", "vehicle_id,lat,lon,seats\n0,95,-74,4\n", &["vehicles.csv", "2", "lat", "95"]),
    ] {
        let folder = folder(&place, "bad");
        std::fs::write(folder.join(file), content).expect("written");
        let message = place.refused(7, &["sim", "run", &text(&folder), "--policy", "first-come"]);
        assert!(named.iter().all(|word| message.contains(word)), "{file}: {named:?}: {message}");
    }
    let whole = text(&folder(&place, "whole"));
    // Only the synthetic city has as many cars as you want.
    let grid = place.json(0, &["sim", "run", "grid", "--policy", "first-come", "--fleet", "300"]);
    assert_eq!(grid["runs"][0]["fleet"], 300);
    let message = place.refused(7, &["sim", "run", &whole, "--policy", "first-come", "--fleet", "3"]);
    assert!(message.contains('3') && message.contains('2'), "{message}");
    std::fs::remove_file(place.path("whole").join("edges.csv")).expect("removed");
    assert!(place.refused(7, &["sim", "run", &whole]).contains("edges.csv"));
    let message = place.refused(7, &["sim", "run", "nowhere"]);
    assert!(message.contains("\"nowhere\"") && message.contains("grid"), "{message}");
    std::fs::write(place.path("typo.toml"), "[grid]\nblocks = 3\n").expect("written");
    assert!(place.refused(7, &["sim", "run", "typo.toml"]).contains("blocks"));
    std::fs::write(place.path("report.json"), "{}").expect("written");
    assert!(place.refused(7, &["sim", "report", "report.json"]).contains("report.json"));
}

#[test]
fn nodes_and_dispatchers_count_the_same_people() {
    let place = Place::new("sim-people");
    let folder = folder(&place, "pair");
    let path = folder.join("requests.csv");
    let near = std::fs::read_to_string(&path).expect("read");
    // Requests far away, near the roads, of five people for cars with four seats, and
    // without a destination.
    let more = "2,30,48.85,2.35,40.70,-74.00,1\n3,700,40.73,-74.00,40.70,-74.00,1\n\
                4,1400,40.70,-74.00,40.71,-74.00,5\n5,2100,40.70,-74.00,40.70,-74.00,1\n";
    std::fs::write(&path, near + more).expect("written");
    let out = text(&place.path("out"));
    let line =
        ["sim", "run", &text(&folder), "--policy", "p2p,batched:5", "--loss", "0", "--out", &out, "--json"];
    let output = place.run(&line);
    let stderr = String::from_utf8_lossy(&output.stderr);
    let said = "1 row left out: ";
    assert!(stderr.contains(said) && stderr.contains("requests.csv, line 4: 48.85,2.35"), "{stderr}");
    let document: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert_eq!((document["requests"].as_u64(), document["left_out"][0]["rows"].as_u64()), (Some(5), Some(1)));
    for run in document["runs"].as_array().expect("runs") {
        assert_eq!((run["served"].as_u64(), run["served_share"].as_f64()), (Some(4), Some(0.8)), "{run}");
    }
    let report = std::fs::read_to_string(place.path("out").join("report.md")).expect("a report");
    assert!(report.contains(said), "{report}");

    // If all coordinates are exchanged, there is no other one to compare with.
    let head = "request_id,t_s,o_lon,o_lat,d_lon,d_lat,passengers\n0,10,40.70,-74.00,40.71,-74.00,1\n";
    std::fs::write(&path, head).expect("written");
    let message = place.refused(7, &["sim", "run", &text(&folder)]);
    assert!(
        message.contains("requests.csv, line 2") && message.contains("did you mean 40.7,-74?"),
        "{message}"
    );
}

#[test]
fn an_import_says_what_it_left_out() {
    let place = Place::new("sim-import");
    let folder = folder(&place, "city");
    let rows = "pickup_datetime,dropoff_datetime,passenger_count,pickup_longitude,pickup_latitude,\
                dropoff_longitude,dropoff_latitude\n\
                2015-01-15 16:00:00,2015-01-15 16:10:00,1,-74,40.70,-74,40.71\n\
                2015-01-15 16:05:00,2015-01-15 16:15:00,1,-74,3210.38,-74,40.71\n\
                2015-01-15 16:06:00,2015-01-15 16:16:00,1,-74,40.71,-74,40.70\n";
    let (file, out) = (place.path("trips.txt"), text(&folder));
    std::fs::write(&file, rows).expect("written");
    let import = ["sim", "import", "tlc", &text(&file), "--out", &out];
    let made = place.json(0, &import);
    assert_eq!((made["trips"].as_u64(), made["left_out"][0]["rows"].as_u64()), (Some(2), Some(1)));
    let output = place.run(&import);
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(
        stdout.contains("1 row left out: ") && stdout.contains("line 3") && stdout.contains("3210.38"),
        "{stdout}"
    );
    std::fs::write(&file, "<?xml version=\"1.0\"?><osm/>").expect("written");
    let message = place.refused(7, &["sim", "import", "osm", &text(&file), "--out", &out]);
    assert!(message.contains("nothing to import: 0 places"), "{message}");
}

#[test]
fn flags_out_of_range_exit_2_and_say_what_is_allowed() {
    let place = Place::new("sim-flags");
    for (flag, value, named) in [
        ("--loss", "0.95", "0 to 0.9"),
        ("--loss", "-1", "-1"),
        ("--latency", "200ms..50ms", "smaller first"),
        ("--churn", "2/min", "0.05/min"),
        ("--precision", "6", "7"),
        ("--threads", "0", "1"),
        ("--policy", "batched:0", "1 to 600 seconds"),
        ("--policy", "magic", "first-come"),
        ("--fleet", "0", "0"),
        ("--signatures", "none", "stand-in"),
        ("--uniform-speed", "0", "1 to 300"),
        ("--preset", "coop", "co-op"),
        ("--decision-time", "8s..2s", "smaller first"),
        ("--decision-time", "61s", "0s to 60s"),
        ("--declined", "1.1", "0 to 1"),
        ("--unanswered", "NaN", "0 to 1"),
        ("--sweep", "loss=0,0.95", "0 to 0.9"),
        ("--sweep", "luck=1", "--luck"),
        ("--fare-limit", "2x..1x", "smaller first"),
        ("--offer-to", "0", "1"),
        ("--offer-to", "2", "needs drivers who decide"),
    ] {
        let flag_and_value = format!("{flag}={value}");
        let message = place.refused(2, &["sim", "run", "grid", &flag_and_value]);
        assert!(message.contains(named), "{flag} {value}: {message}");
    }
    for (flags, named) in [
        (["--preset=co-op", "--declined=95%"], "together is 1.05"),
        (["--acceptance=1", "--declined=0"], "--declined"),
    ] {
        let message = place.refused(2, &[&["sim", "run", "grid"], &flags[..]].concat());
        assert!(message.contains(named), "{flags:?}: {message}");
    }
}

#[test]
fn sizes_are_printed_one_a_line() {
    let place = Place::new("sim-scale");
    let output = place.run(&["sim", "scale", "--nodes", "30,60", "--minutes", "2", "--json"]);
    assert!(output.status.success(), "{output:?}");
    let lines: Vec<Value> = String::from_utf8_lossy(&output.stdout)
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    assert_eq!(lines.len(), 2);
    for (line, nodes) in lines.iter().zip([30, 60]) {
        assert_eq!((line["nodes"].as_u64(), line["simulated_s"].as_f64()), (Some(nodes), Some(240.0)));
        for field in ["events", "events_per_s", "bytes_per_node_s", "rss_mib", "wall_s", "matched_share"] {
            assert!(line[field].is_number(), "{field}: {line}");
        }
    }
}

#[test]
fn a_live_run_reports_the_fields_of_the_demo_and_the_model() {
    let place = Place::new("sim-live");
    let live = place.json(0, &["sim", "live", "--nodes", "4", "--rides", "2"]);
    assert_eq!((live["nodes"].as_u64(), live["riders"].as_u64()), (Some(4), Some(1)));
    assert_eq!((live["rides_completed"].as_u64(), live["double_bookings"].as_u64()), (Some(2), Some(0)));
    assert!(live["mesh_ready_s"].as_f64() > Some(0.0) && live["settle_ms"]["p50"].is_number(), "{live}");
    if cfg!(target_os = "linux") {
        assert!(live["rss_mib_per_node"].is_number(), "{live}");
    }
}

#[test]
fn live_links_take_the_time_that_was_asked_for() {
    let place = Place::new("sim-live-slow");
    let line = ["sim", "live", "--nodes", "8", "--rides", "3", "--latency", "20ms..40ms"];
    // A connection that avoids the slow links would have caused an error.
    let live = place.json(0, &line);
    assert_eq!(live["rides_completed"].as_u64(), Some(3), "{live}");
    // From REQUEST to ACK four messages cross the link.
    assert!(live["settle_ms"]["p50"].as_f64() >= Some(80.0), "{live}");
    let (gossip, model) = (&live["gossip"], &live["model"]);
    assert!(gossip["deliveries"].as_u64() > Some(0), "{live}");
    for found in [&gossip["delivery_ms"], &model["delivery_ms"]] {
        assert!(found["p50"].as_f64() >= Some(20.0) && found["p99"].is_f64(), "{live}");
    }
    let share = gossip["heard_share"].as_f64().expect("a share");
    assert!((0.0..=1.0).contains(&share) && model["copies"].as_f64() >= Some(1.0), "{live}");
    for bad in ["0ms", "200ms..50ms", "11s", "quick"] {
        let message = place.refused(2, &["sim", "live", "--latency", bad]);
        assert!(message.contains(bad) && message.contains("1ms to 10s"), "{message}");
    }
}

#[test]
fn riders_who_keep_their_car_never_change() {
    let place = Place::new("sim-keep-car");
    let path = place.path("town.toml");
    let town = "name = \"town\"\n[grid]\nblocks_x = 20\nblocks_y = 20\nriders_per_hour = 300\nhours = 0.5\nvehicles = 60\n";
    std::fs::write(&path, town).expect("written");
    let path = text(&path);
    let changes = |flags: &[&str]| {
        let line = [&["sim", "run", &path, "--policy", "p2p"], flags].concat();
        place.json(0, &line)["runs"][0]["changes_per_ride"].as_f64()
    };
    assert!(changes(&[]) > Some(0.0));
    assert_eq!(changes(&["--keep-car"]), Some(0.0));
}

#[test]
fn a_row_of_the_comparison_is_the_mean_of_runs_on_different_demands() {
    let place = Place::new("sim-compare");
    let town = town(&place);
    let run = |more: &[&str]| {
        place.json(
            0,
            &[&["sim", "run", &town, "--preset", "co-op", "--policy", "p2p,batched:5,rematch:5"], more]
                .concat(),
        )
    };
    let runs = ["1", "2"].map(|seed| run(&["--demand-seed", seed]));
    assert_eq!(runs[0]["runs"][0]["trace_hash"], run(&[])["runs"][0]["trace_hash"], "1 is the default");
    assert_ne!(runs[0]["requests"], runs[1]["requests"]);
    assert_eq!(runs[0]["real_node_settings"], true);

    let line = ["sim", "compare", &town, "--preset", "co-op", "--fleet", "12", "--demand-seed", "1,2"];
    let table = place.json(0, &line);
    for (policy, side) in ["nodes", "dispatcher", "rematch"].into_iter().enumerate() {
        let waits = runs.iter().filter_map(|run| run["runs"][policy]["wait_s"]["all_mean"].as_f64());
        let mean = table["rows"][0][side]["wait_s"].as_f64().expect("a wait");
        assert!((mean - waits.sum::<f64>() / 2.0).abs() < 1e-6, "{side}: {table}");
    }
    let (text, _) = texts(&place.run(&line));
    assert!(text.contains("in vain") && text.contains("node settings: those of a real node"), "{text}");
    let recorded = crate::process::text(&folder(&place, "recorded"));
    assert!(
        place.refused(2, &["sim", "run", &recorded, "--demand-seed", "2"]).contains("no seed changes them")
    );
}

#[test]
fn a_sweep_over_prices_writes_the_ids_fares_and_places_of_own_trips() {
    let place = Place::new("sim-sweep");
    let (folder, out) = (folder(&place, "pair"), text(&place.path("out")));
    let trips = "request_id,t_s,o_lat,o_lon,d_lat,d_lon,passengers\n\
                 \"=b,2\",2026-03-18 16:02,40.71,-74,40.70,-74,1\na1,2026-03-18 16:01,40.70,-74,40.71,-74,1\n";
    std::fs::write(folder.join("requests.csv"), trips).expect("written");
    let line =
        ["sim", "run", &text(&folder), "--fare-limit=9", "--sweep=minimum=7,12", "--out", &out, "--json"];
    let (documents, _) = texts(&place.run(&line));
    assert!(
        documents.lines().count() == 2 && documents.contains(r#""sweep":{"minimum":"12"}"#),
        "{documents}"
    );
    for (minimum, fare) in [(7, "7.00"), (12, "")] {
        let rides = std::fs::read_to_string(format!("{out}/minimum={minimum}/rides.csv")).expect("rides");
        let rows: Vec<&str> = rides.lines().collect();
        assert!(
            rows[1].contains(&format!(",a1,{fare},40.700000,-74.000000,40.710000,-74.000000,")),
            "{rides}"
        );
        assert!(rows[2].contains(",\"'=b,2\","), "{rides}");
    }
}

#[tokio::test]
async fn a_replay_is_served_only_under_a_name_of_this_machine() {
    let place = Place::new("sim-watch");
    std::fs::write(place.path("replay.json"), r#"{"points": [], "runs": []}"#).unwrap();
    let watch = place.start(&["sim", "watch", "replay.json", "--print"]);
    let url = format!("{}/replay.json", watch.wait_stdout(|line| line.starts_with("http")).trim());
    let client = reqwest::Client::builder().no_proxy().build().unwrap();
    for (host, status) in [("127.0.0.1:80", 200), ("localhost", 200), ("example.org:80", 403)] {
        assert_eq!(client.get(&url).header("host", host).send().await.unwrap().status(), status, "{host}");
    }
}

#[test]
fn a_report_named_town_does_not_hide_the_built_in_town() {
    let place = Place::new("sim-town");
    let run = ["sim", "run", "town", "--policy", "first-come", "--out", "town"];
    let requests = place.json(0, &run)["requests"].take();
    assert_eq!(place.json(0, &run)["requests"], requests);
    folder(&place, "town");
    assert_eq!(place.json(0, &run)["requests"], 2);
}

#[test]
fn too_large_a_fleet_is_told_the_true_limit() {
    let message = Place::new("sim-fleet").refused(7, &["sim", "run", "town", "--fleet", "1000001"]);
    assert!(message.contains("expected 1 to 1000000"), "{message}");
}

#[test]
fn every_flag_without_effect_gets_a_warning() {
    let place = Place::new("ignored-flags");
    let town = "name = 'town'\n[grid]\nblocks_x = 6\nblocks_y = 6\nvehicles = 3\nriders_per_hour = 60\nhours = 0.05\n";
    std::fs::write(place.path("town.toml"), town).expect("written");
    let warnings = |flags: &[&str]| place.refused(0, &[&["sim", "run", "town.toml"], flags].concat());
    let said = warnings(&["--policy=batched:5", "--loss=0", "--keep-car"]);
    assert!(
        said.contains("warning: --loss is ignored") && said.contains("warning: --keep-car is ignored"),
        "{said}"
    );
    assert!(
        warnings(&["--policy=p2p", "--preset=co-op", "--offer-to=3"])
            .contains("warning: --offer-to is ignored")
    );
    assert!(!warnings(&["--policy=p2p,batched:5", "--loss=0"]).contains("ignored"));
}
