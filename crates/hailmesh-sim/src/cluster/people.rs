//! People: where they are, what they want, and what they do next.

use ed25519_dalek::SigningKey;
use hailmesh_market::Keys;
use hailmesh_market::{Action, Completion, DriverProfile, RideOrder, RideView, Role};
use hailmesh_types::{
    Amount, Class, Currency, Duration, Features, GeoPoint, Money, PeerKey, Private, Resolution, Seats,
    Tariff, Text,
};
use hailmesh_wire::{AcceptMode, RideState, VehicleCard};

use super::{Cluster, Name};

/// Where drivers wait.
pub const HERE: &str = "40.7580,-73.9855";
/// Where riders want to be picked up: a few minutes from [`HERE`].
pub const NEAR: &str = "40.7614,-73.9776";
/// Where riders want to go.
pub const THERE: &str = "40.7484,-73.9857";

/// A place that is written like [`HERE`].
///
/// # Panics
/// When the text is not a place.
#[must_use]
pub fn place(text: &str) -> Private<GeoPoint> {
    Private(text.parse().expect("a place"))
}

/// An amount of US dollars, given in cents.
///
/// # Panics
/// When `cents` exceeds the largest amount.
#[must_use]
pub fn usd(cents: u64) -> Money {
    Money { amount: cents_of(cents), currency: Currency::USD }
}

fn cents_of(cents: u64) -> Amount {
    Amount::from_minor(cents).expect("an amount of money")
}

/// What a driver offers: an ordinary car at the default tariff.
///
/// # Panics
/// Never.
#[must_use]
pub fn profile(accept_mode: AcceptMode) -> DriverProfile {
    DriverProfile {
        class: Class::STANDARD,
        seats: Seats::new(4).expect("as many as a car has"),
        features: Features::NONE,
        tariff: Tariff::default(),
        accept_mode,
        precision: Resolution::PICKUP,
        discount: 0,
        vehicle: VehicleCard {
            plate: Text::new("HM 1").expect("short"),
            model: Text::new("Estate").expect("short"),
            colour: Text::new("blue").expect("short"),
            photo: None,
            credential_salt: None,
        },
    }
}

/// What a rider wants: a ride from place to place, now.
///
/// # Panics
/// When a text is not a place.
#[must_use]
pub fn ride_request(from: &str, to: &str) -> RideOrder {
    RideOrder {
        patience: Duration::from_mins(1),
        name: Text::new("R").expect("short"),
        ..RideOrder::new(place(from).0, Some(place(to).0))
    }
}

/// Whether both sides were ever bound to a ride.
#[must_use]
pub fn was_firm(ride: &RideView) -> bool {
    let firm = [RideState::Firm, RideState::EnRoute, RideState::Arrived, RideState::InProgress];
    ride.history.iter().any(|step| firm.contains(&step.state))
}

/// The number of rides that are over and were firm once.
#[must_use]
pub fn rides_had(rides: &[RideView]) -> usize {
    rides.iter().filter(|ride| ride.state.is_over() && was_firm(ride)).count()
}

/// What a driver does that is not a plain ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DriverHabit {
    /// A plain ride: the driver takes the rider to the destination.
    Drives,
    /// Names another fare first.
    Haggles,
    /// Cancels on the way to the pickup.
    Cancels,
    /// Never arrives.
    StaysAway,
    /// Says that the rider did not come.
    MissesRider,
    /// Types a wrong code first.
    Mistypes,
    /// Asks for a toll on top of the fare.
    PaysToll,
}

/// What a rider does that is not a plain ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RiderHabit {
    /// A plain ride: the rider agrees to the fare at the end.
    Rides,
    /// Cancels when the car is on its way.
    Cancels,
    /// Cancels before the driver has acknowledged.
    CancelsInDoubt,
    /// Says that the driver did not come.
    MissesDriver,
    /// Disputes the fare first.
    Disputes,
    /// Ends the ride alone.
    EndsAlone,
    /// Restarts the app when the car is on its way: the rider has another transport identity
    /// then. The test does that.
    StartsAgain,
}

impl DriverHabit {
    /// What the driver does next in an open ride. `erred`: this driver has haggled or mistyped
    /// before, and does so only once. `code` is the boarding code that the rider says.
    #[must_use]
    pub fn next_action(self, ride: &RideView, erred: bool, code: Option<String>) -> Option<Action> {
        let id = ride.ride;
        let command = match (ride.state, self) {
            // A rider's node auto-accepts no fare above the tariff.
            (RideState::Requested, Self::Haggles) if !erred => {
                Action::Counter(id, cents_of(ride.wanted?.by_tariff.minor() - 50))
            }
            (RideState::Requested, _) => Action::Accept(id),
            (RideState::EnRoute, Self::Cancels) => Action::Cancel(id),
            (RideState::EnRoute, Self::StaysAway) => return None,
            (RideState::EnRoute, _) => Action::Arrive(id),
            (RideState::Arrived, Self::MissesRider) => Action::NoShow(id),
            (RideState::Arrived, Self::Mistypes) if !erred => {
                let wrong = if code? == "000000" { "000001" } else { "000000" };
                Action::Board(id, wrong.to_owned())
            }
            (RideState::Arrived, _) => Action::Board(id, code?),
            (RideState::InProgress, _) if ride.total.is_none() => {
                let extra = (self == Self::PaysToll).then(|| cents_of(650));
                let bill = Action::Complete(id, Completion { extra, ..Completion::default() });
                if extra.is_some() { bill.confirmed() } else { bill }
            }
            _ => return None,
        };
        Some(command)
    }

    /// Whether this command is what the driver does only once.
    #[must_use]
    pub const fn is_done_once(self, command: &Action) -> bool {
        matches!((self, command), (Self::Haggles, Action::Counter(..)) | (Self::Mistypes, Action::Board(..)))
    }
}

impl RiderHabit {
    /// What the rider does next in an open ride. `erred`: this rider has disputed the fare, and
    /// now waits for another one.
    #[must_use]
    pub fn next_action(self, ride: &RideView, erred: bool) -> Option<Action> {
        let id = ride.ride;
        match (ride.state, self) {
            (RideState::Committed, Self::CancelsInDoubt)
            | (RideState::Firm | RideState::EnRoute, Self::Cancels) => Some(Action::Cancel(id)),
            (RideState::Firm | RideState::EnRoute, Self::MissesDriver) => Some(Action::NoShow(id)),
            (RideState::InProgress, Self::EndsAlone) => Some(Action::EndAlone(id)),
            (RideState::InProgress, Self::Disputes) => {
                (!erred && ride.total.is_some()).then_some(Action::Decline(id))
            }
            (RideState::InProgress, _) => Some(Action::AcceptFare(id, ride.total?)),
            _ => None,
        }
    }

    /// Whether this command is what the rider does only once.
    #[must_use]
    pub const fn is_done_once(self, command: &Action) -> bool {
        matches!((self, command), (Self::Disputes, Action::Decline(_)))
    }
}

impl Cluster {
    /// The person at this host does what is next in a plain ride: drivers go online and drive,
    /// riders ask for a ride whenever they have none.
    pub fn act(&mut self, name: Name) {
        let rides = self.rides(name);
        let open = rides.iter().find(|ride| !ride.state.is_over());
        let command = match (self.hosts[name].role, open) {
            (Some(Role::Driver), None) => return self.go_online(name, HERE, profile(AcceptMode::Auto)),
            (Some(Role::Driver), Some(ride)) => {
                DriverHabit::Drives.next_action(ride, false, self.boarding_code(ride))
            }
            (Some(Role::Rider), None) => Some(Action::from(ride_request(NEAR, THERE))),
            (Some(Role::Rider), Some(ride)) => RiderHabit::Rides.next_action(ride, false),
            (None, _) => None,
        };
        if let Some(command) = command {
            // After a refusal the person looks again later.
            self.execute(name, command).ok();
        }
    }

    /// A driver goes online at this place, unless it has done so since the last start.
    pub fn go_online(&mut self, name: Name, at: &str, profile: DriverProfile) {
        if !self.hosts[name].is_online {
            self.execute(name, Action::Move(place(at))).ok();
            self.hosts[name].is_online = self.execute(name, Action::GoOnline(profile)).is_ok();
        }
    }

    /// The boarding code that the rider of this ride says, if the rider's node shows it.
    #[must_use]
    pub fn boarding_code(&self, ride: &RideView) -> Option<String> {
        self.names(Role::Rider).into_iter().find_map(|rider| {
            let rides = self.rides(rider);
            let same = rides.iter().find(|other| other.agreement == ride.agreement)?;
            same.boarding_code.as_ref().map(|code| code.0.clone())
        })
    }
}

/// The keys of a host: one identity for ever, and a transport identity for each process. Drivers
/// use their shift key instead of the latter.
pub fn keys(cluster: u64, host: Name, role: Option<Role>, process: usize) -> Keys {
    let transport = SigningKey::from_bytes(&seed(2, cluster, host, process as u64));
    Keys {
        role,
        identity: SigningKey::from_bytes(&seed(1, cluster, host, 0)),
        transport: Some(PeerKey::from_bytes(transport.verifying_key().to_bytes())),
        lost: false,
        new_host: false,
    }
}

/// The seed of a host's marketplace in this run.
pub(crate) fn randomness(cluster: u64, host: Name, run: u64) -> [u8; 32] {
    seed(3, cluster, host, run)
}

fn seed(what: u8, cluster: u64, host: Name, run: u64) -> [u8; 32] {
    let mut seed = [what; 32];
    let [low, high, ..] = host.to_le_bytes();
    seed[1] = low;
    seed[2..10].copy_from_slice(&run.to_le_bytes());
    for (byte, more) in seed[10..].iter_mut().zip(cluster.to_le_bytes().into_iter().chain([high])) {
        *byte ^= more;
    }
    seed
}
