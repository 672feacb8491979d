//! The commands.

mod app;
mod booking;
mod change;
mod config;
mod coop;
mod demo;
mod doctor;
mod drivers;
mod earnings;
mod events;
mod generate;
mod health;
mod here;
mod history;
mod itinerary;
mod join;
mod joined;
mod key;
mod locate;
mod member;
mod network;
mod node;
mod notes;
mod offer;
mod offers;
mod passphrase;
mod quote;
mod receipt;
mod request;
mod ride;
mod select_ride;
mod settings;
mod show;
mod sim;
mod site;
mod statement;
mod status;
mod verify;

use crate::cli::{Cli, Command, CommandLine, RoleArg};
use crate::exit::{Exit, Failure};
use crate::homes::Homes;
use crate::output::Output;

/// Runs a command that [`Cli`] can hold, as [`execute`] does.
///
/// # Errors
/// The failure with its exit code.
pub async fn run(cli: Cli) -> Result<Exit, Failure> {
    execute(cli.into()).await
}

/// Runs a command line.
///
/// # Errors
/// The failure with its exit code.
pub async fn execute(line: CommandLine) -> Result<Exit, Failure> {
    let CommandLine { global, command, extensions } = line;
    let out = Output { json: global.json, quiet: global.quiet };
    let homes = || Homes::new(&global);
    if let Some(args) = extensions.booking {
        return booking::run(&homes()?, args.action, out).await;
    }
    if let Some(args) = extensions.change {
        return change::run(&homes()?, &args, out).await;
    }
    if let Some(args) = extensions.pass_stop {
        return itinerary::pass_stop(&homes()?, &args, out).await;
    }
    if let Some(args) = extensions.passenger_text {
        return itinerary::passenger_text(&homes()?, &args, out).await;
    }
    if let Some(args) = extensions.sim_compare {
        return tokio::task::block_in_place(|| sim::compare::run(&args, out));
    }
    if let Some(args) = extensions.sim_day {
        return sim::day::run(&args, out);
    }
    match command.ok_or_else(|| Failure::usage("this subcommand cannot be run"))? {
        Command::Driver(args) => node::driver(&global, &homes()?, &args, false, out).await,
        Command::Rider(args) => node::rider(&global, &homes()?, &args, false, out).await,
        Command::Relay => node::relay(&global, &homes()?, extensions.web.unwrap_or_default(), out).await,
        Command::App(args) => app::run(&global, &homes()?, &args, out).await,
        Command::Map(args) => app::map(&global, &homes()?, &args.action, extensions, out).await,
        Command::Here { place } => here::run(&homes()?, &place, out).await,
        Command::Ride(args) => ride::run(&homes()?, args.action, extensions, out).await,
        Command::Quote(trip) => {
            quote::run(&homes()?, &trip, &extensions.quote.unwrap_or_default(), out).await
        }
        Command::Payee(args) => notes::payee(&homes()?, args, out).await,
        Command::Offer(args) => {
            offer::run(&homes()?, &args, extensions.start.unwrap_or_default().hide_start, out).await
        }
        Command::Earnings { days } => earnings::run(&homes()?, days, out).await,
        Command::Statement(args) => statement::run(&homes()?, &args, out).await,
        Command::Offers(args) => offers::run(&homes()?, &args, out).await,
        Command::Status => status::run(&homes()?, out).await,
        Command::Peers(args) => network::peers(&homes()?, args.action, out).await,
        Command::Invite => network::invite(&homes()?, out).await,
        Command::Events(args) => events::run(&homes()?, &args, out).await,
        Command::Doctor => doctor::run(&global, &homes()?, out).await,
        Command::Demo(args) => demo::run(&global, &args, out).await,
        Command::Sim(args) => sim::run(args.action, extensions, out).await,
        Command::Verify(args) => verify::run(&args, extensions.change_file.and_then(|it| it.change), out),
        Command::Key(args) => key::run(&global, &homes()?, &args, out),
        Command::Config(args) => config::run(&global, &homes()?, &args, out),
        Command::Export(args) => history::export(&homes()?, &args, out).await,
        Command::Erase(args) => history::erase(&homes()?, &args, out).await,
        Command::Join(args) => join::run(&homes()?, &args, out).await,
        Command::Enrol(args) => member::enrol(&homes()?, args, out).await,
        Command::Member(args) => member::show(&homes()?, &args, out).await,
        Command::Drivers(args) => drivers::run(&homes()?, &args, out).await,
        Command::Coop(args) => coop::run(&global, &homes()?, args.action, extensions, out).await,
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
