//! The photograph of a member: upright, square, small enough for one frame, and without metadata (P27.4).

use std::fmt;
use std::io::Cursor;

use hailmesh_types::{FileLimit, Message};
use hailmesh_wire::limits::PHOTO_BYTES_MAX;
use jpeg_encoder::{ColorType, Encoder, SamplingFactor};
use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;

use crate::error::{OfficeError, Result};

/// The largest file of a photograph.
pub const PHOTO_FILE_LIMIT: FileLimit = FileLimit::mib(8);
/// Maximum number of pixels of a photograph: those of a phone's camera at its best.
const PIXELS_MAX: usize = 52_000_000;
/// The sides in pixels and the qualities that are tried, until the file is small enough.
const SIDES_PX: [usize; 4] = [224, 176, 128, 80];
const JPEG_QUALITIES: [u8; 4] = [85, 75, 60, 45];

/// A photograph as riders get it. `Debug` shows its size.
#[derive(Clone)]
pub struct Photo(Vec<u8>);

/// Three bytes a pixel, row by row.
struct Picture {
    width: usize,
    height: usize,
    rgb: Vec<u8>,
}

impl Photo {
    /// Makes one of a JPEG file. This keeps a processor busy, so a server calls it on a thread of its own.
    ///
    /// # Errors
    /// When it is no JPEG, is damaged, or has more than 52 megapixels.
    pub fn from_jpeg(file: &[u8]) -> Result<Self> {
        let (picture, orientation) = (Picture::read(file)?, orientation(file));
        for side in SIDES_PX {
            let square = picture.square(side, orientation);
            for quality in JPEG_QUALITIES {
                let jpeg = square.encode(quality)?;
                if jpeg.len() <= PHOTO_BYTES_MAX {
                    return Ok(Self(jpeg));
                }
            }
        }
        Err(refused("it has too much detail: take another one"))
    }

    /// The JPEG file.
    #[must_use]
    pub fn into_jpeg(self) -> Vec<u8> {
        self.0
    }
}

impl fmt::Debug for Photo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<photo of {} bytes>", self.0.len())
    }
}

impl Picture {
    fn read(file: &[u8]) -> Result<Self> {
        Self::decode(file)
            .or_else(|error| without_trailer(file).and_then(|it| Self::decode(&it).ok()).ok_or(error))
    }

    fn decode(file: &[u8]) -> Result<Self> {
        if !file.starts_with(&[0xff, 0xd8]) {
            return Err(refused("expected a JPEG file; save a PNG, HEIC or WebP picture as JPEG first"));
        }
        let damaged =
            |error| refused(format!("this JPEG file cannot be read ({})", format!("{error}").trim()));
        let options = DecoderOptions::default()
            .set_strict_mode(false)
            .set_max_width(u16::MAX.into())
            .set_max_height(u16::MAX.into())
            .jpeg_set_out_colorspace(ColorSpace::RGB);
        let mut decoder = JpegDecoder::new_with_options(ZCursor::new(file), options);
        decoder.decode_headers().map_err(damaged)?;
        let (width, height) = decoder.dimensions().unwrap_or_default();
        if !(1..=PIXELS_MAX).contains(&(width * height)) {
            return Err(refused(format!("{width} × {height} pixels: expected at most 52 megapixels")));
        }
        // Some cameras pad their headers, which is harmless; a picture that is cut off is not.
        decoder.set_options(options.set_strict_mode(true));
        let rgb = decoder.decode().map_err(damaged)?;
        if rgb.len() != width * height * 3 {
            return Err(refused("expected a JPEG file in colour or grey"));
        }
        Ok(Self { width, height, rgb })
    }

    /// The square in the middle, turned upright and shrunk to at most this side.
    fn square(&self, side: usize, orientation: u32) -> Self {
        let whole = self.width.min(self.height);
        let (side, left, top) = (side.min(whole), (self.width - whole) / 2, (self.height - whole) / 2);
        let (last, span) = (side - 1, |at: usize| at * whole / side..(at + 1) * whole / side);
        let mut rgb = Vec::with_capacity(side * side * 3);
        for (y, x) in (0..side).flat_map(|y| (0..side).map(move |x| (y, x))) {
            let (x, y) = match orientation {
                2 => (last - x, y),
                3 => (last - x, last - y),
                4 => (x, last - y),
                5 => (y, x),
                6 => (y, last - x),
                7 => (last - y, last - x),
                8 => (last - y, x),
                _ => (x, y),
            };
            let (columns, mut sums) = (span(x), [0; 3]);
            for row in span(y) {
                let start = ((top + row) * self.width + left + columns.start) * 3;
                for pixel in self.rgb[start..start + columns.len() * 3].as_chunks::<3>().0 {
                    sums = [0, 1, 2].map(|channel| sums[channel] + usize::from(pixel[channel]));
                }
            }
            rgb.extend(
                sums.map(|sum| u8::try_from(sum / (columns.len() * span(y).len())).unwrap_or(u8::MAX)),
            );
        }
        Self { width: side, height: side, rgb }
    }

    fn encode(&self, quality: u8) -> Result<Vec<u8>> {
        let [width, height] = [self.width, self.height].map(|side| u16::try_from(side).unwrap_or(u16::MAX));
        let mut jpeg = Vec::new();
        let mut encoder = Encoder::new(&mut jpeg, quality);
        encoder.set_sampling_factor(SamplingFactor::R_4_2_0);
        encoder.encode(&self.rgb, width, height, ColorType::Rgb).map_err(refused)?;
        Ok(jpeg)
    }
}

/// Some cameras write no end marker, or data of their own in its place. This is the file up to the first marker
/// that is no part of a picture, with an end marker.
fn without_trailer(file: &[u8]) -> Option<Vec<u8>> {
    let mut at = 2;
    while file.get(at..at + 2)? != [0xff, 0xda] {
        at += match *file.get(at..at + 4)? {
            // Only its end marker tells a whole progressive picture from one that is cut off.
            [0xff, 0xc2, ..] => return None,
            [0xff, 0xc0..=0xfe, high, low] => 2 + usize::from(u16::from_be_bytes([high, low])),
            _ => 1,
        };
    }
    let is_foreign =
        |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0 | 0xc4 | 0xd0..=0xd7 | 0xda | 0xdd);
    let end = file[at..].windows(2).position(is_foreign).map_or(file.len(), |length| at + length);
    Some([&file[..end], &[0xff, 0xd9]].concat())
}

/// How the camera was held, as EXIF numbers it; 1 is upright.
fn orientation(file: &[u8]) -> u32 {
    let read = exif::Reader::new().continue_on_error(true).read_from_container(&mut Cursor::new(file));
    // A maker's own field may be broken.
    let read = read.or_else(|error| error.distill_partial_result(|_| ())).ok();
    read.and_then(|it| it.get_field(exif::Tag::Orientation, exif::In::PRIMARY)?.value.get_uint(0))
        .unwrap_or(1)
}

fn refused(why: impl fmt::Display) -> OfficeError {
    OfficeError::Invalid(Message::plain(format!("photo: {why}")))
}
