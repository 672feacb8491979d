//! Typical speeds of streets, in the form that OSRM reads: `FROM,TO,KM/H` on each line, where the first two
//! are the ids of neighbouring points of a road in OpenStreetMap.

use hailmesh_types::{EncodingError, FileLimit, plain_text};

/// The largest file of speeds: about two million lines.
pub const SPEEDS_LIMIT: FileLimit = FileLimit::mib(64);
/// The highest speed, km/h.
const KMH_MAX: f32 = 250.0;
/// Maximum number of lines before the first speed: `sep=;` and the names of the columns.
const HEADER_LINES: usize = 2;

/// Why a file of speeds cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SpeedsError {
    /// A line, counted from 1, has another form.
    #[error(
        "line {0}: expected FROM,TO,KM/H: the ids of two neighbouring points of a road in OpenStreetMap, and \
         a speed from 0 to {KMH_MAX}"
    )]
    Line(usize),
    /// There is nothing but a header.
    #[error("it has no speeds: expected lines of FROM,TO,KM/H")]
    Empty,
    /// It has another encoding.
    #[error(transparent)]
    Encoding(#[from] EncodingError),
}

/// Typical speeds from one point of a road to the next, km/h. A speed of 0 closes the road.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Speeds(Vec<([i64; 2], f32)>);

impl Speeds {
    /// Reads a file. Further columns are ignored, and of two lines for one piece of road the later counts.
    ///
    /// # Errors
    /// The first line that is wrong.
    pub fn parse(bytes: &[u8]) -> Result<Self, SpeedsError> {
        let mut speeds = Vec::new();
        for (at, line) in plain_text(bytes)?.replace("\r\n", "\n").split(['\n', '\r']).enumerate() {
            let is_header = || at < HEADER_LINES && speeds.is_empty() && !line.contains(char::is_numeric);
            if line.contains(char::is_alphanumeric) && !is_header() {
                speeds.push(row(line).ok_or(SpeedsError::Line(at + 1))?);
            }
        }
        speeds.reverse();
        speeds.sort_by_key(|(piece, _)| *piece);
        speeds.dedup_by_key(|(piece, _)| *piece);
        if speeds.is_empty() { Err(SpeedsError::Empty) } else { Ok(Self(speeds)) }
    }

    pub(crate) const fn len(&self) -> usize {
        self.0.len()
    }

    /// The index and the value of the speed from one point to the next.
    pub(crate) fn find(&self, from: i64, to: i64) -> Option<(usize, f64)> {
        let at = self.0.binary_search_by_key(&[from, to], |(piece, _)| *piece).ok()?;
        Some((at, f64::from(self.0[at].1)))
    }
}

fn row(line: &str) -> Option<([i64; 2], f32)> {
    let separator = [';', '\t'].into_iter().find(|mark| line.contains(*mark)).unwrap_or(',');
    let mut fields = line.split(separator).map(|field| field.trim().trim_matches('"'));
    let mut id = || fields.next().map(|id| id.strip_suffix(".0").unwrap_or(id))?.parse().ok();
    let piece = [id()?, id()?];
    let kmh: f32 = fields.next()?.replace(',', ".").parse().ok()?;
    (0.0..=KMH_MAX).contains(&kmh).then_some((piece, kmh))
}
