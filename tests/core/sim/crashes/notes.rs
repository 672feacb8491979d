//! People who write to each other during the ride, tip and pay: each note must arrive once and in order (P26).

use hailmesh_market::notes::DriverCard;
use hailmesh_market::{NoteCommand, RideNotes, RideView, Role};
use hailmesh_sim::cluster::people::{usd, was_firm};
use hailmesh_sim::cluster::{Cluster, Name};
use hailmesh_types::{Private, Text};
use hailmesh_wire::{PaymentMethod, RideAccount, RideState};

/// How many texts each side writes.
const TEXTS: usize = 2;

/// The texts of one side, as a node shows them.
fn texts(notes: &RideNotes, by: Role) -> Vec<&String> {
    notes.messages.iter().filter(|message| message.by == by).map(|message| message.text.expose()).collect()
}

fn firm_ride(cluster: &Cluster, name: Name) -> Option<(RideView, RideNotes)> {
    let ride = cluster.rides(name).into_iter().find(was_firm)?;
    cluster.notes(name, ride.ride).map(|notes| (ride, notes))
}

/// Says what the node does not show as said. A text names its time, so that two under one number would differ.
pub(crate) fn write(cluster: &mut Cluster, name: Name) {
    let Some((view, notes)) = firm_ride(cluster, name) else { return };
    let (ride, is_completed) = (view.ride, view.state == RideState::Completed);
    let mut commands = Vec::new();
    for number in texts(&notes, view.role).len()..TEXTS {
        let text = Text::new(format!("{number} at {}", cluster.now_ms)).unwrap();
        commands.push(NoteCommand::Text(ride, Private(text)));
    }
    let (tip, has_tip) =
        (usd(200).amount, notes.account.as_ref().is_some_and(|account| account.tip == usd(200)));
    match view.role {
        Role::Driver if notes.payee.is_none() => {
            let payee = Some(Private(format!("{}@bank", cluster.now_ms)));
            commands.push(NoteCommand::Card(DriverCard { payee, phone: None }));
        }
        Role::Driver if has_tip && notes.payment.is_none() => {
            let due = notes.account.as_ref().and_then(RideAccount::due);
            commands.extend(due.map(|due| NoteCommand::Paid(ride, due.amount, PaymentMethod::Transfer)));
        }
        Role::Rider if is_completed && !has_tip => commands.push(NoteCommand::Tip(ride, tip)),
        _ => {}
    }
    let run = cluster.hosts[name].run;
    for command in commands {
        // A crash ends this look.
        if cluster.hosts[name].run != run || cluster.execute(name, command).is_err() {
            break;
        }
    }
}

/// What the two nodes do not show alike yet.
pub(crate) fn unsettled(cluster: &Cluster) -> Option<String> {
    let (Some((ride, driver)), Some((_, rider))) = (firm_ride(cluster, 0), firm_ride(cluster, 1)) else {
        return Some("a node shows no firm ride".to_owned());
    };
    for by in [Role::Driver, Role::Rider] {
        let (one, other) = (texts(&driver, by), texts(&rider, by));
        let is_in_order = one.iter().enumerate().all(|(at, text)| text.starts_with(&at.to_string()));
        if one != other || one.len() != TEXTS || !is_in_order {
            return Some(format!("the texts of the {by} are {one:?} and {other:?}"));
        }
    }
    if !driver.messages.iter().chain(&rider.messages).all(|message| message.is_delivered) {
        return Some("a text that has arrived is not shown as delivered".to_owned());
    }
    let is_paid = driver.payee.is_some() && driver.payment.is_some() || ride.state != RideState::Completed;
    let is_alike =
        (&driver.payee, &driver.tip_note, &driver.payment) == (&rider.payee, &rider.tip_note, &rider.payment);
    (!is_paid || !is_alike).then(|| "payee, tip or payment are missing on one side".to_owned())
}
