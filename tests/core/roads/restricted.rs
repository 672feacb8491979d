//! Roads and gates that are closed to through traffic.

use hailmesh_roads::Vehicle::{Car, Motorbike};
use hailmesh_roads::{Builder, Kerbs, Network, Roads, Speeds};
use hailmesh_types::Duration;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib;

use crate::{STREET, across, at, built, halves, roads, town};

const RULES: [(&str, &str); 5] = [
    ("access", "private"),
    ("motor_vehicle", "permit"),
    ("motor_vehicle", "destination"),
    ("access", "customers"),
    ("vehicle", "delivery;destination"),
];

#[test]
fn through_traffic_goes_round_and_a_place_within_is_reached() {
    for rule in RULES {
        let mut gate = town(0, &[]);
        gate.point(20, &[("barrier", "gate"), rule]);
        assert_eq!(across(&roads(gate), Car), [10, 10], "{rule:?}");
        let roads = roads(town(1020, &[rule, ("motorcycle", "yes")]));
        assert_eq!([across(&roads, Car), across(&roads, Motorbike)], [[10, 10], [6, 6]], "{rule:?}");
        assert_eq!(halves(&roads, at(0.5, 0.0), at(1.5, 0.0), Car), 2, "{rule:?}");
        let from_corner = |east| (roads.drive(at(1.0, 0.0), at(east, 0.0), Car).unwrap().dist_m + 125) / 250;
        assert_eq!([1.5, 2.0, 2.5].map(from_corner), [1, 6, 7], "{rule:?}");
    }
    assert_eq!(across(&roads(town(1020, &[("vehicle:forward", "destination")])), Car), [10, 6]);
}

#[test]
fn an_estate_is_reached_and_left_by_its_entrance_in_the_time_of_the_drive() {
    for (rule, has_gate) in RULES.into_iter().flat_map(|rule| [(rule, false), (rule, true)]) {
        let mut builder = town(0, &[]);
        builder.way(1, &[21, 22, 23], &[STREET, if has_gate { STREET } else { rule }]);
        builder.way(2, &[23, 33], &[STREET]);
        if has_gate {
            builder.point(22, &[("barrier", "lift_gate"), rule]);
        }
        let (roads, outside, house) = (roads(builder), at(2.0, 0.5), at(2.5, 3.0));
        for (from, to) in [(outside, house), (house, outside)] {
            assert_eq!(halves(&roads, from, to, Car), 6, "{rule:?}");
            let mut approaches = roads.approaches(to, Car, Duration::from_mins(15)).unwrap();
            let time = roads.approach(from, &mut approaches).unwrap();
            assert_eq!(time, roads.drive(from, to, Car).unwrap().time, "{rule:?}");
        }
    }
}

#[test]
fn a_place_near_a_public_street_is_not_reached_through_a_private_yard() {
    let roads = roads(town(1020, &[("highway", "service"), ("access", "private")]));
    let end = roads.ride(at(0.5, 0.0), at(1.1, 0.02), Car).unwrap().line.pop().unwrap();
    assert!(end.distance_m(at(1.0, 0.02)) < 2.0);
}

#[test]
fn an_import_may_put_a_place_on_a_private_street_but_not_in_a_private_yard() {
    for (class, has_kerb) in [("residential", true), ("service", false)] {
        let network = built(town(3040, &[("highway", class), RULES[0]]), &Speeds::default()).network;
        assert_eq!(Kerbs::of(&network).nearest(at(4.0, 0.0)).0.is_some(), has_kerb);
    }
}

#[test]
fn a_network_without_its_appendix_keeps_private_roads_closed() {
    let bytes = built(town(1020, &[RULES[0]]), &Speeds::default()).network.to_bytes();
    let whole = decompress_to_vec_zlib(&bytes[1..]).unwrap();
    let beginning =
        |end: usize| Network::from_bytes(&[vec![1], compress_to_vec_zlib(&whole[..end], 0)].concat()).ok();
    let lengths: Vec<_> =
        (0..whole.len()).filter_map(beginning).map(|network| across(&Roads::new(network, 20), Car)).collect();
    assert_eq!(lengths, [[10, 10]; 3], "it may end after the columns, the labels or the appendix");
}

#[test]
fn a_place_on_or_beside_a_private_drive_is_reached_by_it_unless_it_is_an_apron() {
    let position = |id: i64| match id {
        1 => Some(at(0.0, 0.0)),
        2 => Some(at(2.0, 0.0)),
        3 => Some(at(2.0, 2.0)),
        4 => Some(at(0.0, 2.0)),
        // The drive ends 60 m before the road behind it.
        5 => Some(at(1.88, 1.0)),
        _ => Some(at(0.0, 1.0)),
    };
    for (airfields, end) in [(vec![], at(1.88, 1.0)), (vec![[at(0.5, 0.5), at(1.95, 1.5)]], at(2.0, 1.0))] {
        let mut builder = Builder::default();
        builder.way(1, &[1, 2, 3, 4, 6, 1], &[STREET]);
        builder.way(2, &[6, 5], &[("highway", "service"), ("access", "private")]);
        builder.mark_aprons(&airfields, &position);
        let roads = Roads::new(builder.finish(&position, &Speeds::default()).unwrap().network, 20);
        for place in [at(1.88, 1.0), at(1.88, 1.03)] {
            let reached = roads.ride(at(0.0, 0.5), place, Car).unwrap().line.pop().unwrap();
            assert!(reached.distance_m(end) < 20.0, "{} m", reached.distance_m(end));
        }
    }
}
