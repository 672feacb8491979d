//! The desk's one reader of callers' phone numbers, for the staff page and the terminal.

use hailmesh_coop::booking::Order;
use hailmesh_types::Text;
use hailmesh_wire::PhoneNumber;
use phonenumber::country::Id;
use phonenumber::metadata::DATABASE;

use crate::messages::DeskRefusal;

/// Two forms of one number share at least so many last digits. Comparing those first spares most parsing.
const SHARED_DIGITS: usize = 6;
/// The sizes of these fields in a ride request.
const PHONE_BYTES_MAX: usize = 24;
const NOTE_BYTES_MAX: usize = 200;

/// Reads numbers as they are dialled in a country, if the desk knows its own.
#[derive(Clone, Copy)]
pub(super) struct PhoneReader(pub(super) Option<Id>);

impl PhoneReader {
    /// Without a country, Germany's rules only strip a leading 0, as most countries' do.
    fn parse(self, text: &str) -> Option<phonenumber::PhoneNumber> {
        let country = (!text.starts_with('+')).then_some(self.0.unwrap_or(Id::DE));
        self.parse_as_national(text).or_else(|| phonenumber::parse(country, text).ok())
    }

    /// A valid national number that begins with the digits of its country's code, which `phonenumber` would strip.
    fn parse_as_national(self, text: &str) -> Option<phonenumber::PhoneNumber> {
        let code = DATABASE.by_id(self.0?.as_ref())?.country_code().to_string();
        let international = text.starts_with(&code).then(|| format!("+{code}{text}"))?;
        phonenumber::parse(None, international).ok().filter(phonenumber::PhoneNumber::is_valid)
    }

    /// Gives the driver, in the note, what its phone cannot dial: an extension, or else the whole text. Without room
    /// in the note the order stays as it is. [`Self::is_doubtful`] then makes the clerk read the number back.
    pub(super) fn clean(self, order: &mut Order) -> Result<(), DeskRefusal> {
        let typed = Text::<64>::phone(&order.phone).map_err(|_| DeskRefusal::BadPhone)?.to_string();
        if typed.is_empty() || PhoneNumber::from_text(&typed).is_some() {
            return Ok(());
        }
        let (number, rest) = self.split_extension(&typed).unwrap_or((&typed, &typed));
        let remark = format!("☎ {rest}");
        let note = if order.note.contains(&remark) {
            order.note.clone()
        } else {
            format!("{remark} {}", order.note)
        };
        if Text::<NOTE_BYTES_MAX>::typed(&note).is_ok() {
            note.trim_end().clone_into(&mut order.note);
            // Two numbers are longer than the field.
            let kept = &number[..number.floor_char_boundary(PHONE_BYTES_MAX)];
            let is_cut_number = kept != number && PhoneNumber::from_text(kept).is_some();
            order.phone = if is_cut_number { String::new() } else { kept.trim().to_owned() };
        }
        Ok(())
    }

    /// The number and its extension, if the text has one.
    fn split_extension(self, typed: &str) -> Option<(&str, &str)> {
        let (number, rest) = typed.split_at(typed.find(|c: char| c.is_alphabetic() || ",;#~".contains(c))?);
        PhoneNumber::from_text(number)?;
        self.parse(typed)?.extension()?;
        PhoneNumber::from_text(rest.trim_start_matches([',', ';'])).is_none().then_some((number, rest))
    }

    /// Whether a number cannot be dialled, or does not fit the numbering plan of its country.
    pub(super) fn is_doubtful(self, text: &str) -> bool {
        let Some(number) = PhoneNumber::from_text(text) else { return !text.is_empty() };
        (self.0.is_some() || number.as_str().starts_with('+'))
            && self.parse(number.as_str()).is_none_or(|number| !number.is_valid())
    }

    /// Whether one national number is the end of another, as with and without the mobile prefix of Argentina or Mexico.
    /// libphonenumber calls that a short match.
    pub(super) fn is_similar(self, first: &str, second: &str) -> bool {
        let Some((first, second)) = PhoneNumber::from_text(first).zip(PhoneNumber::from_text(second)) else {
            return false;
        };
        let [first, second] = [first.as_str(), second.as_str()];
        let national = |text| Some(self.parse(text)?.national().value().to_string());
        first.ends_with(&second[second.len() - SHARED_DIGITS..])
            && national(first)
                .zip(national(second))
                .is_some_and(|(first, second)| first.ends_with(&second) || second.ends_with(&first))
    }

    /// Whether two texts are one number, with or without its country code.
    pub(super) fn is_same(self, left: &str, right: &str) -> bool {
        let Some((number, other)) = PhoneNumber::from_text(left).zip(PhoneNumber::from_text(right)) else {
            return false;
        };
        let (left, right) = (number.as_str(), other.as_str());
        let is_same_parsed = || {
            self.parse(left).zip(self.parse(right)).is_some_and(|(first, second)| {
                let names_both_countries = left.starts_with('+') && right.starts_with('+');
                first.national().value() == second.national().value()
                    && (!names_both_countries || first.code().value() == second.code().value())
            })
        };
        left == right || left.ends_with(&right[right.len() - SHARED_DIGITS..]) && is_same_parsed()
    }
}
