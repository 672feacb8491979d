//! Takes from `any_ascii` the rows that `src/words.rs` needs. All its tables would cost a phone 250 kB.

use std::path::Path;

#[expect(clippy::disallowed_methods, reason = "a build script writes a file")]
fn main() -> Result<(), Box<dyn std::error::Error>> {
    // Other scripts keep their letters, because transliteration would make different names equal.
    let is_latin_greek_or_cyrillic = |c: char| matches!(c, '\0'..='\u{52f}' | '\u{1e00}'..='\u{1fff}');
    let rows: Vec<(char, String)> = ('\0'..=char::MAX)
        .filter(|c| is_latin_greek_or_cyrillic(*c) || c.is_numeric())
        .map(|c| (c, any_ascii::any_ascii_char(c).chars().filter(char::is_ascii_alphanumeric).collect()))
        .collect();
    println!("cargo::rerun-if-changed=build.rs");
    Ok(std::fs::write(
        Path::new(&std::env::var("OUT_DIR")?).join("transliterations.rs"),
        format!("&{rows:?}"),
    )?)
}
