//! QR codes.

use qrcodegen::{QrCode, QrCodeEcc};

/// The code of a text as rows of `1` for dark and `0` for light, without a margin; none if it is too long.
#[must_use]
pub fn qr_rows(text: &str) -> Option<Vec<String>> {
    let code = QrCode::encode_text(text, QrCodeEcc::Medium).ok()?;
    let row = |y| (0..code.size()).map(|x| if code.get_module(x, y) { '1' } else { '0' }).collect();
    Some((0..code.size()).map(row).collect())
}
