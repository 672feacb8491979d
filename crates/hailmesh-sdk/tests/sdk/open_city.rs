//! The city that an application's nodes join: its clock, its faults, its report, and what a failure prints.

use std::assert_matches;
use std::sync::Arc;

use hailmesh_node::wire;
use hailmesh_sdk::sim::Scenario;
use hailmesh_sdk::{Error, Exploration, prelude::*};
use tokio::time::{Instant, sleep, timeout};

use crate::{agreed, alone_in_a_city, board, failure_of, gateway, get_car, hotel, place, trip};

#[test]
fn one_seed_gives_one_result() {
    fn results(city: &City, test: impl AsyncFn(OpenCity) -> crate::Outcome + Sync) -> [Report; 3] {
        [2, 2, 3].map(|seed| {
            let (sender, reports) = std::sync::mpsc::channel();
            Exploration::of(&city.clone().seed(seed)).runs(1).run(async |city| {
                let sender = sender.clone();
                city.check_report(move |report| sender.send(report.clone()).unwrap());
                test(city).await
            });
            reports.recv().unwrap()
        })
    }
    for [first, again, other] in
        [results(&gateway::shift_city(), gateway::a_shift), results(&hotel::morning_city(), hotel::a_morning)]
    {
        assert_eq!(first.outcome(), again.outcome());
        assert_eq!(first.earnings(), again.earnings());
        assert_ne!(first.outcome().trace_hash, other.outcome().trace_hash);
    }
}

#[test]
fn nodes_run_on_tokios_clock_with_no_file_and_no_address() {
    let dir = tempfile::tempdir().unwrap();
    alone_in_a_city(async |city| {
        let options =
            || Driver::at(place(0.0)).home(dir.path().join("car")).store("postgres://nobody@127.0.0.1:1/x");
        let network = city.network();
        let car = options().set("network.mdns", true).start(&network).await?;
        car.connected().await?;
        assert_matches!(options().start(&network).await, Err(Error::Start(_)), "the home is in use");
        let began = Instant::now();
        sleep(Duration::from_mins(30)).await;
        let status = car.node().status().await?;
        assert_eq!(u128::from(status.uptime_ms / 1_000), began.elapsed().as_millis() / 1_000);
        assert!(status.listen.is_empty() && status.last_error.is_none(), "{status:?}");
        Ok(())
    });
    assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
}

#[test]
fn a_cut_holds_messages_back_until_it_heals_also_over_a_restart() {
    alone_in_a_city(async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        city.cut(&job);
        job.arrive().await?;
        city.crash(&job).await;
        let _car = Driver::at(place(0.0)).home("car").start(&city.network()).await?;
        assert!(timeout(Duration::from_secs(40), ride.arrived()).await.is_err());
        assert!(ride.view().await?.silent);
        city.heal(&job);
        timeout(Duration::from_secs(40), ride.arrived()).await??;
        Ok(())
    });
}

#[test]
fn a_car_that_is_healed_gets_riders_again() {
    alone_in_a_city(async |city| {
        let car = Driver::at(place(0.0)).start(&city.network()).await?;
        city.cut(&car);
        let rider = Rider::at(place(0.0)).start(&city.network()).await?;
        let short = trip().deadline(Duration::from_secs(30));
        assert_matches!(get_car(&rider, "a", short).await, Err(Error::OrderEnded(_)));
        city.heal(&car);
        get_car(&rider, "b", short).await?;
        Ok(())
    });
}

#[test]
fn a_delay_counts_in_both_directions_until_it_ends() {
    alone_in_a_city(async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        sleep(Duration::from_secs(5)).await;
        for (number, delay_s) in [(0, 2), (1, 0)] {
            city.delay(&ride, Duration::from_secs(delay_s));
            let began = Instant::now();
            ride.send_message("Where are you?").await?;
            job.received_message(number).await?;
            job.send_message("Here").await?;
            ride.received_message(number).await?;
            assert_eq!(began.elapsed().as_secs(), 2 * delay_s);
            sleep(Duration::from_secs(10)).await;
        }
        Ok(())
    });
}

#[test]
fn a_failure_names_its_seed_tells_the_story_and_leaves_a_replay() {
    let dir = tempfile::tempdir().unwrap();
    let text = failure_of(|| {
        let _ = OpenCity::run(&City::grid().drivers(0).riders_per_hour(0.0).seed(41), async |city| {
            city.replay_to(dir.path());
            let (job, ride) = agreed(&city.network()).await?;
            board(&job, &ride).await?;
            sleep(Duration::from_secs(1)).await;
            city.crash(&job).await;
            let job = Driver::at(place(0.0)).home("car").start(&city.network()).await?.next_job().await?;
            Ok(job.arrive().await?)
        });
    });
    let steps = [
        "seed 41",
        "of driver 1 (car), still open",
        "en route",
        "in progress",
        "crashes",
        "starts",
        "refused",
    ];
    let story = steps.iter().try_fold(text.as_str(), |rest, step| Some(rest.split_once(step)?.1));
    assert!(story.is_some(), "{text}");
    let replay: serde_json::Value =
        serde_json::from_slice(&std::fs::read(dir.path().join("replay.json")).unwrap()).unwrap();
    assert_eq!(replay["runs"][0]["rides"][0]["car"], 0, "{replay}");
}

#[test]
fn a_test_that_waits_for_ever_fails() {
    let text = failure_of(|| alone_in_a_city(async |_| std::future::pending().await));
    assert!(text.contains("still waits"), "{text}");
}

#[test]
fn a_rider_who_never_boards_is_not_served() {
    let report = OpenCity::run(&City::grid().drivers(0).riders_per_hour(60.0).minutes(10), async |city| {
        let job = Driver::at(place(0.01)).start(&city.network()).await?.next_job().await?;
        job.arrive().await?;
        city.passenger(&job).await?;
        Ok(())
    });
    assert_eq!((report.served(), report.earnings()), (0, 0.0));
}

#[test]
fn simulated_cars_serve_the_unusual_requests_too() {
    let city = City::grid().drivers(30).riders_per_hour(60.0).minutes(10);
    let report = OpenCity::run(&city, async |city| {
        city.until_end().await;
        sleep(Duration::from_mins(30)).await;
        Ok(())
    });
    report.assert_sound();
    let rides = &report.outcome().rides;
    assert!(rides.len() > 6 && rides.iter().all(|ride| ride.dropped_ms.is_some()), "{rides:?}");
}

#[test]
fn receipts_of_given_trips_verify_anywhere_with_real_signatures() {
    let grid = City::grid().riders_per_hour(0.0).scenario().unwrap();
    let city = City::from_scenario(Arc::new(Scenario::clone(&grid))).drivers(0).real_signatures();
    let report = OpenCity::run(&city, async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        board(&job, &ride).await?;
        job.complete().await?;
        assert!(wire::Receipt::decode(&ride.pay().await?.bytes)?.verify(&[])?.cosigned);
        Ok(())
    });
    assert_eq!((report.run.agreements, report.by_rule()["application"].rides), (1, 1));
}

#[test]
fn a_route_waits_for_its_destination_and_an_ended_job_is_listed_after_a_restart() {
    alone_in_a_city(async |city| {
        let (job, ride) = agreed(&city.network()).await?;
        let (route, boarded) = tokio::join!(job.route(), board(&job, &ride));
        boarded?;
        assert_eq!(route?, [place(0.02)]);
        job.complete().await?;
        ride.pay().await?;
        job.ended().await?;
        city.crash(&job).await;
        let car = Driver::at(place(0.0)).home("car").start(&city.network()).await?;
        assert_eq!(car.jobs().await?.iter().map(Job::id).collect::<Vec<_>>(), [job.id()]);
        Ok(())
    });
}

#[test]
#[should_panic(expected = "the books do not add up")]
fn a_panic_in_a_spawned_task_fails_the_test() {
    crate::alone_in_a_city(async |city| {
        tokio::spawn(async { panic!("the books do not add up") });
        city.until_end().await;
        Ok(())
    });
}

#[test]
fn a_program_opens_a_socket_in_a_city_on_a_real_map() -> crate::Outcome {
    let extract = std::fs::File::open(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../tests/released/a8a16c0/town.osm.pbf"
    ))?;
    let town = City::on_map(extract)?.drivers(3).riders_per_hour(60.0).minutes(10);
    assert!(town.scenario()?.roads.downtown().distance_m(crate::place(0.0)) > 20_000.0);
    let report = OpenCity::run(&town, async |city| {
        tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        city.until_end().await;
        Ok(())
    });
    assert!(report.served() > 0);
    Ok(())
}

#[test]
fn a_driver_stops_calling_a_passenger_who_has_left_during_an_outage() {
    let report = OpenCity::run(&City::grid().drivers(0).riders_per_hour(60.0).minutes(10), async |city| {
        let network = city.network();
        let start = || Driver::at(place(0.01)).home("car").start(&network);
        city.crash(&start().await?.next_job().await?).await;
        sleep(Duration::from_mins(15)).await;
        let job = start().await?.next_job().await?;
        job.arrive().await?;
        assert_matches!(city.passenger(&job).await, Err(Error::Ended(RideState::Cancelled)));
        Ok(())
    });
    report.assert_sound();
}

#[test]
fn a_simulated_rider_backs_off_as_a_real_order_does() {
    let mut scenario = Scenario::clone(&City::grid().riders_per_hour(60.0).minutes(10).scenario().unwrap());
    scenario.requests.truncate(1);
    let pickup = scenario.roads.point(scenario.requests[0].from_junction);
    let city = City::from_scenario(Arc::new(scenario)).drivers(0).loss(0.0);
    let report = OpenCity::run(&city, async |city| {
        let mut cars = Vec::new();
        for _ in 0..7 {
            cars.push(Driver::at(pickup).start(&city.network()).await?);
        }
        let cancel = async |car: &Driver| {
            let job = car.next_job().await?;
            job.pickup().await?;
            job.cancel().await.map(|_| city.elapsed())
        };
        let mut times = futures::future::try_join_all(cars.iter().map(&cancel)).await?;
        times.sort();
        let pauses_s: Vec<u64> =
            times.array_windows().map(|[first, next]| (*next - *first).as_secs()).collect();
        assert!(
            pauses_s[0] < 10 && pauses_s[4..].iter().all(|pause_s| (15..30).contains(pause_s)),
            "{pauses_s:?}"
        );
        Ok(())
    });
    report.assert_sound();
}
