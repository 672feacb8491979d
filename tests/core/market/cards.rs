//! Names and plates in scripts that take several bytes for a character (P5.3).

use hailmesh_market::RideOrder;
use hailmesh_types::Text;
use hailmesh_wire::{
    Accept, Attachment, Frame, Opening, Purpose, RideState, VehicleCard, prefixed, short_form,
};

use crate::scenarios::{HERE, NEAR, THERE, board};
use crate::world::*;

const PLATE: &str = "品川 300 あ 12-34";
const COLOUR: &str = "серебристый";

#[test]
fn both_sides_see_whole_cards_and_a_reader_that_counts_bytes_gets_short_ones() {
    let mut world = World::of(350);
    let driver = world.driver_with(
        HERE,
        |_| {},
        |profile| {
            profile.vehicle.plate = Text::typed(PLATE).unwrap();
            profile.vehicle.colour = Text::typed(COLOUR).unwrap();
        },
    );
    let rider = world.rider();
    world.run(500);
    let (name, note) = ("Анастасия Александрова", "門".repeat(200));
    let wanted = RideOrder {
        name: Text::typed(name).unwrap(),
        note: Text::typed(&note).unwrap(),
        ..ride_request(NEAR, THERE)
    };
    let ride = world.ask(rider, wanted);
    assert!(world.run_until(5_000, |world| world.state(rider, ride) == Some(RideState::EnRoute)));
    board(&mut world, driver, rider, ride);

    let vehicle = world.view(rider, ride).vehicle.unwrap().0;
    assert_eq!((vehicle.plate.as_str(), vehicle.colour.as_str()), (PLATE, COLOUR));
    let [shown_name, _, shown_note] = world.last_ride(driver).unwrap().contact.unwrap().0;
    assert_eq!((shown_name.as_str(), shown_note), (name, note));

    // A client may take the first card of a frame, hash it as it is, and count its bytes.
    let first_card = |(_, _, frame): &(_, _, Vec<u8>)| {
        Frame::decode(frame).ok()?.attachments.into_iter().find_map(|attachment| match attachment {
            Attachment::VehicleOpening(opening) => Some(opening),
            _ => None,
        })
    };
    let short: Opening = world.sent.iter().find_map(first_card).unwrap();
    let promised = world.statements::<Accept>(rider, Whose::Theirs)[0].body().vehicle_commit;
    assert_eq!(&prefixed("hailmesh-commit-v1", &[&[3], &short.salt, &short.content]), promised.as_bytes());
    let card = VehicleCard::from_opening(&short).unwrap();
    assert_eq!((card.plate.as_str(), card.colour.as_str()), ("…300 あ 12-34", "серебр…"));
}

#[test]
fn the_short_form_of_a_plate_keeps_its_number() {
    let card = VehicleCard {
        plate: Text::typed("1กข 1234 กรุงเทพ").unwrap(), ..profile().vehicle
    };
    let short = short_form(Purpose::Vehicle, &card.to_opening([7; 32])).unwrap();
    assert_eq!(VehicleCard::from_opening(&short).unwrap().plate.as_str(), "1กข 1234 …");
}
