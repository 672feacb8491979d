//! Reads OSM XML, as described at <https://wiki.openstreetmap.org/wiki/OSM_XML>.

use std::io::{self, BufRead, Take};

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

use crate::{EachWithPlaces, Element, Found, LIST_MAX, PbfError};

/// Maximum size in bytes of one tag, comment or text of the XML, and of all texts of one element.
const TEXT_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// The deepest nesting that is read. An extract has four levels.
const DEPTH_MAX: u64 = 16;
/// The most characters that are kept of a server's remark.
const REMARK_CHARS_MAX: usize = 300;

const MALFORMED: PbfError = PbfError::Damaged("its XML is malformed");

/// The place, way or relation that is being read.
#[derive(Default)]
struct OpenElement {
    id: i64,
    /// Of a place, in 1e-7 degree.
    position: Option<(i64, i64)>,
    /// An editor keeps in its file what its user has deleted.
    is_deleted: bool,
    refs: Vec<i64>,
    tags: Vec<(String, String)>,
    ways: Vec<(i64, String)>,
    places: Vec<(i64, String)>,
    text_bytes: u64,
}

/// The attributes of a tag of the XML.
struct Attributes(Vec<(String, String)>);

impl Attributes {
    fn of(start: &BytesStart<'_>) -> Found<Self> {
        let mut attributes = start.attributes();
        let pairs = attributes.with_checks(false).map(|attribute| {
            let attribute = attribute.ok()?;
            let value = quick_xml::escape::unescape(&attribute.value).ok()?.into_owned();
            Some((attribute.key.as_ref().to_owned(), value))
        });
        pairs.collect::<Option<_>>().map(Self).ok_or(MALFORMED)
    }

    fn text(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value)
    }

    fn id(&self, name: &str) -> Found<i64> {
        self.text(name).trim().parse().map_err(|_| PbfError::Damaged("an id is no number"))
    }

    #[expect(clippy::cast_possible_truncation, reason = "at most 180 degrees")]
    fn position(&self) -> Option<(i64, i64)> {
        let e7 = |name: &str| {
            let degrees =
                self.text(name).trim().parse::<f64>().ok().filter(|degrees| degrees.abs() <= 180.0)?;
            Some((degrees * 1e7).round() as i64)
        };
        e7("lat").zip(e7("lon"))
    }
}

impl OpenElement {
    /// Takes a tag of the XML that begins this element, or lies within it.
    fn take(&mut self, start: &BytesStart<'_>, each: EachWithPlaces<'_>) -> Found<()> {
        let attributes = Attributes::of(start)?;
        let text = |name: &str| attributes.text(name).to_owned();
        match (start.name().as_ref(), attributes.text("type")) {
            ("node" | "way" | "relation", _) => {
                let is_deleted =
                    attributes.text("action") == "delete" || attributes.text("visible") == "false";
                *self = Self {
                    id: attributes.id("id")?,
                    position: attributes.position(),
                    is_deleted,
                    ..Self::default()
                };
            }
            ("tag", _) => self.tags.push((text("k"), text("v"))),
            // The geometry of a relation's member has no ids.
            ("nd", _) if !attributes.text("ref").is_empty() => {
                let id = attributes.id("ref")?;
                self.refs.push(id);
                if let Some((lat, lon)) = attributes.position() {
                    each(Element::Place { id, lat, lon, tags: &[] }, &[])?;
                }
            }
            ("member", "way") => self.ways.push((attributes.id("ref")?, text("role"))),
            ("member", "node") => self.places.push((attributes.id("ref")?, text("role"))),
            _ => return Ok(()),
        }
        self.text_bytes += start.len() as u64;
        if self.refs.len() > LIST_MAX || self.text_bytes > TEXT_BYTES_MAX {
            return Err(io::Error::new(
                io::ErrorKind::FileTooLarge,
                "an element is larger than the limit of 16 MiB",
            )
            .into());
        }
        Ok(())
    }

    /// Gives the element to `each`, if the tag with this name ends it.
    fn close(&self, name: &str, each: EachWithPlaces<'_>) -> io::Result<()> {
        fn borrowed(members: &[(i64, String)]) -> Vec<(i64, &str)> {
            members.iter().map(|(id, role)| (*id, role.as_str())).collect()
        }
        if self.is_deleted || !["node", "way", "relation"].contains(&name) {
            return Ok(());
        }
        let tags: Vec<(&str, &str)> =
            self.tags.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let id = self.id;
        let tags = tags.as_slice();
        match (name, self.position) {
            ("node", Some((lat, lon))) => each(Element::Place { id, lat, lon, tags }, &[]),
            ("way", _) => each(Element::Way { id, refs: &self.refs, tags }, &[]),
            ("relation", _) => {
                each(Element::Relation { ways: &borrowed(&self.ways), tags }, &borrowed(&self.places))
            }
            _ => Ok(()),
        }
    }
}

/// Reads one document, or several that were joined.
pub(crate) fn read(mut source: impl BufRead, each: EachWithPlaces<'_>) -> Found<()> {
    read_document(&mut source, each)?;
    loop {
        match read_document(&mut source, each) {
            Err(PbfError::NotPbf) if source.fill_buf()?.is_empty() => return Ok(()),
            Err(PbfError::NotPbf) => return Err(PbfError::Damaged("a part after the first is no extract")),
            read => read?,
        }
    }
}

fn next_event<'b>(reader: &mut Reader<Take<impl BufRead>>, buffer: &'b mut Vec<u8>) -> Found<Event<'b>> {
    buffer.clear();
    reader.get_mut().set_limit(TEXT_BYTES_MAX);
    reader.read_event_into(buffer).map_err(|error| match error {
        quick_xml::Error::Io(error) => io::Error::new(error.kind(), error.to_string()).into(),
        _ => MALFORMED,
    })
}

fn read_document(source: impl BufRead, each: EachWithPlaces<'_>) -> Found<()> {
    let mut reader = Reader::from_reader(source.take(TEXT_BYTES_MAX));
    let mut buffer = Vec::new();
    let mut element = OpenElement::default();
    let mut depth = 0;
    let mut is_remark = false;
    loop {
        let event = match next_event(&mut reader, &mut buffer) {
            Err(PbfError::Damaged(_)) if depth == 0 => return Err(PbfError::NotPbf),
            event => event?,
        };
        match event {
            Event::Start(root) if depth == 0 && root.name().as_ref() == "osm" => depth = 1,
            Event::Empty(root) if depth == 0 && root.name().as_ref() == "osm" => return Ok(()),
            Event::Start(_) | Event::Empty(_) | Event::Eof if depth == 0 => return Err(PbfError::NotPbf),
            Event::Start(_) if depth >= DEPTH_MAX => {
                return Err(PbfError::Damaged("its XML is nested too deeply"));
            }
            Event::Start(start) => {
                depth += 1;
                is_remark = start.name().as_ref() == "remark";
                element.take(&start, each)?;
            }
            Event::Empty(start) => {
                element.take(&start, each)?;
                element.close(start.name().as_ref(), each)?;
            }
            // Overpass reports a timeout within valid XML.
            Event::Text(text) if is_remark && text.contains("error") => {
                return Err(PbfError::Incomplete(text.trim().chars().take(REMARK_CHARS_MAX).collect()));
            }
            Event::End(_) if depth <= 1 => return Ok(()),
            Event::End(end) => {
                depth -= 1;
                is_remark = false;
                element.close(end.name().as_ref(), each)?;
            }
            Event::Eof => return Err(PbfError::Damaged("its XML is cut off")),
            _ => {}
        }
    }
}
