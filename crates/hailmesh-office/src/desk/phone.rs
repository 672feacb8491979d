//! The desk's one reader of callers' phone numbers, for the staff page and the terminal.

use hailmesh_coop::booking::Order;
use hailmesh_types::Text;
use hailmesh_wire::PhoneNumber;
use phonenumber::country::Id;

use crate::messages::DeskRefusal;

/// Two forms of one number share at least so many last digits. Comparing those first spares most parsing.
const SHARED_DIGITS: usize = 6;

/// Reads numbers as they are dialled in a country, if the desk knows its own.
#[derive(Clone, Copy)]
pub(super) struct PhoneReader(pub(super) Option<Id>);

impl PhoneReader {
    /// Without a country, Germany's rules only strip a leading 0, as most countries' do.
    fn parse(self, text: &str) -> Option<phonenumber::PhoneNumber> {
        phonenumber::parse(Some(self.0.unwrap_or(Id::DE)).filter(|_| !text.starts_with('+')), text).ok()
    }

    /// Leaves an order with a number that a driver can dial, or none. An extension moves to the note.
    pub(super) fn clean(self, order: &mut Order) -> Result<(), DeskRefusal> {
        let typed = Text::<64>::phone(&order.phone).map_err(|_| DeskRefusal::BadPhone)?.to_string();
        if typed.is_empty() || PhoneNumber::from_text(&typed).is_some() {
            return Ok(());
        }
        let start = typed.find(|c: char| c.is_alphabetic() || ",;#~".contains(c)).unwrap_or(0);
        let (number, rest) = typed.split_at(start);
        if PhoneNumber::from_text(number).is_none()
            || self.parse(&typed).is_none_or(|it| it.extension().is_none())
        {
            return Err(DeskRefusal::BadPhone);
        }
        order.note = format!("☎ {rest} {}", order.note).trim_end().to_owned();
        number.trim().clone_into(&mut order.phone);
        Ok(())
    }

    /// Whether a number cannot be dialled, or does not fit the numbering plan of its country.
    pub(super) fn is_doubtful(self, text: &str) -> bool {
        let Some(number) = PhoneNumber::from_text(text) else { return !text.is_empty() };
        (self.0.is_some() || number.as_str().starts_with('+'))
            && self.parse(number.as_str()).is_none_or(|number| !number.is_valid())
    }

    /// Whether two texts are one number, with or without its country code.
    pub(super) fn is_same(self, one: &str, other: &str) -> bool {
        let Some((one, other)) = PhoneNumber::from_text(one).zip(PhoneNumber::from_text(other)) else {
            return false;
        };
        let (one, other) = (one.as_str(), other.as_str());
        let is_same_parsed = || {
            self.parse(one).zip(self.parse(other)).is_some_and(|(first, second)| {
                let names_both_countries = one.starts_with('+') && other.starts_with('+');
                first.national().value() == second.national().value()
                    && (!names_both_countries || first.code().value() == second.code().value())
            })
        };
        one == other || one.ends_with(&other[other.len() - SHARED_DIGITS..]) && is_same_parsed()
    }
}
