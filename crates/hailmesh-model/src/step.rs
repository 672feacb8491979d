//! A step of the model: applies an action, with or without a crash.

use crate::city::City;
use crate::mutant::Mutant;
use crate::statement::{Id, Key, RIDERS_MAX, Statement, Via, driver_of};
use crate::world::World;

/// The possible actions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Action {
    /// A message arrives. With `choice` 0 the node does the default.
    Deliver {
        /// Which.
        id: Id,
        /// How the node handles it.
        choice: u8,
        /// The node crashes between the commit and the send.
        crash: bool,
    },
    /// A driver's timer or user.
    Drive {
        /// Which driver.
        driver: u8,
        /// What.
        own: DriverOwn,
        /// The node crashes between the commit and the send.
        crash: bool,
    },
    /// A rider's timer or user.
    Ride {
        /// Which rider.
        rider: u8,
        /// What.
        own: RiderOwn,
        /// The node crashes between the commit and the send.
        crash: bool,
    },
    /// A rider asks a driver.
    Ask {
        /// Which rider.
        rider: u8,
        /// The driver's key.
        driver: Key,
    },
    /// T_req.
    AskEnded {
        /// Which rider.
        rider: u8,
        /// Which REQUEST.
        request: Id,
    },
    /// A driver invites a rider.
    Invite {
        /// Which driver.
        driver: u8,
        /// Which rider.
        rider: u8,
    },
    /// The outbox of a driver is sent.
    ResendDriver(u8),
    /// The outbox of a rider is sent.
    ResendRider(u8),
    /// STATUS: the other side of this ACCEPT's open slot repeats all its statements.
    Status {
        /// The ACCEPT that names the agreement.
        accept: Id,
        /// The driver asks, rather than the rider.
        driver_asks: bool,
    },
    /// A rider's node crashes before any commit.
    CrashRider(u8),
    /// A driver replaces its key as planned.
    Rotate(u8),
    /// A driver's store is restored or copied: its key counts as lost.
    Restore {
        /// Which driver.
        driver: u8,
        /// Whether the restored store has no slots, instead of the present ones.
        empty: bool,
    },
    /// A driver ends COMPLETED without any COSIGN: only as a mutant.
    CompleteAlone(u8),
    /// A Byzantine party sends a statement.
    Forge(Id),
}

/// A city while one action is applied to it.
pub struct Step<'w> {
    pub(crate) world: &'w World,
    pub(crate) city: City,
    /// Whether any record was written.
    pub(crate) wrote: bool,
    /// Whether the step may begin a new ride.
    pub(crate) new_business: bool,
    said: Vec<Id>,
}

impl<'w> Step<'w> {
    /// Starts a step.
    #[must_use]
    pub fn new(world: &'w World, city: City) -> Self {
        Self { world, city, wrote: false, new_business: true, said: Vec::new() }
    }

    /// Signs a statement to be sent; a crash before the send loses it.
    pub(crate) fn say(&mut self, id: Id) {
        self.said.push(id);
    }

    /// Sends the signed statements.
    fn send_said(&mut self) {
        for id in std::mem::take(&mut self.said) {
            self.city.send(id);
        }
    }

    /// Delivers a message to its addressee.
    pub(crate) fn deliver(&mut self, id: Id, choice: u8) {
        let statement = self.world.book.get(id);
        let to = statement.to();
        if !self.world.config.is_honest(to) {
            return;
        }
        if to < RIDERS_MAX {
            self.tell_rider(id, statement, choice);
        } else {
            self.tell_driver(id, statement, choice);
        }
    }

    /// Sends a STATUS to the other side of an open slot, and delivers its answers (P8.8).
    pub(crate) fn status(&mut self, accept: Id, driver_asks: bool) {
        let Statement::Accept { driver, rider, .. } = self.world.book.get(accept) else { return };
        let row = self.city.riders[usize::from(rider)]
            .rows
            .iter()
            .find(|row| crate::city::accept_of(&self.world.book, row.confirm) == accept)
            .copied();
        let said = if driver_asks {
            if self.world.is(Mutant::StatusBelieved) {
                self.believe(driver, accept, row.is_none_or(|row| row.ended.is_some()));
            }
            row.map_or_default(|row| vec![row.confirm, row.end])
        } else {
            let rows = &self.city.drivers[usize::from(driver_of(driver).0)].rows;
            let row = rows.iter().find(|row| row.accept == accept).copied();
            row.map_or_default(|row| self.world.driver_said(&row))
        };
        for id in said.into_iter().filter(|id| *id != 0) {
            self.say(id);
        }
    }

    /// M11.
    fn believe(&mut self, driver: Key, accept: Id, is_over: bool) {
        let (driver, _) = driver_of(driver);
        let rows = &mut self.city.drivers[usize::from(driver)].rows;
        let row = rows.iter_mut().find(|row| row.accept == accept && row.ended.is_none());
        if let Some(row) = row.filter(|_| is_over) {
            row.ended = Some(hailmesh_wire::Outcome::RiderReleased);
            self.wrote = true;
            self.reload_driver(driver);
        }
    }

    fn take(&mut self, action: Action) {
        match action {
            Action::Deliver { id, choice, .. } => self.deliver(id, choice),
            Action::Drive { driver, own, .. } => self.drive_own(driver, own),
            Action::Ride { rider, own, .. } => self.ride_own(rider, own),
            Action::Ask { rider, driver } => self.ask(rider, driver, Via::Choice),
            Action::AskEnded { rider, request } => self.give_up_ask(rider, request),
            Action::Invite { driver, rider } => self.invite(driver, rider),
            Action::ResendDriver(driver) => {
                for id in self.world.driver_outbox(&self.city.drivers[usize::from(driver)]) {
                    self.say(id);
                }
            }
            Action::ResendRider(rider) => {
                for id in self.world.rider_outbox(&self.city.riders[usize::from(rider)]) {
                    self.say(id);
                }
            }
            Action::Status { accept, driver_asks } => self.status(accept, driver_asks),
            Action::CrashRider(rider) => self.reload_rider(rider),
            Action::Rotate(driver) => self.rotate_key(driver),
            Action::Restore { driver, empty } => self.restore_driver(driver, empty),
            Action::CompleteAlone(driver) => self.complete_alone(driver),
            Action::Forge(id) => self.say(id),
        }
    }
}

impl World {
    /// The state after an action; none if the action changes nothing.
    #[must_use]
    pub fn after(&self, before: &City, action: Action) -> Option<City> {
        let crash = match action {
            Action::Deliver { crash, .. } | Action::Drive { crash, .. } | Action::Ride { crash, .. } => crash,
            Action::CrashRider(_) | Action::Restore { .. } => true,
            _ => false,
        };
        let mut step = Step::new(self, before.clone());
        step.take(action);
        let dies_in_between = crash && !matches!(action, Action::CrashRider(_) | Action::Restore { .. });
        if dies_in_between {
            if !step.wrote {
                // Without a commit this is the same as a crash at any other time.
                return None;
            }
            step.city.compare_with_journal(&self.book);
            let is_rider = match action {
                Action::Deliver { id, .. } => self.book.get(id).to() < RIDERS_MAX,
                Action::Ride { .. } => true,
                _ => false,
            };
            if self.is(Mutant::SendBeforePersist) || (is_rider && self.is(Mutant::RiderSendsFirst)) {
                // Fault M1: the messages are sent, but the write does not happen.
                step.send_said();
                let net = std::mem::take(&mut step.city.net);
                step.city = City { net, ..before.clone() };
            }
            self.restart(&mut step, action);
        } else {
            step.send_said();
            step.city.compare_with_journal(&self.book);
        }
        step.city.crashes += u8::from(crash);
        (step.city != *before).then_some(step.city)
    }

    fn restart(&self, step: &mut Step<'_>, action: Action) {
        let to = match action {
            Action::Deliver { id, .. } => self.book.get(id).to(),
            Action::Drive { driver, .. } => step.current_key(driver),
            Action::Ride { rider, .. } => rider,
            _ => return,
        };
        if to < RIDERS_MAX { step.reload_rider(to) } else { step.reload_driver(driver_of(to).0) }
    }

    /// The state after delivering and repeating all messages until no new ones appear,
    /// without any new ride (P23.3). Messages in flight are lost: only those that outboxes
    /// and STATUS repeat count, and the answers to them. Late arrivals of older messages
    /// are separate steps.
    #[must_use]
    pub fn settled(&self, city: &City) -> City {
        let mut step = Step::new(self, City { net: Vec::new(), ..city.clone() });
        step.new_business = false;
        step.settle();
        step.city
    }

    /// The same state after every timer has expired, and after each side that still waits
    /// for a lost key has cancelled (T_unreach, P7.12).
    #[must_use]
    pub fn run_down(&self, settled: &City) -> City {
        let mut step = Step::new(self, settled.clone());
        step.new_business = false;
        for driver in (0..self.config.drivers).filter(|driver| self.config.is_honest_driver(*driver)) {
            step.drive_own(driver, DriverOwn::HoldEnded);
        }
        for rider in (0..self.config.riders).filter(|rider| self.config.is_honest_rider(*rider)) {
            step.ride_own(rider, RiderOwn::DoubtEnded);
            let waits_in_vain = step.city.riders[usize::from(rider)].live().is_some_and(|row| {
                let Statement::Confirm { driver, .. } = self.book.get(row.confirm) else { return false };
                step.is_lost(driver)
            });
            if waits_in_vain {
                step.ride_own(rider, RiderOwn::Cancel);
                step.ride_own(rider, RiderOwn::EndAlone);
            }
        }
        step.settle();
        step.city
    }
}

impl Step<'_> {
    /// Whether a driver's key was replaced as lost.
    pub(crate) fn is_lost(&self, key: Key) -> bool {
        let (driver, generation) = driver_of(key);
        let node = &self.city.drivers[usize::from(driver)];
        node.lost && generation < node.generation
    }

    fn settle(&mut self) {
        let config = &self.world.config;
        loop {
            let before = self.city.clone();
            self.send_said();
            for driver in (0..config.drivers).filter(|driver| config.is_honest_driver(*driver)) {
                if !self.world.is(Mutant::NoResend) {
                    for id in self.world.driver_outbox(&self.city.drivers[usize::from(driver)]) {
                        self.say(id);
                    }
                }
                let open: Vec<Id> = self.city.drivers[usize::from(driver)]
                    .rows
                    .iter()
                    .filter(|row| row.ended.is_none())
                    .map(|row| row.accept)
                    .collect();
                for accept in open {
                    let Statement::Accept { rider, .. } = self.world.book.get(accept) else { continue };
                    if config.status && config.is_honest_rider(rider) {
                        self.status(accept, true);
                    }
                }
            }
            for rider in (0..config.riders).filter(|rider| config.is_honest_rider(*rider)) {
                if !self.world.is(Mutant::NoResend) {
                    for id in self.world.rider_outbox(&self.city.riders[usize::from(rider)]) {
                        self.say(id);
                    }
                }
                let live = self.city.riders[usize::from(rider)].live().copied();
                if let Some(Statement::Confirm { driver, accept, .. }) =
                    live.map(|row| self.world.book.get(row.confirm))
                    && config.status
                    && config.is_honest(driver)
                {
                    self.status(accept, false);
                }
            }
            self.send_said();
            for id in self.city.net.clone() {
                self.deliver(id, 0);
                self.send_said();
            }
            if self.city == before {
                return;
            }
        }
    }
}

/// Actions of a driver's timers and user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum DriverOwn {
    /// The hold timer.
    HoldEnded,
    /// The user cancels.
    Cancel,
    /// The user claims a no-show.
    NoShow,
    /// ARRIVED is signed.
    Arrived,
    /// The rider hands over the boarding secret.
    Boarded,
    /// COMPLETE is signed.
    Complete,
    /// No COSIGN came in time.
    EndAlone,
}

/// Actions of a rider's timers and user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RiderOwn {
    /// The user requests a ride.
    Want,
    /// The user stops the search.
    Stop,
    /// The ACK timeout has passed without an ACK or a VOID.
    DoubtEnded,
    /// The user cancels.
    Cancel,
    /// The user claims a no-show.
    NoShow,
    /// The user ends the ride without agreement.
    EndAlone,
}
