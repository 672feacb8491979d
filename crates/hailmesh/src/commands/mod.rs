//! The commands.

mod app;
mod backup;
mod booking;
mod change;
mod config;
mod coop;
mod correct;
mod doctor;
mod drivers;
mod earnings;
mod events;
mod fleet_status;
mod generate;
mod heading;
mod health;
mod here;
mod history;
mod inspect;
mod itinerary;
mod join;
mod joined;
mod key;
mod late_car;
mod links;
mod locate;
mod member;
mod network;
mod node;
mod notes;
mod offer;
mod offers;
mod order;
mod passphrase;
mod payment;
mod plan;
mod prices;
mod prompt;
mod quote;
mod receipt;
mod request;
mod ride;
mod ride_action;
mod ride_words;
mod search;
mod select_ride;
mod settings;
mod show;
mod sim;
mod site;
mod statement;
mod status;
mod store;
mod sums;
mod unusual;
mod verify;

use crate::cli::command::Command;
use crate::cli::{CommandLine, RoleArg};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;

/// Runs a command line.
///
/// # Errors
/// The failure with its exit code.
pub(crate) async fn execute(line: CommandLine) -> Result<Exit, Failure> {
    let CommandLine { global, command } = line;
    let out = global.output();
    let homes = || Homes::new(&global);
    match command {
        Command::Booking(args) => booking::run(&homes()?, args.action, out).await,
        Command::Driver { args, shift } => node::driver(&global, &homes()?, &args, shift, false, out).await,
        Command::Rider(args) => node::rider(&global, &homes()?, &args, false, out).await,
        Command::Fleet(args) => node::fleet::run(&global, &homes()?, args, out).await,
        Command::Relay { web } => node::relay(&global, &homes()?, web, out).await,
        Command::App(args) => app::run(&global, &homes()?, &args, out).await,
        Command::Map(command) => app::map(&global, &homes()?, &command, out).await,
        Command::Here { place } => here::run(&homes()?, &place, out).await,
        Command::Ride(command) => ride::run(&homes()?, command, out).await,
        Command::Order(command) => order::run(&homes()?, command, out).await,
        Command::Quote(args) => quote::run(&homes()?, &args, out).await,
        Command::Payee(args) => notes::payee(&homes()?, args, out).await,
        Command::Offer(args) => offer::run(&homes()?.or_car(&args.fleet), &args, out).await,
        Command::Earnings { days, fleet } => earnings::run(&homes()?.or_car(&fleet), days, out).await,
        Command::Statement(args) => statement::run(&homes()?.or_fleet_or_car(&args.fleet), &args, out).await,
        Command::Offers(args) => offers::run(&homes()?, &args, out).await,
        Command::Status => status::run(&homes()?, out).await,
        Command::Peers(args) => network::peers(&homes()?.or_fleet(), args.action, out).await,
        Command::Invite => network::invite(&homes()?.or_fleet(), out).await,
        Command::Events(args) => events::run(&homes()?, &args, out).await,
        Command::Doctor => doctor::run(&global, &homes()?, out).await,
        Command::Demo(args) => hailmesh_demo::command::run(&global, &args).await,
        Command::Sim(command) => sim::run(command, out).await,
        Command::Verify(args) => verify::run(args, out),
        Command::Inspect { input } => inspect::run(&input, global.network.as_deref(), out),
        Command::Store(args) => store::run(&global, &homes()?, &args, out).await,
        Command::Key(args) => key::run(&global, &homes()?, &args, out),
        Command::Config(args) => config::run(&global, &homes()?, &args, out).await,
        Command::Prices => prices::run(&global, &homes()?, out).await,
        Command::Export(args) => history::export(&homes()?.or_car(&args.fleet), &args, out).await,
        Command::Erase(args) => history::erase(&homes()?, &args, out).await,
        Command::Join(args) => join::run(&homes()?, &args, out).await,
        Command::Enrol(args) => member::enrol(&homes()?, args, out).await,
        Command::Member(args) => member::show(&homes()?, &args, out).await,
        Command::Drivers(args) => drivers::run(&homes()?, &args, out).await,
        Command::Coop(command) => coop::run(&global, &homes()?, command, out).await,
        Command::Completions { shell } => generate::completions(shell, out),
        Command::Man { out: dir } => generate::man(dir.as_deref(), out),
        Command::Openapi => generate::openapi(out),
    }
}

/// The role of a home by its folder, for commands about files.
fn role_of(home: &std::path::Path) -> Option<RoleArg> {
    let name = home.file_name()?.to_str()?;
    [RoleArg::Driver, RoleArg::Rider, RoleArg::Relay].into_iter().find(|role| role.name() == name)
}
