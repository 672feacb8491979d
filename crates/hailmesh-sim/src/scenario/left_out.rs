//! Rows that are left out, so that one bad row does not fail the whole file.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Rows of a file that were left out for one reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftOut {
    /// `far_from_roads`, `cut_off` for junctions without a way there and back, `fields` for rows of the wrong
    /// length, `other_time` for trips outside the time of the run, `cancelled`, `repeated`, `refund`,
    /// or the column whose value is wrong.
    pub reason: String,
    /// The number of rows left out.
    pub rows: u64,
    /// What is wrong with the first row left out: file, line, value.
    pub example: String,
}

impl LeftOut {
    /// The rows and their reason, in an owner's words.
    pub fn in_words(&self) -> String {
        let why = match self.reason.as_str() {
            "far_from_roads" => "with a place beyond the map".to_owned(),
            "cut_off" => "with a junction that no road leads to and from".to_owned(),
            "fields" => "with too few or too many cells".to_owned(),
            "other_time" => "of other days".to_owned(),
            "cancelled" => "with a cancelled order".to_owned(),
            "repeated" => "with a repeated trip".to_owned(),
            "refund" => "with a refund".to_owned(),
            column => format!("with an unusable \"{column}\""),
        };
        format!("{} {why}", crate::quoted::counted(self.rows, "row"))
    }
}

impl fmt::Display for LeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.rows {
            1 => write!(f, "1 row left out: {}", self.example),
            rows => write!(f, "{rows} rows left out, the first: {}", self.example),
        }
    }
}
