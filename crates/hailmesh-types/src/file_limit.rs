//! How large a file may be, and the refusal of a larger one.

use std::fmt;
use std::io::{self, Read};

/// The greatest size of one kind of file. Its [`Display`](fmt::Display) is the size: `64 KiB`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileLimit {
    bytes: u64,
}

impl FileLimit {
    /// A limit in units of 1,024 bytes.
    #[must_use]
    pub const fn kib(kib: u64) -> Self {
        Self { bytes: kib << 10 }
    }

    /// A limit in units of 1,024 KiB.
    #[must_use]
    pub const fn mib(mib: u64) -> Self {
        Self { bytes: mib << 20 }
    }

    /// The limit in bytes.
    #[must_use]
    pub const fn bytes(self) -> u64 {
        self.bytes
    }

    /// Reads all of `source`. It stops one byte past the limit, so an endless source costs
    /// no more than the largest file that is allowed.
    ///
    /// # Errors
    /// Those of `source`, and that of [`FileLimit::check`].
    pub fn read(self, source: impl Read) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        source.take(self.bytes + 1).read_to_end(&mut bytes)?;
        self.check(bytes.len() as u64).map(|()| bytes)
    }

    /// Checks a size that is known before the file is read.
    ///
    /// # Errors
    /// [`io::ErrorKind::FileTooLarge`], with a sentence that names the limit.
    pub fn check(self, bytes: u64) -> io::Result<()> {
        if bytes <= self.bytes {
            return Ok(());
        }
        Err(io::Error::new(
            io::ErrorKind::FileTooLarge,
            format!("the file is larger than the limit of {self}"),
        ))
    }
}

impl fmt::Display for FileLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.bytes {
            bytes if bytes.is_multiple_of(1 << 30) => write!(f, "{} GiB", bytes >> 30),
            bytes if bytes.is_multiple_of(1 << 20) => write!(f, "{} MiB", bytes >> 20),
            bytes => write!(f, "{} KiB", bytes >> 10),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_up_to_its_limit_and_an_endless_one_is_refused() {
        let limit = FileLimit::kib(2);
        assert_eq!(limit.read(&[7; 2_048][..]).unwrap().len(), 2_048);
        let error = limit.read(io::repeat(0)).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::FileTooLarge);
        assert_eq!(error.to_string(), "the file is larger than the limit of 2 KiB");
    }
}
