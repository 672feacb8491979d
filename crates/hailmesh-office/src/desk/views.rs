//! What riders and clerks see of bookings. While the node is off, they see what the desk has stored.

use std::collections::BTreeSet;

use hailmesh_coop::Base64;
use hailmesh_coop::booking::{
    BookedRide, Booking, BookingAlert, BookingId, BookingState, BookingStatus, Order, Place, Quote, Source,
};
use hailmesh_types::{Amount, Message};
use hailmesh_wire::RideAccount;
use serde::{Deserialize, Serialize};

use super::DeskService;
use super::receipts::RideFiles;
use crate::Page;
use crate::bookings::BookingCounts;
use crate::error::Result;
use crate::messages::DeskRemark;
use crate::messages::StaffWarning;
use crate::plain::plain;
use crate::time::column;

/// A longer receipt would not fit an answer.
const RECEIPT_BYTES_MAX: usize = 40 << 10;
/// A search for fewer characters does not mean the start of an id.
const ID_CHARACTERS_MIN: usize = 6;

/// A booking as a clerk sees it.
#[derive(Serialize, Deserialize)]
pub struct ClerkBooking {
    /// How it stands.
    #[serde(flatten)]
    pub status: BookingStatus,
    /// What was booked, with the destination that is in force.
    pub order: Order,
    /// Whether a clerk has booked it, so that its passenger learns news only by telephone.
    pub is_call: bool,
    /// Whether it has a warning, a message, a bill, a claim or a correction that waits for a clerk. A restore
    /// alone sets only `is_unconfirmed`.
    pub needs_clerk: bool,
    /// The alerts that no clerk has acknowledged.
    pub alerts: Vec<Message>,
    /// How many alerts there were in all.
    pub alert_count: usize,
    /// Whether the booking comes from a backup, and gets a car only once a clerk acknowledges it.
    pub is_unconfirmed: bool,
    /// Whether the desk was restored without the booking's ended ride, so that it can neither correct that ride nor
    /// know a later sum. A list leaves it out.
    #[serde(default)]
    pub is_ride_lost: bool,
    /// The quote at today's prices, if members would not drive for the old one.
    pub new_quote: Option<Quote>,
    /// What to check with the caller. A list leaves them out.
    pub remarks: Vec<Message>,
    /// Its ride. A list leaves out that of an ended booking.
    pub ride: BookedRide,
    /// Bill, messages and changes of that ride.
    #[serde(flatten)]
    pub exchange: DriverExchange,
}

impl ClerkBooking {
    /// Whether a clerk has anything to do for this booking.
    #[must_use]
    pub fn waits_for_clerk(&self) -> bool {
        self.needs_clerk || self.is_unconfirmed
    }
}

/// What driver and desk have told each other.
#[derive(Default, Serialize, Deserialize)]
pub struct DriverExchange {
    /// Whether the ride has stops, and a driver whose node does not show them.
    pub stops_unsupported: bool,
    /// Whether the destination can be changed now.
    pub can_change: bool,
    /// The state of the last change.
    pub change: Option<String>,
    /// A bill, a claim or a correction that the node does not sign by itself.
    pub bill: Option<WaitingBill>,
    /// Those of driver and desk, the oldest first.
    pub messages: Vec<RideMessage>,
}

/// A bill on which a clerk decides (P9.4).
#[derive(Serialize, Deserialize)]
pub struct WaitingBill {
    /// Minor units.
    pub total: u64,
    /// Why the node has not signed it.
    pub objections: Vec<Message>,
}

/// A message in a ride.
#[derive(Serialize, Deserialize)]
pub struct RideMessage {
    /// Whether the desk has sent it.
    pub own: bool,
    /// The name of a fixed phrase.
    pub phrase: Option<String>,
    /// Its words.
    pub text: String,
}

impl DeskService {
    pub(super) async fn booked_ride(&self, booking: &Booking) -> Option<BookedRide> {
        let is_over = booking.status.state.is_over();
        let (account, ride) =
            (self.account().ok()?, booking.ride().filter(|_| is_over || booking.has_car())?);
        let node = account.node();
        let Some(view) = node.ride(ride).await.ok()? else {
            let receipt = Some(self.copied_files(ride).await?.receipt)
                .filter(|bytes| bytes.len() <= RECEIPT_BYTES_MAX)?;
            return is_over.then(|| BookedRide { receipt: Some(Base64(receipt)), ..BookedRide::default() });
        };
        let notes = node.notes(ride).await.ok()?;
        let mut shown = BookedRide { id: view.agreement.map(|_| ride), ..BookedRide::default() };
        if booking.status.car.is_some() {
            shown.driver_name = node.vouched(ride).await.ok()?.and_then(|it| Some(it.card?.name.to_string()));
            shown.driver_phone = notes.phone.map(|number| number.as_str().to_owned());
        }
        if is_over {
            let receipt = node.receipt(ride).await.ok()?.filter(|bytes| bytes.len() <= RECEIPT_BYTES_MAX);
            return Some(BookedRide { receipt: receipt.map(Base64), ..shown });
        }
        let area = view.details.car_area.map(|area| area.centre.0);
        let car_at = view.seen_at.map(|(at, _)| at.0).or(area);
        Some(BookedRide {
            eta_ms: view.eta.map(|eta| eta.as_millis()),
            car_at: car_at.map(|at| Place { lat: at.lat(), lon: at.lon(), label: String::new() }),
            cancel_fee: view.cancel_fee.map(Amount::minor),
            boarding_secret: view.boarding_secret.map(|secret| secret.0),
            live_link: account.sites().live_link(ride).await.ok()?,
            ..shown
        })
    }

    pub(crate) async fn show(&self, id: BookingId) -> Result<ClerkBooking> {
        let _as_stored_without_a_node = (self.follow_ending(id).await, self.follow_destination(id).await);
        let (booking, mut remarks) = (self.booking(id).await?, Vec::new());
        let status = &booking.status;
        if status.state <= BookingState::Firm {
            remarks = self.remarks(&booking.order, status.pickup_at, Some(id)).await?;
        }
        let ride = booking.ride();
        let is_undelivered =
            async { Some(self.account().ok()?.node().ride(ride?).await.ok()??.details.is_undelivered) };
        if booking.has_untold_member()
            || status.state == BookingState::Cancelled && is_undelivered.await == Some(true)
        {
            remarks.push(DeskRemark::DriverUntold.into());
        }
        remarks.extend(self.whom_to_call(&booking).await);
        let is_ride_lost = self.is_ride_lost(&booking).await;
        let mut shown = ClerkBooking { remarks, is_ride_lost, ..self.for_clerk(booking, true).await };
        if let Some(ride) = ride.filter(|_| shown.ride.receipt.is_some()) {
            let notes = async { self.account().ok()?.node().notes(ride).await.ok() };
            let files = match notes.await {
                Some(notes) => Some(RideFiles::new(Vec::new(), &notes)),
                None => self.copied_files(ride).await,
            };
            if let Some(RideFiles { correction, payment, .. }) = files {
                (shown.ride.correction, shown.ride.payment) = (correction.map(Base64), payment.map(Base64));
            }
        }
        Ok(shown)
    }

    /// What an operator has to know of the bookings. None while the store cannot be read.
    pub async fn counts(&self) -> Option<BookingCounts> {
        let counts = self.with_desk(|desk| BookingCounts::of(crate::now(), desk.bookings())).await.ok()?;
        Some(BookingCounts { waiting: self.waiting().await.ok()?.len().try_into().ok()?, ..counts })
    }

    /// All bookings with this phone number.
    pub(crate) async fn of_caller(&self, phone: &str) -> Result<Vec<Booking>> {
        let phones = self.phones();
        self.with_desk(|desk| {
            desk.bookings().filter(|booking| phones.is_same(&booking.order.phone, phone)).cloned().collect()
        })
        .await
    }

    /// The bookings whose number may be another form of this one.
    pub(crate) async fn of_similar_caller(&self, phone: &str) -> Result<Vec<BookingId>> {
        let phones = self.phones();
        let is_similar = |other: &str| phones.is_similar(other, phone) && !phones.is_same(other, phone);
        self.with_desk(|desk| {
            desk.bookings()
                .filter(|booking| is_similar(&booking.order.phone))
                .map(|booking| booking.status.id)
                .collect()
        })
        .await
    }

    /// The bookings with this in an id, a name, a number, a place or a plate. Those that wait for a clerk come first,
    /// then the open ones by their time, then the ended ones, the latest first.
    pub(crate) async fn list(&self, search: &str, page: u32) -> Result<Page<ClerkBooking>> {
        let (waiting, wanted) = (self.waiting().await?, plain(search));
        let phones = self.phones();
        let is_wanted = |booking: &&Booking| {
            wanted.is_empty()
                || is_found(booking, &wanted)
                || phones.is_same(&booking.order.phone, search)
                || phones.is_similar(&booking.order.phone, search)
        };
        let found = self.with_desk(|desk| {
            let mut found: Vec<_> = desk.bookings().filter(is_wanted).collect();
            found.sort_by_key(|booking| {
                let is_over = booking.status.state.is_over();
                let time =
                    if is_over { -column(booking.updated_at) } else { column(booking.status.pickup_at) };
                (!waiting.contains(&booking.status.id), is_over, time)
            });
            let page = Page::of(page, found);
            page.with(page.items.iter().copied().cloned().collect())
        });
        let (mut page, mut items) = (found.await?, Vec::new());
        for booking in std::mem::take(&mut page.items) {
            let with_ride = booking.has_car();
            items.push(self.for_clerk(booking, with_ride).await);
        }
        Ok(page.with(items))
    }

    /// The bookings that wait for a clerk.
    pub(crate) async fn waiting(&self) -> Result<BTreeSet<BookingId>> {
        let candidates: Vec<Booking> = self
            .with_desk(|desk| {
                let may_wait =
                    |booking: &&Booking| booking.needs_clerk || booking.awaits_answer() || booking.has_car();
                desk.bookings().filter(may_wait).cloned().collect()
            })
            .await?;
        let mut waiting = BTreeSet::new();
        for booking in candidates {
            let id = booking.status.id;
            if booking.needs_clerk
                || booking.awaits_answer()
                || self.for_clerk(booking, true).await.needs_clerk
            {
                waiting.insert(id);
            }
        }
        Ok(waiting)
    }

    async fn for_clerk(&self, booking: Booking, with_ride: bool) -> ClerkBooking {
        let (ride, from_driver) = if with_ride {
            (self.booked_ride(&booking).await, self.exchange(&booking).await)
        } else {
            (None, None)
        };
        let mut exchange = from_driver.unwrap_or_default();
        if let Some(asked) = booking.status.settlement.and_then(|settlement| settlement.asked) {
            let of_ride = exchange.bill.take().filter(|bill| bill.total == asked.total);
            exchange.bill = of_ride.or(Some(WaitingBill { total: asked.total, objections: Vec::new() }));
        }
        let DriverExchange { bill, messages, .. } = &exchange;
        let read = self.messages_read.lock().await.get(&booking.status.id).copied();
        let is_unread = booking.has_car()
            && !booking.rider_follows
            && messages.last().is_some_and(|last| !last.own)
            && read != Some(messages.len());
        let alerts = booking.alerts.iter().skip(booking.acknowledged_alerts).map(|alert| alert.alert);
        let is_only_restored = booking.is_unconfirmed()
            && alerts.clone().eq([BookingAlert::Restored])
            && !booking.status.news.iter().any(|news| news.is_warning());
        let has_warning = booking.needs_clerk && !is_only_restored;
        let has_revoked_car = alerts.clone().any(|alert| alert == BookingAlert::DriverRevoked);
        let revoked_car = if has_revoked_car { self.earlier_plate(&booking).await } else { None };
        let in_words = |alert| match revoked_car.clone().filter(|_| alert == BookingAlert::DriverRevoked) {
            Some(plate) => StaffWarning::RevokedCar { plate }.into(),
            None => Message::from(alert),
        };
        ClerkBooking {
            needs_clerk: has_warning
                || booking.awaits_answer()
                || bill.is_some() && booking.has_car()
                || is_unread,
            alerts: alerts.map(in_words).collect(),
            alert_count: booking.alerts.len(),
            is_unconfirmed: booking.is_unconfirmed(),
            new_quote: booking.new_quote(&self.office.price_list()),
            remarks: Vec::new(),
            is_call: booking.source == Source::Clerk,
            is_ride_lost: false,
            order: Order { to: booking.destination().clone(), ..booking.order },
            status: booking.status,
            ride: ride.unwrap_or_default(),
            exchange,
        }
    }

    /// The plate of the last car that the booking has had before its present one.
    async fn earlier_plate(&self, booking: &Booking) -> Option<String> {
        let account = self.account().ok()?;
        let node = account.node();
        for ride in booking.rides().collect::<Vec<_>>().into_iter().rev() {
            let plate = node.ride(ride).await.ok()?.and_then(|view| Some(view.vehicle?.0.plate.to_string()));
            if plate.is_some() && plate.as_ref() != booking.status.car.as_ref().map(|car| &car.plate) {
                return plate;
            }
        }
        None
    }

    async fn whom_to_call(&self, booking: &Booking) -> Option<Message> {
        let driver = booking.unreached_driver()?;
        let mut tx = self.office.begin_read().await.ok()?;
        let member = tx.record_of(&driver).await.ok()??;
        tx.commit().await.ok()?;
        Some(StaffWarning::DriverUnreached { name: member.form.name, serial: member.serial }.into())
    }

    pub(super) async fn exchange(&self, booking: &Booking) -> Option<DriverExchange> {
        let (account, ride) = (self.account().ok()?, booking.ride()?);
        let node = account.node();
        let (view, notes) = (node.ride(ride).await.ok()??, node.notes(ride).await.ok()?);
        let objections = view.details.objections.iter().copied().map(Message::from).collect();
        let account = view.account.as_ref();
        let bill = account.and_then(RideAccount::bill).filter(|_| view.doubt.is_some() && !view.declined);
        let asked = bill.or(account.and_then(RideAccount::claim).filter(|_| notes.may_agree));
        let messages = notes.messages.into_iter().map(|message| RideMessage {
            own: message.is_own,
            phrase: message.phrase.map(|phrase| phrase.name().to_owned()),
            text: message.text.0,
        });
        let route = node.itinerary(ride).await.ok()?;
        Some(DriverExchange {
            stops_unsupported: booking.has_car() && !route.is_supported && !booking.order.via.is_empty(),
            can_change: route.can_change,
            change: route.change.map(|change| change.state.name().to_owned()),
            bill: asked.map(|sum| WaitingBill { total: sum.total.amount.minor(), objections }),
            messages: messages.collect(),
        })
    }
}

fn is_found(booking @ Booking { order, status, .. }: &Booking, wanted: &str) -> bool {
    let texts = [&order.name, &order.phone, &order.from.label, &booking.destination().label];
    texts.into_iter().chain(status.car.iter().map(|car| &car.plate)).any(|text| plain(text).contains(wanted))
        || wanted.len() >= ID_CHARACTERS_MIN && plain(&status.id.0.to_string()).starts_with(wanted)
}
