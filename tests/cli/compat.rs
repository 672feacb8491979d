//! The superseded names still work.
#![expect(deprecated, reason = "released programs use them")]

use clap::Parser as _;
use hailmesh::cli::{Cli, Command, CommandLine, RideAction, RideArgs};

#[test]
fn a_released_command_line_means_the_same() {
    let parse = |line: &str| Cli::try_parse_from(line.split(' '));
    for line in
        ["h relay", "h ride request --from 1.5,2.5", "h sim run grid", "h map import a", "h coop backup b"]
    {
        let current = CommandLine::try_parse_from(line.split(' ')).unwrap();
        assert_eq!(format!("{:?}", CommandLine::from(parse(line).unwrap())), format!("{current:?}"));
    }
    let rate = parse("h ride rate 4").unwrap().command;
    assert!(matches!(rate, Command::Ride(RideArgs { action: RideAction::Rate { stars: 4, .. } })));
    assert!(parse("h ride continue").is_err());
}

#[test]
fn the_aliases_of_smaller_crates_equal_their_replacements() {
    assert_eq!(hailmesh_site::GREETING, hailmesh_site::HANDSHAKE_TIMEOUT);
    assert_eq!(hailmesh_coop::gives_way(&[1, 2, 2]), hailmesh_coop::eviction_candidate(&[1, 2, 2]));
    assert_eq!(hailmesh_wire::AddedStatement::decode(b"no statement"), None);
}
