//! What people type, and the place that they mean.

use hailmesh_places::{Entry, Fit, Gazetteer, LinkError, position};
use hailmesh_types::GeoPoint;

/// Kind, name, detail, and then other names after `|`. The name of an address has a `#` before its number.
const TOWN: &str = "
street; Park Avenue;
address; Park Avenue#5;
address; Park Avenue#9;
address; Parkside Avenue#7;
address; West 26th Street#30;
address; East 26th Street#30;
address; 5th Avenue#350;
address; Ocean Boulevard#7;
address; Saint Mark's Place#7;
address; Gießereistraße#7;
address; Mühlenweg#7;
address; Kasseler Straße#7;
address; Birkenallee#7; Neuhausen
address; Lindenweg#12a;
address; Lindenweg#120;
address; Lindenweg#20-24;
address; Eschenweg#17/3;
address; Işıklar Caddesi#7;
address; Łąkowa#7;
address; Đường Điện Biên#7;
address; улица Зелёная#7;
address; شارع الأمير أحمد#7;
address; Jalan Melati Raya#7;
address; 解放东路#7;
street; Hauptstraße; |Main Road
address; Hauptstraße#3;
hospital; 青山市第一人民医院;
hospital; โรงพยาบาลบัวขาว;
station; 桜川;
station; रामपुर;
station; Central;
pharmacy; County Hospital Pharmacy;
pharmacy; Green Cross; Canal Street
supermarket; Freshway; Market Street
supermarket; Freshway; Canal Street
fuel; BP;
cafe; Cafe am Stadtschloss;
aerodrome; Midland International Airport; |MLX|Larkfield
museum; Stadtschloss; |Town Palace
terminal; Midland International Airport;
street; Rua Coronel Matos;
street; Rua de Dom Afonso II;
street; Jalan Jenderal Wibawa;
street; Avenida da Boavista;
street; Marsa;
street; Hospital Road;
bus_stop; Hospital;
restaurant; Airport Grill;
clinic; Smile;
hospital; Riverside Hospital;
bus_stop; Riverside Hospital;
bus_station; Northgate;
ferry_terminal; Quay 1;
mall; The Galleria;
marketplace; Bolhão;
hotel; Hotel Bellevue;
place_of_worship; Església de Sant Pere;
place_of_worship; Masjid Agung;
village; l'Aldosa;
village; Pas de la Casa;
town; Saint Anne's Bay;
town; Il-Marsa;
hotel; Hotel Alpina Northgate; Northgate
hotel; Edelweiss; Northgate
information; Bolhão;";

/// The places of the town lie in a row, 220 m apart.
fn at(row: f64) -> GeoPoint {
    GeoPoint::from_degrees(40.0 + row / 500.0, 10.0).unwrap()
}

fn town() -> Gazetteer {
    let entry = |(row, line): (u8, &str)| {
        let [kind, name, rest] = line.split(';').map(str::trim).collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        let mut rest = rest.split('|').map(str::to_owned);
        Entry {
            detail: rest.next().unwrap(),
            other_names: rest.collect(),
            number: name.split_once('#').unwrap_or_default().1.to_owned(),
            ..Entry::new(&name.replace('#', " "), kind, at(row.into()), u8::from(kind == "address"))
        }
    };
    Gazetteer::new((0..).zip(TOWN.trim().lines()).map(entry).collect())
}

fn first(town: &Gazetteer, text: &str) -> (String, Fit) {
    let found = town.search(text, at(0.0), 1).pop().unwrap_or_else(|| panic!("nothing for {text}"));
    (found.entry.name, found.fit)
}

#[test]
fn a_place_is_sure_however_it_is_spelled() {
    let town = town();
    for (text, name) in [
        ("park ave", "Park Avenue"),
        ("30 W 26th St", "West 26th Street 30"),
        ("350 Fifth Av", "5th Avenue 350"),
        ("7 Ocean Blvd", "Ocean Boulevard 7"),
        ("7 St Marks Pl", "Saint Mark's Place 7"),
        ("Giessereistrasse 7", "Gießereistraße 7"),
        ("Muehlenweg 7", "Mühlenweg 7"),
        ("Mu\u{308}hlenweg 7", "Mühlenweg 7"),
        ("Kasselerstr. 7", "Kasseler Straße 7"),
        ("Birkenallee Nr. 7", "Birkenallee 7"),
        ("Birkenallee 7, 97000 Neuhausen, Deutschland", "Birkenallee 7"),
        ("Lindenweg 12 A", "Lindenweg 12a"),
        ("Lindenweg 22", "Lindenweg 20-24"),
        ("Eschenweg 17/3", "Eschenweg 17/3"),
        ("ışıklar cd. 7", "Işıklar Caddesi 7"),
        ("Lakowa 7", "Łąkowa 7"),
        ("duong dien bien 7", "Đường Điện Biên 7"),
        ("Зеленая 7", "улица Зелёная 7"),
        ("ul. Zelenaya 7", "улица Зелёная 7"),
        ("شارع الامير احمد ٧", "شارع الأمير أحمد 7"),
        ("Jl. Melati Raya No. 7", "Jalan Melati Raya 7"),
        ("解放东路7号", "解放东路 7"),
        ("Hauptstrasse", "Hauptstraße"),
        ("3 Main Rd", "Hauptstraße 3"),
        ("第一人民医院", "青山市第一人民医院"),
        ("บัวขาว", "โรงพยาบาลบัวขาว"),
        ("桜川", "桜川"),
        ("central station", "Central"),
        ("pharmacy canal street", "Green Cross"),
        ("Freshway, Canal St", "Freshway"),
        ("bp", "BP"),
        ("MLX", "Midland International Airport"),
        ("midland airport mlx", "Midland International Airport"),
        ("cc galleria", "The Galleria"),
        ("Larkfield", "Midland International Airport"),
        ("Flughafen", "Midland International Airport"),
        ("Town Palace", "Stadtschloss"),
        ("R. Cel. Matos", "Rua Coronel Matos"),
        ("rua d. afonso 2", "Rua de Dom Afonso II"),
        ("Jl. Jend. Wibawa", "Jalan Jenderal Wibawa"),
        ("St Annes Bay", "Saint Anne's Bay"),
        ("Il-Marsa", "Il-Marsa"),
        ("bolhao", "Bolhão"),
        ("aldosa", "l'Aldosa"),
        ("galleria", "The Galleria"),
        ("bellevue", "Hotel Bellevue"),
        ("riverside hospital", "Riverside Hospital"),
        ("mercado do bolhao", "Bolhão"),
        ("iglesia sant pere", "Església de Sant Pere"),
        ("mosque", "Masjid Agung"),
        ("bus station", "Northgate"),
        ("ferry", "Quay 1"),
        ("shopping centre", "The Galleria"),
        ("airport", "Midland International Airport"),
    ] {
        assert_eq!(first(&town, text), (name.to_owned(), Fit::Sure), "{text}");
    }
}

#[test]
fn a_doubtful_place_is_offered_and_never_sure() {
    let town = town();
    for (text, name, fit) in [
        ("7 Park Avenue", "Park Avenue 7", Fit::Similar),
        ("30 26th St", "West 26th Street 30", Fit::Possible),
        ("Freshway", "Freshway", Fit::Possible),
        ("pharmacy", "County Hospital Pharmacy", Fit::Possible),
        ("County Hospital", "County Hospital Pharmacy", Fit::Possible),
        ("Marsa", "Il-Marsa", Fit::Possible),
        ("hotel northgate", "Hotel Alpina Northgate", Fit::Possible),
        ("riversidehospital", "Riverside Hospital", Fit::Possible),
        ("riversidehosp", "Riverside Hospital", Fit::Possible),
        ("pasdelacasa", "Pas de la Casa", Fit::Possible),
        ("stannesbay", "Saint Anne's Bay", Fit::Possible),
        ("av boa vista", "Avenida da Boavista", Fit::Possible),
        ("Stadtschl", "Stadtschloss", Fit::Possible),
        ("Stadtschlos", "Stadtschloss", Fit::Possible),
        ("Statdschloss", "Stadtschloss", Fit::Similar),
        ("Statschlosz", "Stadtschloss", Fit::Similar),
        ("boavista avenue", "Avenida da Boavista", Fit::Possible),
        ("7 Ocaen Blvd", "Ocean Boulevard 7", Fit::Similar),
        ("Park Street", "Park Avenue", Fit::Similar),
        ("7 Ocean Street", "Ocean Boulevard 7", Fit::Similar),
        ("रोमपुर", "रामपुर", Fit::Similar),
        ("Lindenweg 12", "Lindenweg 12a", Fit::Similar),
        ("Birkenallee 7, Althausen", "Birkenallee 7", Fit::Similar),
        ("Hauptstraße 4", "Hauptstraße", Fit::Similar),
    ] {
        assert_eq!(first(&town, text), (name.to_owned(), fit), "{text}");
    }
    let estimated = &town.search("7 Park Avenue", at(0.0), 1)[0].entry;
    assert!(estimated.at.distance_m(at(1.5)) < 1.0, "between 5 and 9: {estimated:?}");
    for text in ["Eschenweg 3", "Lindenweg 21", "Nowhere Road", "\" *) -", "", &"7 ".repeat(100)] {
        assert!(town.search(text, at(0.0), 8).iter().all(|found| found.fit == Fit::Similar), "{text}");
    }
}

#[test]
fn a_kind_of_place_comes_before_what_is_named_after_it_and_each_place_once() {
    let town = town();
    let kinds = |text: &str| -> Vec<String> {
        town.search(text, at(0.0), 20).into_iter().map(|found| found.entry.kind).collect()
    };
    assert_eq!(kinds("hospital")[..4], ["hospital", "hospital", "hospital", "clinic"]);
    assert_eq!(kinds("airport"), ["aerodrome", "restaurant"]);
    assert_eq!(kinds("riverside"), ["hospital"]);
}

#[test]
fn a_near_place_comes_before_far_streets_that_fit_a_little_better() {
    let town = Gazetteer::new(vec![
        Entry::new("Rua de São Bento", "street", at(110.0), 0),
        Entry::new("Rua de São Bento da Vitória", "street", at(2.0), 0),
        Entry::new("Estação São Bento", "bus_stop", at(4.0), 3),
    ]);
    assert_eq!(first(&town, "sao bento"), ("Estação São Bento".to_owned(), Fit::Possible));
    assert_eq!(first(&town, "rua sao bento"), ("Rua de São Bento".to_owned(), Fit::Sure));
}

#[test]
fn the_place_that_is_meant_comes_before_a_nearer_one() {
    for (text, (name, kind, other_names, row), (nearer, nearer_kind)) in [
        ("airport", ("Midland", "aerodrome", "MLX", 60.0), ("Glider Field", "aerodrome")),
        ("mlx", ("Midland", "aerodrome", "MLX", 150.0), ("MLX", "cafe")),
        ("station", ("Central", "station", "Zentral Centrale", 2.0), ("Mill", "station")),
        ("lontra bridge", ("Ponte da Lontra", "street", "", 9.0), ("Rua da Lontra", "street")),
        ("estadio roure", ("Estadi Roure", "pitch", "", 9.0), ("Estació Roure", "station")),
        ("beach inn", ("Beach Inn", "hotel", "", 9.0), ("Playa Inn", "hotel")),
        ("utl", ("Universidade Técnica da Lontra", "university", "", 9.0), ("Utley", "cafe")),
        ("hotel otter, ruritania", ("Hotel Otter", "hotel", "", 9.0), ("Hotel Ruritania", "hotel")),
    ] {
        let other_names = other_names.split_whitespace().map(str::to_owned).collect();
        let meant = Entry { other_names, ..Entry::new(name, kind, at(row), 0) };
        let town = Gazetteer::new(vec![meant, Entry::new(nearer, nearer_kind, at(0.0), 0)]);
        assert_eq!(first(&town, text).0, name, "{text}");
    }
}

#[test]
fn a_street_is_not_taken_for_its_stop_nor_with_its_town_for_a_corner() {
    let town = Gazetteer::new(vec![
        Entry::new("Otter", "bus_stop", at(0.0), 3),
        Entry::new("Otter Street", "street", at(2.0), 0),
        Entry::new("Testford Rowing Club Road", "street", at(2.0), 0),
    ]);
    assert_eq!(first(&town, "otter").0, "Otter Street");
    let corners = |text| town.search_with_streets(text, at(0.0), 1).1.len();
    assert_eq!((corners("otter street testford"), corners("otter street & testford")), (0, 1));
}

#[test]
fn a_link_gives_its_place_and_not_the_middle_of_its_view() {
    let meant = GeoPoint::from_degrees(40.71, -73.99).unwrap();
    for text in [
        "40°42'36\"N 73°59'24\"W",
        "40,7100 -73,9900",
        "geo:40.7100,-73.9900?z=17",
        "geo:40.7100,-73.9900,12;u=35",
        "geo:0,0?q=40.7100,-73.9900(Cafe)",
        "Cafe https://maps.google.com/maps?q=40.7100%2C-73.9900&z=17",
        "https://www.google.com/maps/place/Cafe/@40.72,-74.01,15z/data=!4m6!3m5!8m2!3d40.7100!4d-73.9900!16s",
        "https://www.google.com/maps/place/40%C2%B042'36.0%22N+73%C2%B059'24.0%22W/@40.72,-74.01,15z",
        "https://www.google.com/maps/dir/40.7300,-73.9700/40.7100,-73.9900/@40.7200,-73.9800,14z",
        "https://www.google.com/maps/dir/40.73,-73.97/Cafe/@40.72,-73.98,14z/data=!2m2!1d-73.99!2d40.71!3e0",
        "https://www.google.com/maps/dir/?api=1&origin=40.73,-73.97&destination=40.71,-73.99",
        "https://www.openstreetmap.org/?mlat=40.7100&mlon=-73.9900#map=17/40.7200/-74.0100",
        "https://www.openstreetmap.org/directions?route=40.73%2C-73.97%3B40.71%2C-73.99",
        "https://maps.apple.com/?ll=40.71,-73.99&q=Cafe",
        "https://waze.com/ul?ll=40.71%2C-73.99&navigate=yes",
        "https://yandex.com/maps/?ll=-74.01,40.72&pt=-73.99,40.71",
    ] {
        let found = position(text).unwrap_or_else(|_| panic!("{text}")).unwrap();
        assert!(found.point.distance_m(meant) < 1.0, "{text}: {found}");
    }
    for text in [
        "https://www.google.com/maps/@40.7200,-74.0100,15z",
        "https://www.google.com/maps/dir/40.73,-73.97/Cafe/@40.72,-73.98,14z",
        "https://www.openstreetmap.org/#map=17/40.7200/-74.0100",
        "https://maps.app.goo.gl/abc123",
        "geo:0,0?q=Cafe",
    ] {
        assert_eq!(position(text), Err(LinkError), "{text}");
    }
    assert_eq!(position("30 W 26th St"), Ok(None));
}

#[test]
fn the_meant_place_comes_before_a_nearer_lesser_match() {
    let other_names = |name: &str| vec![name.to_owned()];
    let town = Gazetteer::new(vec![
        Entry::new("Travessa de Passos Manuel", "street", at(1.0), 2),
        Entry::new("Rua de Passos Manuel", "street", at(4.0), 2),
        Entry { other_names: other_names("Mill Road"), ..Entry::new("Harbour Way", "street", at(1.0), 2) },
        Entry::new("Mill Road", "street", at(20.0), 2),
        Entry::new("Saint Anne", "hospital", at(1.0), 2),
        Entry::new("County General", "hospital", at(25.0), 0),
        Entry::new("Green Cross", "pharmacy", at(1.0), 2),
        Entry::new("Old Apothecary", "pharmacy", at(25.0), 0),
        Entry::new("Testford Arena", "stadium", at(1.0), 0),
        Entry { number: "12".to_owned(), ..Entry::new("Mill Road 12", "address", at(21.0), 3) },
    ]);
    for (text, name) in [
        ("passos manuel", "Rua de Passos Manuel"),
        ("travessa passos manuel", "Travessa de Passos Manuel"),
        ("Mill Road", "Mill Road"),
        ("hospital", "County General"),
        ("pharmacy", "Green Cross"),
        ("Mill Road 12, 4000-123 Testford, Portugal", "Mill Road 12"),
        ("Mill Road, 12, Testford", "Mill Road 12"),
        ("Harbour Way 3, 4000 Testford", "Harbour Way"),
    ] {
        assert_eq!(first(&town, text).0, name, "{text}");
    }
    assert_eq!(first(&town, "Mill Road 12, Elsewhere").1, Fit::Similar);
}

#[test]
fn a_town_after_a_comma_is_no_crossing_street() {
    let streets = ["Rua do Monte", "Rua Monte dos Pipos", "Rua Porto Mouro", "Rua do Porto"];
    let town = Gazetteer::new(streets.map(|name| Entry::new(name, "street", at(1.0), 2)).into());
    let (found, corners) = town.search_with_streets("Rua do Monte, Porto", at(0.0), 3);
    assert_eq!((found[0].entry.name.as_str(), corners.len()), ("Rua do Monte", 0));
    for corner in ["Rua do Monte, Rua do Porto", "Rua do Monte & Porto"] {
        assert!(!town.search_with_streets(corner, at(0.0), 3).1.is_empty(), "{corner}");
    }
}

/// Two streets of one name in two towns, of which only the farther has an old name, and a street that has it now.
fn namesakes() -> Gazetteer {
    let place =
        |name, kind, row, town: &str| Entry { detail: town.to_owned(), ..Entry::new(name, kind, at(row), 2) };
    let house = |street: &str, number: u8, row, town: &str| Entry {
        number: number.to_string(),
        detail: town.to_owned(),
        ..Entry::new(&format!("{street} {number}"), "address", at(row), 3)
    };
    let named = |name: &str, entry| Entry { other_names: vec![name.to_owned()], ..entry };
    Gazetteer::new(vec![
        place("Flower Street", "street", 0.0, "Nearby"),
        place("Flower Street", "bus_stop", 3.0, "Nearby"),
        house("Flower Street", 2, 0.0, "Nearby"),
        house("Flower Street", 4, 0.5, "Nearby"),
        named("Goldsmith Street", place("Flower Street", "street", 20.0, "Oldtown")),
        house("Flower Street", 2, 20.0, "Oldtown"),
        house("Flower Street", 6, 21.0, "Oldtown"),
        place("Goldsmith Street", "street", 40.0, "Faraway"),
        house("Goldsmith Street", 2, 40.0, "Faraway"),
        named("Town Palace", place("Stadtschloss", "museum", 9.0, "")),
        named("Tower", place("Clock Tower", "museum", 12.0, "Nearby")),
    ])
}

fn lines(town: &Gazetteer, text: &str) -> Vec<String> {
    let found = town.search(text, at(0.0), 20).into_iter();
    found.map(|found| format!("{}: {}", found.entry.name, found.entry.detail)).collect()
}

#[test]
fn another_name_finds_only_the_street_that_has_it_and_its_houses() {
    let town = namesakes();
    let renamed = |number: &str| format!("Flower Street{number}: “Goldsmith Street” · Oldtown");
    let present = |number: &str| format!("Goldsmith Street{number}: Faraway");
    assert_eq!(
        lines(&town, "goldsmith"),
        [present(""), renamed(""), renamed(" 2"), renamed(" 6"), present(" 2")]
    );
    assert_eq!(lines(&town, "goldsmith street 2"), [present(" 2"), renamed(" 2")]);
    assert_eq!(lines(&town, "goldsmith street 4"), [renamed(" 4")]);
    for text in ["goldsmiht", "goldsmith lane", "goldsmith lane 4"] {
        let found = lines(&town, text);
        assert!(!found.is_empty() && !found.concat().contains("Nearby"), "{text}: {found:?}");
    }
}

#[test]
fn a_result_names_what_it_matches_unless_its_own_name_shows_that() {
    let town = namesakes();
    assert_eq!(lines(&town, "town palace"), ["Stadtschloss: “Town Palace”"]);
    for text in ["stadtschloss", "clock tower", "tower", "museum", "flower street", "flower street 2"] {
        let found = lines(&town, text);
        assert!(!found.is_empty() && !found.concat().contains('“'), "{text}: {found:?}");
    }
}
