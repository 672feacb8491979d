//! Recognises a file of the wrong format by its first bytes.

/// Beginnings and their names. Text is compared in small letters, after blanks.
const FILE_SIGNATURES: [(&[u8], Form); 14] = [
    (b"\x1f\x8b", Form::Packed("gzip")),
    (b"BZh", Form::Packed("bzip2")),
    (b"\xfd7zXZ", Form::Packed("xz")),
    (b"\x28\xb5\x2f\xfd", Form::Packed("zstd")),
    (b"PK\x03\x04", Form::Zip),
    (b"PAR1", Form::Parquet),
    (b"<!doctype html", Form::Page),
    (b"<html", Form::Page),
    (b"<?xml", Form::Xml),
    (b"<osm", Form::Xml),
    (b"\xff\xe0", Form::O5m),
    (b"{", Form::Json),
    (b"[", Form::Json),
    (b"%pdf", Form::Pdf),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Form {
    Packed(&'static str),
    Zip,
    Parquet,
    Page,
    Xml,
    O5m,
    Json,
    Pdf,
}

fn form(start: &[u8]) -> Option<Form> {
    let text = start.strip_prefix(b"\xef\xbb\xbf").unwrap_or(start).trim_ascii_start();
    let begins = |with: &[u8]| {
        start.starts_with(with)
            || text.get(..with.len()).is_some_and(|start| start.eq_ignore_ascii_case(with))
    };
    FILE_SIGNATURES.iter().find(|(with, _)| begins(with)).map(|&(_, form)| form)
}

/// What is wrong with the beginning of a table, and what to do.
pub(crate) fn not_csv(start: &[u8]) -> Option<String> {
    let (what, how) = match form(start)? {
        Form::Packed(packer) => (format!("packed with {packer}"), "unpack it first"),
        Form::Zip => (
            "a ZIP archive or a workbook".to_owned(),
            "unpack it first, or save the sheet of the workbook as CSV",
        ),
        Form::Parquet => (
            "a Parquet file".to_owned(),
            "`duckdb -c \"COPY (FROM 'FILE.parquet') TO 'FILE.csv'\"` makes a CSV file of it",
        ),
        Form::Page => ("a web page".to_owned(), "download the file itself"),
        Form::Xml => ("XML".to_owned(), "save it as CSV"),
        Form::Json => ("JSON".to_owned(), "save it as CSV"),
        Form::Pdf => ("a PDF file".to_owned(), "save it as CSV"),
        Form::O5m => return None,
    };
    Some(format!("this is {what}; a CSV file is needed: {how}"))
}

/// The error text for a map file whose first bytes show another format than PBF or XML.
pub(crate) fn not_pbf(start: &[u8]) -> Option<String> {
    const CONVERT_HINT: &str = "`osmium cat FILE -o CITY.osm.pbf` makes one of it";
    const DOWNLOAD_HINT: &str = "download.geofabrik.de and extract.bbbike.org have extracts in this form";
    let (what, how) = match form(start)? {
        Form::Xml => return None,
        Form::O5m => ("an .o5m file".to_owned(), CONVERT_HINT),
        // As a rule packed XML, which osmium reads by its name.
        Form::Packed(packer @ ("gzip" | "bzip2")) => (format!("packed with {packer}"), CONVERT_HINT),
        Form::Packed(packer) => (format!("packed with {packer}"), "unpack it first"),
        Form::Zip => ("a ZIP archive".to_owned(), "unpack it first"),
        Form::Page => ("a web page".to_owned(), DOWNLOAD_HINT),
        Form::Json => ("JSON".to_owned(), DOWNLOAD_HINT),
        Form::Parquet => ("a Parquet file".to_owned(), DOWNLOAD_HINT),
        Form::Pdf => ("a PDF file".to_owned(), DOWNLOAD_HINT),
    };
    Some(format!("this is {what}; a .osm.pbf file is needed: {how}"))
}
