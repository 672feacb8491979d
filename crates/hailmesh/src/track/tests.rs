use super::*;

fn read_bytes(bytes: &[u8], speed: Option<u16>, known: Option<&str>) -> Result<Track, String> {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("track.txt");
    std::fs::write(&path, bytes).unwrap();
    let known = known.map(|known| known.parse().unwrap());
    Track::read(&path, speed, known).map_err(|failure| {
        assert_eq!(failure.exit, crate::exit::Exit::Usage);
        failure.message
    })
}

fn read(text: &str) -> Track {
    read_bytes(text.as_bytes(), None, None).unwrap()
}

fn refused(text: &str) -> String {
    read_bytes(text.as_bytes(), None, None).unwrap_err()
}

/// A track of one segment of `lat lon time`.
fn segment(points: &[&str]) -> String {
    let point = |line: &&str| {
        let [lat, lon, time] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
        let time = if time == "-" { String::new() } else { format!("<time>{time}</time>") };
        format!(r#"<trkpt lat="{lat}" lon="{lon}">{time}</trkpt>"#)
    };
    format!("<trk><trkseg>{}</trkseg></trk>", points.iter().map(point).collect::<String>())
}

fn gpx(segments: &[String]) -> String {
    format!(
        r#"<?xml version="1.0"?><gpx version="1.1" creator="test" xmlns="http://www.topografix.com/GPX/1/1">{}</gpx>"#,
        segments.concat()
    )
}

fn track(points: &[&str]) -> String {
    gpx(&[segment(points)])
}

/// Ten seconds north, ten seconds west.
fn corner() -> String {
    track(&[
        "40 -74 2026-11-22T10:00:00Z",
        "40.001 -74 2026-11-22T10:00:10Z",
        "40.001 -74.002 2026-11-22T10:00:20Z",
    ])
}

fn is_corner(drive: &Track) -> bool {
    let places =
        [(0, "40,-74"), (5_000, "40.0005,-74"), (15_000, "40.001,-74.001"), (99_000, "40.001,-74.002")];
    drive.duration_ms() == 20_000 && places.iter().all(|(ms, place)| drive.at(*ms) == place.parse().unwrap())
}

#[test]
fn a_track_is_replayed_by_its_times_or_at_a_speed() {
    assert!(is_corner(&read(&corner())));
    // 111 m north and 170 m west at 10 m/s.
    let fast = read_bytes(corner().as_bytes(), Some(36), None).unwrap();
    assert!((27_000..30_000).contains(&fast.duration_ms()), "{}", fast.duration_ms());
}

#[test]
fn files_are_read_as_programs_write_them() {
    let text = corner();
    for (old, new) in [
        ("", ""),
        // Another version, or none, with elements of other versions.
        (r#" version="1.1" creator="test" xmlns="http://www.topografix.com/GPX/1/1""#, ""),
        ("1/1\">", "1/0\"><speed>x</speed>"),
        ("</trkpt>", "<course>12.1</course><speed>3.2</speed></trkpt>"),
        (
            "</trkpt>",
            "<extensions><x:time xmlns:x=\"y\"><time>1970-01-01T00:00:00Z</time></x:time></extensions></trkpt>",
        ),
        ("<time>", "<time>\n   "),
        ("Z</time>", "+00:00 </time>"),
        ("Z</time>", "</time>"),
        ("<trkseg>", "<trkseg><trkpt lat=\"\" lon=\"\"></trkpt>"),
        ("\"40.001\"", "\" 40,001 \""),
        ("<trk>", "<rte><rtept lat=\"1\" lon=\"1\"/></rte><trk>"),
        ("</gpx>", ""),
    ] {
        let text = text.replace(old, new);
        assert!(is_corner(&read(&text)), "{text}");
        for encoding in ["le", "be"] {
            let marked = format!("\u{feff}{text}");
            let units = marked.encode_utf16();
            let bytes: Vec<u8> = units
                .flat_map(|unit| if encoding == "le" { unit.to_le_bytes() } else { unit.to_be_bytes() })
                .collect();
            assert!(is_corner(&read_bytes(&bytes, None, None).unwrap()), "UTF-16{encoding}");
        }
    }
    let planned = gpx(&["<trk><trkseg/></trk><rte><rtept lat='1' lon='1'/></rte>".to_owned()]);
    assert_eq!(read(&planned).start(), "1,1".parse().unwrap());
    let marked = format!("\u{feff}\r\n{text}");
    assert!(is_corner(&read(&marked)));
    let latin =
        [br#"<?xml version="1.0" encoding="ISO-8859-1"?><gpx><name>Caf"#, &[0xe9][..], b"</name>"].concat();
    let latin = [&latin[..], text.split_once("1/1\">").unwrap().1.as_bytes()].concat();
    assert!(is_corner(&read_bytes(&latin, None, None).unwrap()));
}

#[test]
fn geojson_with_and_without_times() {
    let line = r#"{"type":"LineString","coordinates":[[-74.0,40.0],[-74.0,40.01]]}"#;
    let drive = read_bytes(line.as_bytes(), Some(40), None).unwrap();
    assert!((99_000..101_500).contains(&drive.duration_ms()), "{}", drive.duration_ms());
    let feature = |kind: &str, coordinates: &str, properties: &str| {
        format!(
            r#"{{"type":"Feature","properties":{{{properties}}},"geometry":{{"type":"{kind}","coordinates":{coordinates}}}}}"#
        )
    };
    let corner = "[[-74,40],[-74,40.001],[-74.002,40.001]]";
    let times = r#"["2026-11-22T10:00:00Z","2026-11-22T10:00:10Z","2026-11-22T10:00:20Z"]"#;
    let parts = "[[[-74,40],[-74,40.001]],[[-74.002,40.001]]]";
    let nested = r#"[["2026-11-22T10:00:00Z","2026-11-22T10:00:10Z"],["2026-11-22T10:00:20Z"]]"#;
    for text in [
        feature("LineString", "[[-74,40,0,1000],[-74,40.001,0,1010],[-74.002,40.001,0,1020]]", ""),
        feature("LineString", corner, &format!(r#""coordTimes":{times}"#)),
        feature("LineString", corner, &format!(r#""coordinateProperties":{{"times":{times}}}"#)),
        feature("LineString", corner, r#""times":[1800000000000,1800000010000,1800000020000]"#),
        feature("MultiLineString", parts, &format!(r#""coordTimes":{nested}"#)),
        feature("MultiLineString", parts, &format!(r#""coordTimes":{times}"#)),
        format!("\u{feff}{}", feature("LineString", corner, &format!(r#""coordTimes":{times}"#))),
    ] {
        assert!(is_corner(&read(&text)), "{text}");
    }
    // One missing time does not affect the others.
    let gap = feature("LineString", corner, r#""coordTimes":[1800000000000,null,1800000020000]"#);
    let drive = read(&gap);
    assert_eq!(drive.duration_ms(), 20_000);
    // Two documents.
    let lines = format!("\u{1e}{line}\n\u{1e}{}\n", line.replace("40.01", "40.02"));
    assert_eq!(read(&lines).at(u64::MAX), "40.02,-74".parse().unwrap());
}

#[test]
fn a_drive_takes_the_short_way_across_180_degrees() {
    let drive = read(&track(&["-16.8 179.999 2026-03-01T10:00:00Z", "-16.8 -179.999 2026-03-01T10:10:00Z"]));
    assert_eq!(drive.at(150_000), "-16.8,179.9995".parse().unwrap());
    assert_eq!(drive.at(450_000), "-16.8,-179.9995".parse().unwrap());
    let west = read(&track(&["-16.8 -179.999 2026-03-01T10:00:00Z", "-16.8 179.999 2026-03-01T10:10:00Z"]));
    assert_eq!(west.at(450_000), "-16.8,179.9995".parse().unwrap());
}

#[test]
fn drops_stray_points_at_0_0() {
    let drive = read(&track(&[
        "0.0 0.0 2026-03-01T09:59:20Z",
        "40.75 -73.99 2026-03-01T10:00:00Z",
        "0 0 2026-03-01T10:00:10Z",
        "40.76 -73.99 2026-03-01T10:00:20Z",
    ]));
    assert_eq!(drive.start(), "40.75,-73.99".parse().unwrap());
    assert_eq!(drive.at(10_000), "40.755,-73.99".parse().unwrap());
    assert!(drive.remarks()[0].contains("left out point 1: it is at 0,0"), "{:?}", drive.remarks());
    // A user who is there can confirm the position.
    let ship = read(&track(&["0 0 2026-03-01T10:00:00Z", "0.01 0 2026-03-01T10:01:00Z"]));
    assert_eq!((ship.start(), ship.remarks().len()), ("0,0".parse().unwrap(), 0));
}

#[test]
fn a_stop_lasts_as_long_as_it_was_recorded() {
    let drive = read(&track(&[
        "40.75 -73.99 2026-03-01T10:00:00Z",
        "40.75 -73.99 2026-03-01T10:10:00Z",
        "40.7505 -73.9895 -",
        "40.76 -73.98 2026-03-01T10:12:00Z",
    ]));
    assert_eq!(drive.at(599_000), "40.75,-73.99".parse().unwrap());
    assert_ne!(drive.at(605_000), drive.start());
    assert_eq!((drive.duration_ms(), drive.remarks().len()), (720_000, 0));
}

#[test]
fn drops_points_with_impossible_timestamps() {
    for (broken, number) in [
        (["2026-03-01T10:00:00Z", "2043-10-14T10:00:30Z", "2026-03-01T10:01:00Z"], 2),
        (["2026-03-01T10:00:00Z", "1970-01-01T00:00:00Z", "2026-03-01T10:01:00Z"], 2),
        (["2006-07-16T10:00:00Z", "2026-03-01T10:00:00Z", "2026-03-01T10:01:00Z"], 1),
        (["2026-03-01T10:00:00Z", "2026-03-01T10:01:00Z", "2026-03-01T09:00:00Z"], 3),
    ] {
        let [first, second, third] = broken;
        let points = [
            format!("40.75 -73.99 {first}"),
            format!("40.76 -73.99 {second}"),
            format!("40.77 -73.99 {third}"),
            "40.78 -73.99 2026-03-01T10:02:00Z".to_owned(),
        ];
        let drive = read(&track(&points.each_ref().map(String::as_str)));
        let named = format!("left out point {number}: its time {}", broken[number - 1]);
        assert_eq!(drive.remarks().len(), 1, "{:?}", drive.remarks());
        assert!(drive.remarks()[0].contains(&named), "{:?}", drive.remarks());
        assert!((60_000..=120_000).contains(&drive.duration_ms()));
    }
}

#[test]
fn tracks_are_driven_in_the_order_of_their_times() {
    let today = segment(&["40.75 -73.99 2026-03-01T10:00:00Z", "40.751 -73.99 2026-03-01T10:01:00Z"]);
    let yesterday = segment(&["40.76 -73.99 2026-02-28T10:00:00Z", "40.761 -73.99 2026-02-28T10:01:00Z"]);
    let drive = read(&gpx(&[today, yesterday]));
    assert_eq!(drive.start(), "40.76,-73.99".parse().unwrap());
    assert_eq!(drive.at(u64::MAX), "40.751,-73.99".parse().unwrap());
    // The replay skips the night: 1.2 km at 25 km/h lie between them.
    assert!((280_000..310_000).contains(&drive.duration_ms()), "{}", drive.duration_ms());
    assert!(drive.remarks()[0].contains("pauses"), "{:?}", drive.remarks());
}

#[test]
fn exchanged_coordinates_are_noticed() {
    let line = |first: &str, second: &str| {
        format!(r#"{{"type":"LineString","coordinates":[[{first}],[{second}]]}}"#)
    };
    let new_york = refused(&line("40.75,-73.99", "40.76,-73.99"));
    assert!(new_york.contains("(40.7500,-73.9900)"), "{new_york}");
    let los_angeles = refused(&line("34.05,-118.24", "34.06,-118.24"));
    assert!(los_angeles.contains("did you mean 34.05,-118.24?"), "{los_angeles}");
    // Nairobi, when the driver says that it is there.
    let nairobi = line("-1.29,36.82", "-1.30,36.82");
    assert!(read_bytes(nairobi.as_bytes(), None, None).is_ok());
    assert!(read_bytes(nairobi.as_bytes(), None, Some("-1.29,36.82")).is_err());
    // Mawson, Antarctica, when the driver says so.
    let mawson = line("62.87,-67.6", "62.88,-67.6");
    assert!(refused(&mawson).contains("--at 67.6000S,62.8700E"));
    assert!(read_bytes(mawson.as_bytes(), None, Some("67.6S 62.87E")).is_ok());
}

#[test]
fn invalid_tracks_are_refused_with_the_reason() {
    for (text, what) in [
        ("hello", "expected GPX"),
        ("", "empty"),
        ("PK\u{3}\u{4}..", "ZIP"),
        ("$GPRMC,123519,A", "NMEA"),
        ("<kml xmlns=\"x\"><Document/></kml>", "KML"),
        ("<!DOCTYPE html><html><body>404", "web page"),
        ("{\"type\":\"Point\",\"coordinates\":[0,0]}", "no track"),
        ("{\"type\":\"LineString\",\"coordinates\":[[0,91],[0,91]]}", "latitude 91"),
        ("<gpx></gpx>", "no track"),
        ("<gpx", "GPX"),
        ("{", "GeoJSON"),
    ] {
        let message = refused(text);
        assert!(message.contains(what) && message.len() < 400, "{text}: {message}");
    }
}

#[test]
fn file_size_and_nesting_are_bounded() {
    let deep = format!("<gpx>{}", "<a>".repeat(1_000_000));
    assert!(refused(&deep).contains("more than 100"));
    let deep = format!("{{\"type\":\"LineString\",\"coordinates\":{}", "[".repeat(1_000_000));
    assert!(refused(&deep).contains("GeoJSON"));
    let wide = format!("{{\"type\":\"Feature\",\"properties\":{{\"a\":[{}", "{},".repeat(1_000_000));
    assert!(refused(&wide).contains("more objects than the limit of 1000000"));
    let many = format!("<gpx><trk><trkseg>{}", "<trkpt lat='1' lon='1'/>".repeat(200_001));
    assert!(refused(&many).contains("more than 200000 points"));
    let endless = Track::read(Path::new("/dev/zero"), None, None).unwrap_err();
    assert!(endless.message.contains("limit of 64 MiB"), "{}", endless.message);
}
