//! Short texts from other parties, and the text of files.

use std::borrow::Cow;
use std::{fmt, io};

/// Ends or begins a text that is cut.
const ELLIPSIS: char = '…';

/// UTF-8 of at most `N` bytes without control or bidirectional-override characters
/// (P2, table of types). Compared as bytes, never normalised.
///
/// On the card of a rider or a vehicle `N` counts characters ([`Text::of_characters`], P5.3).
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Text<const N: usize>(String);

/// Why a text is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TextError {
    /// More than `N` bytes.
    #[error("text of {got} bytes: at most {max} are allowed")]
    TooLong {
        /// Bytes found.
        got: usize,
        /// Bytes allowed.
        max: usize,
    },
    /// A character that could hide or reorder other characters.
    #[error("text holds U+{:04X}, a control or direction character", u32::from(*.0))]
    Forbidden(char),
    /// More than `N` characters.
    #[error("text of {got} characters: at most {max} are allowed")]
    TooManyCharacters {
        /// Characters found.
        got: usize,
        /// Characters allowed.
        max: usize,
    },
}

impl<const N: usize> Text<N> {
    /// Checks a text.
    ///
    /// # Errors
    /// [`TextError::TooLong`] beyond `N` bytes, [`TextError::Forbidden`] at the first
    /// control or bidirectional-override character.
    pub fn new(text: impl Into<String>) -> Result<Self, TextError> {
        let text = text.into();
        if text.len() > N {
            return Err(TextError::TooLong { got: text.len(), max: N });
        }
        Self::of_characters(text)
    }

    /// Checks a text of at most `N` characters, however many bytes they take.
    ///
    /// # Errors
    /// [`TextError::TooManyCharacters`], or [`TextError::Forbidden`] as for [`Text::new`].
    pub fn of_characters(text: impl Into<String>) -> Result<Self, TextError> {
        let text = text.into();
        let got = text.chars().count();
        if got > N {
            return Err(TextError::TooManyCharacters { got, max: N });
        }
        match text.chars().find(|c| is_forbidden(*c)) {
            Some(c) => Err(TextError::Forbidden(c)),
            None => Ok(Self(text)),
        }
    }

    /// Takes what a user has typed or pasted: its [`visible`] characters, at most `N`.
    ///
    /// # Errors
    /// [`TextError::TooManyCharacters`].
    pub fn typed(text: &str) -> Result<Self, TextError> {
        Self::of_characters(visible(text))
    }

    /// Cleans a telephone number like [`Text::typed`], and converts its digits and hyphens to ASCII.
    ///
    /// # Errors
    /// [`TextError::TooManyCharacters`].
    pub fn phone(text: &str) -> Result<Self, TextError> {
        let plain = |c| match c {
            '\u{200c}' | '\u{200d}' => None,
            '\u{2010}'..='\u{2015}' | '\u{2212}' | '－' => Some('-'),
            '＋' => Some('+'),
            _ => Some(ascii_digit(c).unwrap_or(c)),
        };
        Self::typed(&without_trunk_prefix(visible(&text.chars().filter_map(plain).collect::<String>())))
    }

    /// The text if it has at most `bytes` bytes, else as much of its beginning as fits with an ellipsis.
    #[must_use]
    pub fn beginning(&self, bytes: usize) -> Self {
        if self.0.len() <= bytes {
            return self.clone();
        }
        let end = self.0.floor_char_boundary(bytes.saturating_sub(ELLIPSIS.len_utf8()));
        Self(format!("{}{ELLIPSIS}", &self.0[..end]))
    }

    /// The text if it has at most `bytes` bytes, else as much of its end as fits after an ellipsis.
    #[must_use]
    pub fn end(&self, bytes: usize) -> Self {
        if self.0.len() <= bytes {
            return self.clone();
        }
        let start = self.0.ceil_char_boundary(self.0.len() - bytes + ELLIPSIS.len_utf8());
        Self(format!("{ELLIPSIS}{}", &self.0[start..]))
    }

    /// The text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether there is no text.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Control characters, the explicit bidirectional controls of Unicode (UAX #9) and
/// the two separators that terminals and lists break on.
fn is_forbidden(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// What a reader sees of a text. Line breaks, tabs and other spaces become plain spaces, and none stands at
/// either end. Control characters and the invisible marks that come with pasted text are dropped. Joiners
/// stay, because Persian, Indic scripts and emoji are spelled with them.
#[must_use]
pub fn visible(text: &str) -> String {
    let is_invisible = |c| {
        is_forbidden(c)
            || matches!(c, '\u{ad}' | '\u{34f}' | '\u{180e}' | '\u{200b}' | '\u{2060}'..='\u{206f}')
            || matches!(c, '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e007f}')
    };
    let spaced = text.chars().map(|c| if c.is_whitespace() { ' ' } else { c });
    let seen: String = spaced.filter(|c| !is_invisible(*c)).collect();
    seen.trim_matches([' ', '\u{200c}', '\u{200d}']).to_owned()
}

/// A number without the 0 that is dialled only at home, as in `+44 (0)7700 900123` and `+62 0812 3456`.
fn without_trunk_prefix(number: String) -> String {
    /// The calling codes of two digits, but Italy's. People who write `+38 (067)` mean +380.
    const SHORT_CODES: &str = "20 27 30 31 32 33 34 36 40 41 43 44 45 46 47 48 49 51 52 53 54 55 56 57 58 60 61 \
                               62 63 64 65 66 81 82 84 86 90 91 92 93 94 95 98";
    /// Calling codes of three digits after which a 0 is dialled from abroad, too.
    const WITH_ZERO: &str = "225 229 241 242 378 379";
    let is_among = |code: &str, codes: &str| codes.split(' ').any(|known| known == code);
    let start = number.trim_start_matches('(');
    let Some(abroad) = start.strip_prefix('+').or_else(|| start.strip_prefix("00")) else { return number };
    let (code, rest) = abroad.split_at(abroad.bytes().take_while(u8::is_ascii_digit).count());
    let has_trunk = match code.len() {
        2 => is_among(code, SHORT_CODES),
        3 => {
            let is_code = !code.starts_with(['0', '1', '7']) && !code.starts_with("39");
            is_code && !is_among(&code[..2], SHORT_CODES) && !is_among(code, WITH_ZERO)
        }
        _ => false,
    };
    let national = rest.trim_start_matches([' ', '-', '.', ')']);
    match national.strip_prefix("(0)").or_else(|| national.strip_prefix('0')) {
        Some(national) if has_trunk => format!("+{code} {}", national.trim_start()),
        None if has_trunk && national.starts_with("(0") => format!("+{code} ({}", &national[2..]),
        _ => number,
    }
}

/// The ASCII digit for one that a keyboard for Arabic, Persian, Hindi, Bengali, Thai, Lao, Burmese, Khmer or
/// Japanese types.
#[must_use]
pub fn ascii_digit(c: char) -> Option<char> {
    let zeros = ['٠', '۰', '०', '০', '๐', '໐', '၀', '០', '０'];
    zeros.into_iter().find_map(|zero| char::from_digit(u32::from(c).checked_sub(zero.into())?, 10))
}

impl<const N: usize> fmt::Debug for Text<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

impl<const N: usize> fmt::Display for Text<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A file is no text in UTF-8, and none in UTF-16 with a byte order mark.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: a letter cannot be read; save the file as UTF-8")]
pub struct EncodingError {
    /// The first line with such a letter, from 1.
    pub line: usize,
}

impl From<EncodingError> for io::Error {
    fn from(error: EncodingError) -> Self {
        Self::new(io::ErrorKind::InvalidData, error)
    }
}

/// Decodes a text file: UTF-8, or UTF-16 with a byte order mark. The mark is removed.
///
/// # Errors
/// When some bytes are no character, or are the null character, as in UTF-16 without its mark.
pub fn plain_text(bytes: &[u8]) -> Result<Cow<'_, str>, EncodingError> {
    #[cfg(not(target_family = "wasm"))]
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    // A browser reads only what its node has written, and the library's tables would add 125 kB to its download.
    #[cfg(target_family = "wasm")]
    let (text, is_malformed) = (String::from_utf8_lossy(bytes), str::from_utf8(bytes).is_err());
    match text.find(if is_malformed { char::REPLACEMENT_CHARACTER } else { '\0' }) {
        Some(at) => Err(EncodingError { line: text[..at].matches('\n').count() + 1 }),
        None => Ok(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_read_in_the_forms_that_programs_write() {
        let text = "lat,lon: Köln";
        let mark = |bytes: &[u8]| [b"\xef\xbb\xbf", bytes].concat();
        let wide = |text: &str, write: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(write).collect();
        let marked = format!("\u{feff}{text}");
        let forms: [Vec<u8>; 4] = [
            text.into(),
            mark(text.as_bytes()),
            wide(&marked, u16::to_le_bytes),
            wide(&marked, u16::to_be_bytes),
        ];
        for bytes in &forms {
            assert_eq!(plain_text(bytes).as_deref(), Ok(text));
        }
        assert_eq!(plain_text(b"town\nK\xf6ln"), Err(EncodingError { line: 2 }));
        assert_eq!(plain_text(&wide("lat,lon", u16::to_le_bytes)), Err(EncodingError { line: 1 }));
        for same in ["", "K\u{fffd}ln"] {
            assert_eq!(plain_text(same.as_bytes()).as_deref(), Ok(same));
        }
    }

    #[test]
    fn typed_text_counts_the_characters_that_are_seen() {
        let name = Text::<22>::typed("\u{feff} Анастасия\u{a0}Алексан\u{ad}дрова\u{200e}\r\n").unwrap();
        assert_eq!(name.as_str(), "Анастасия Александрова");
        assert_eq!(Text::<21>::typed(name.as_str()), Err(TextError::TooManyCharacters { got: 22, max: 21 }));
        assert_eq!(
            Text::<9>::typed("علی\u{200c}رضا").unwrap().as_str().chars().count(),
            7,
            "the joiner stays"
        );
        for pasted in ["\u{202a}+1 202\u{2011}555\u{202c}", "＋۱\u{a0}۲۰۲-۵۵۵"] {
            assert_eq!(Text::<24>::phone(pasted).unwrap().as_str(), "+1 202-555");
        }
    }

    #[test]
    fn a_number_loses_only_the_zero_that_is_not_dialled_from_abroad() {
        let phone = |typed| Text::<24>::phone(typed).unwrap().to_string();
        assert_eq!(phone("+44 (0)7700 900123"), "+44 7700 900123");
        assert_eq!(phone("0049 (030) 23125"), "+49 (30) 23125");
        assert_eq!(phone("+234 0803 555 0100"), "+234 803 555 0100");
        for same in ["+39 06 5550 100", "+38 (067) 555 0100", "+225 07 0555 0100", "(020) 7946 0000"] {
            assert_eq!(phone(same), same);
        }
    }

    #[test]
    fn a_text_is_cut_between_characters_and_shows_it() {
        let plate = Text::<16>::typed("品川 300 あ 12-34").unwrap();
        assert_eq!(plate.end(16).as_str(), "…300 あ 12-34");
        assert_eq!(plate.beginning(16).as_str(), "品川 300 …");
        assert_eq!((plate.end(20), plate.beginning(20)), (plate.clone(), plate));
    }

    #[test]
    fn limits() {
        assert!(Text::<4>::new("abcd").is_ok());
        assert_eq!(Text::<4>::new("abcde"), Err(TextError::TooLong { got: 5, max: 4 }));
        assert_eq!(Text::<9>::new("a\u{202e}b"), Err(TextError::Forbidden('\u{202e}')));
        assert_eq!(Text::<9>::new("a\nb"), Err(TextError::Forbidden('\n')));
    }
}
