//! What is booked: the two kinds of offer, and what the book keeps with one.

use hailmesh_types::{Cell, Duration, PublicKey, Resolution, Role, StatementId, Timestamp};
use hailmesh_wire::{Body, DriverOffer, RiderOffer, ShiftCert, Signed, Verified};

use super::entries::{EntryId, Posted};
use super::index::IndexEntry;
use super::{OfferBook, Rank, SideIndex};
use crate::matching::extensions::{TimeExtension, free_at};
use crate::trust::certificates::Level;

/// What both kinds of offer have in common (P4.2, P4.3).
pub trait Offer: Body + Sized + 'static {
    /// Whose offers these are.
    const SIDE: Role;

    /// Sequence number, strictly rising per key.
    fn seq(&self) -> u64;
    /// When the offer was issued.
    fn made(&self) -> Timestamp;
    /// How long the offer is valid after it was issued.
    fn ttl(&self) -> Duration;
    /// True for an offer, false for a withdrawal.
    fn is_live(&self) -> bool;
    /// The cell that the offer's author publishes.
    fn cell(&self) -> Cell;
    /// The author's open slot.
    fn slot(&self) -> u64;
    /// The ACCEPT that bound the slot before, which only drivers show.
    fn shown_head(&self) -> Option<&StatementId>;
    /// Statement id of the offer's leaf certificate.
    fn cert_id(&self) -> Option<StatementId>;
    /// Proof of work (P16.6).
    fn pow(&self) -> Option<&[u8; 8]>;
    /// Whether this is the marked offer of a car with a passenger (P34.4).
    fn is_marked(&self) -> bool {
        false
    }

    /// The book's index of offers of this side.
    fn side(book: &OfferBook) -> &SideIndex;
    /// The book's index of offers of this side, to change it.
    fn side_mut(book: &mut OfferBook) -> &mut SideIndex;
    /// The book's entry with this id, if it is of this side.
    fn booked(book: &OfferBook, entry: EntryId) -> Option<&Booked<Self>>;
    /// Puts an offer into the book under this id.
    fn post(book: &mut OfferBook, entry: EntryId, booked: Booked<Self>);
}

macro_rules! offer {
    ($offer:ty, $side:expr, $of_side:ident, $posted:ident, |$body:ident| $head:expr) => {
        impl Offer for $offer {
            const SIDE: Role = $side;

            fn seq(&self) -> u64 {
                self.seq
            }

            fn made(&self) -> Timestamp {
                self.issued
            }

            fn ttl(&self) -> Duration {
                self.ttl
            }

            fn is_live(&self) -> bool {
                self.live.is_some()
            }

            fn cell(&self) -> Cell {
                self.cell
            }

            fn slot(&self) -> u64 {
                self.slot
            }

            fn shown_head(&self) -> Option<&StatementId> {
                let $body = self;
                $head
            }

            fn cert_id(&self) -> Option<StatementId> {
                self.cert_id
            }

            fn pow(&self) -> Option<&[u8; 8]> {
                self.pow.as_ref()
            }

            fn is_marked(&self) -> bool {
                Self::SIDE == Role::Driver && TimeExtension::FreeIn.read(&self.ext).is_some()
            }

            fn side(book: &OfferBook) -> &SideIndex {
                &book.$of_side
            }

            fn side_mut(book: &mut OfferBook) -> &mut SideIndex {
                &mut book.$of_side
            }

            fn booked(book: &OfferBook, entry: EntryId) -> Option<&Booked<Self>> {
                match &book.entries.get(entry)?.posted {
                    Posted::$posted(booked) => Some(booked),
                    _ => None,
                }
            }

            fn post(book: &mut OfferBook, entry: EntryId, booked: Booked<Self>) {
                if let Some(entry) = book.entries.get_mut(entry) {
                    entry.posted = Posted::$posted(booked);
                }
            }
        }
    };
}

offer!(DriverOffer, Role::Driver, drivers, Driver, |offer| offer.head.as_ref());
offer!(RiderOffer, Role::Rider, riders, Rider, |_offer| None);

/// An offer in the book. Cloning is cheap: what was signed is shared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Booked<O> {
    /// The offer as its author signed it.
    pub offer: Verified<O>,
    /// The SHIFT_CERT behind the author's key.
    pub(crate) cert: Option<Signed<ShiftCert>>,
    /// Since when the offer's author has had this slot open: the time of the slot's first known offer, or
    /// of its arrival if that is earlier. Refreshes keep it.
    pub since: Timestamp,
    /// The level of the offer's author (P16.4).
    pub level: Level,
    /// Whether the offer that it replaced had the same slot and head.
    pub(crate) repeats: bool,
}

/// A driver's offer in the book.
pub type BookedDriver = Booked<DriverOffer>;
/// A rider's offer in the book.
pub type BookedRider = Booked<RiderOffer>;

impl BookedDriver {
    /// When the car drops off its passenger, if it has one.
    pub(crate) fn free_at(&self) -> Option<Timestamp> {
        free_at(self.offer.body())
    }

    /// Whether the car has no ride to finish first.
    #[must_use]
    pub fn is_free(&self) -> bool {
        self.free_at().is_none()
    }

    /// Whether the car is free and shows only a coarse cell, as where its shift began (P14.9).
    pub(crate) fn is_hidden(&self) -> bool {
        self.cell().resolution() < Resolution::DRIVER && self.is_free()
    }
}

impl<O: Offer> Booked<O> {
    /// The author's key.
    #[must_use]
    pub fn key(&self) -> &PublicKey {
        self.offer.signer()
    }

    /// When the offer ends by itself.
    #[must_use]
    pub fn expires(&self) -> Timestamp {
        self.offer.body().made() + self.offer.body().ttl()
    }

    /// The identity key behind the author's certificate; the subject of a pseudonymous
    /// credential is the author itself.
    #[must_use]
    pub fn identity(&self) -> Option<&PublicKey> {
        self.cert.as_ref().map(Signed::signer)
    }

    pub(super) fn rank(&self) -> Rank {
        let author = *self.key().as_bytes();
        Rank { level: self.level, expires: self.expires(), side: O::SIDE, author }
    }

    pub(crate) fn cell(&self) -> Cell {
        self.offer.body().cell()
    }

    pub(super) fn index_entry(&self, entry: EntryId) -> IndexEntry {
        IndexEntry::new(self.key().as_bytes(), entry)
    }
}
