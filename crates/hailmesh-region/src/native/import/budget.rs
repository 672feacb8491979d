//! A bound for the memory and time that an extract may cost.
//!
//! A few bytes can describe a lake as large as a continent, or use one long name a million times. So all
//! work that can grow faster than the file is counted, in steps of about a byte of memory or a few
//! nanoseconds.

use std::io;

/// Steps that any extract may take, and more for each of its bytes.
const BASE_STEPS: u64 = 400_000_000;
const STEPS_PER_BYTE: u64 = 400;

/// What things cost, in steps: a tile of the map, a line or outline in a tile, a place without its
/// texts, a point that is kept or clipped, and a distance.
pub(crate) const TILE_STEPS: usize = 4_000;
pub(crate) const SHAPE_STEPS: usize = 200;
pub(crate) const PLACE_STEPS: usize = 1_000;
pub(crate) const POINT_STEPS: usize = 16;
pub(crate) const DISTANCE_STEPS: usize = 8;

/// The steps that are left.
#[derive(Debug)]
pub(crate) struct Budget(u64);

impl Budget {
    /// For an extract of so many bytes.
    pub(crate) const fn of(bytes: u64) -> Self {
        Self(BASE_STEPS + STEPS_PER_BYTE * bytes)
    }

    pub(crate) fn spend(&mut self, steps: usize) -> io::Result<()> {
        self.0 = self.0.checked_sub(steps as u64).ok_or_else(|| {
            let what = format!(
                "its map needs more work than the limit of {} million steps and {STEPS_PER_BYTE} for each byte \
                 of the file: take an extract of a town or a small country",
                BASE_STEPS / 1_000_000
            );
            io::Error::new(io::ErrorKind::FileTooLarge, what)
        })?;
        Ok(())
    }
}
