//! What becomes of the file of a photograph.

use hailmesh_office::Photo;
use hailmesh_wire::limits::PHOTO_BYTES_MAX;
use jpeg_encoder::{ColorType, Encoder};
use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::bytestream::ZCursor;

use crate::common::jpeg;

/// The side and the pixels of the photograph that riders get.
fn shown(file: &[u8]) -> (usize, Vec<u8>) {
    let photo = Photo::from_jpeg(file).unwrap().into_jpeg();
    let mut decoder = JpegDecoder::new(ZCursor::new(&photo));
    let (rgb, (width, height)) = (decoder.decode().unwrap(), decoder.dimensions().unwrap());
    assert!(photo.len() <= PHOTO_BYTES_MAX && width == height && decoder.exif().is_none());
    (width, rgb)
}

#[test]
fn a_photograph_is_cropped_and_turned_upright() {
    // The square in the middle has red at its top left and green at its top right.
    let pixel = |x, y| match (x, y) {
        (16..32, 0..16) => [255, 0, 0],
        (32..48, 0..16) => [0, 255, 0],
        _ => [0, 0, 0],
    };
    let turned = ["RG..", "GR..", "..GR", "..RG", "R.G.", ".R.G", ".G.R", "G.R."];
    for (orientation, expected) in (1..).zip(turned) {
        let exif = [b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0", &[orientation][..], &[0; 6]].concat();
        let (side, rgb) = shown(&jpeg(64, 32, &exif, pixel));
        let colour = |(x, y): (usize, usize)| match rgb[(y * side + x) * 3..] {
            [200..=255, ..] => 'R',
            [_, 200..=255, ..] => 'G',
            _ => '.',
        };
        let corners = String::from_iter([(2, 2), (29, 2), (2, 29), (29, 29)].map(colour));
        assert_eq!(corners, expected, "orientation {orientation}");
    }
}

#[test]
fn a_large_a_noisy_a_grey_and_a_padded_photograph_fit() {
    assert_eq!(shown(&jpeg(300, 400, &[], |x, y| [(x / 2) as u8, (y / 2) as u8, 90])).0, 224);
    let noise =
        |x: u16, y: u16| [(u32::from(x * 224 + y).pow(2).wrapping_mul(2_654_435_761) >> 31) as u8 * 255; 3];
    assert!(shown(&jpeg(224, 224, &[], noise)).0 < 224);
    let mut grey = Vec::new();
    Encoder::new(&mut grey, 90).encode(&[120; 256], 16, 16, ColorType::Luma).unwrap();
    assert!(shown(&grey).1.iter().all(|value| value.abs_diff(120) < 4));
    let tables = grey.windows(2).position(|marker| marker == [0xff, 0xdb]).unwrap();
    assert_eq!(shown(&[&grey[..tables], &[0; 8], &grey[tables..]].concat()).0, 16);
}

#[test]
fn a_whole_picture_needs_no_end_marker() {
    let good = jpeg(64, 64, &[], |x, y| [(x * y) as u8; 3]);
    let picture = good.strip_suffix(&[0xff, 0xd9]).unwrap();
    for trailer in [&b""[..], b"\x17SEFT", b"\xff\xcd\x01", b"maker\xff\x04\xff\xda\xff\xd9 data"] {
        assert_eq!(shown(&[picture, trailer].concat()), shown(&good), "{trailer:?}");
        assert!(Photo::from_jpeg(&[&picture[..picture.len() * 2 / 3], trailer].concat()).is_err());
    }
}

#[test]
fn other_files_are_refused_with_the_reason() {
    let good = jpeg(64, 64, &[], |x, y| [(x * y) as u8; 3]);
    let mut huge = good.clone();
    let size = huge.windows(2).position(|marker| marker == [0xff, 0xc0]).unwrap() + 5;
    huge[size..size + 4].fill(0x7f);
    let cut = &good[..good.len() * 2 / 3];
    for (file, why) in
        [(&b"\x89PNG\r\n"[..], "expected a JPEG"), (&huge, "megapixels"), (cut, "cannot be read")]
    {
        let error = Photo::from_jpeg(file).unwrap_err().to_string();
        assert!(error.contains(why), "{error}");
    }
}
