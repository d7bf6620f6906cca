//! The parts of an `.xlsx` file as XML, for what calamine does not report. See ECMA-376, part 2.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::{self, BufReader, Cursor, Read as _, Write as _};

use quick_xml::XmlVersion;
use quick_xml::events::{BytesStart, Event};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

use super::WorkbookError;

/// The bytes of a sheet's XML in which its `dimension` is searched.
const HEAD_BYTES: u64 = 64 << 10;

pub(super) struct Package<'a> {
    zip: ZipArchive<Cursor<&'a [u8]>>,
    /// The index of each part, by its [`normalised`] path.
    parts: BTreeMap<String, usize>,
    /// The path of each sheet's part, by the sheet's name.
    sheets: BTreeMap<String, String>,
    /// `fullCalcOnLoad`: the writer has left the formulas to the program that opens the file.
    pub(super) needs_calculation: bool,
}

pub(super) struct Relationship {
    /// The last segment of its type, such as `table`.
    pub(super) kind: String,
    pub(super) target: String,
}

impl<'a> Package<'a> {
    pub(super) fn open(bytes: &'a [u8]) -> Result<Self, WorkbookError> {
        let mut zip = ZipArchive::new(Cursor::new(bytes)).map_err(WorkbookError::unreadable)?;
        let mut parts = BTreeMap::new();
        for index in 0..zip.len() {
            let part = zip.by_index_raw(index).map_err(WorkbookError::unreadable)?;
            parts.insert(normalised(&String::from_utf8_lossy(part.name_raw())), index);
        }
        let mut package = Self {
            zip,
            parts,
            sheets: BTreeMap::new(),
            needs_calculation: false,
        };
        let roots = package.relationships("")?;
        let root = roots.values().find(|root| root.kind == "officeDocument");
        let workbook = resolve("", root.map_or("xl/workbook.xml", |root| &root.target));
        let relationships = package.relationships(&workbook)?;
        let mut sheets = BTreeMap::new();
        let mut needs_calculation = false;
        package.scan(&workbook, |event| match event {
            Event::Start(element) if element.local_name().as_ref() == "sheet" => {
                let link = attribute(element, "id").and_then(|id| relationships.get(&*id));
                if let Some((name, link)) = attribute(element, "name").zip(link) {
                    sheets.insert(name.into_owned(), resolve(&workbook, &link.target));
                }
            }
            Event::Start(element) if element.local_name().as_ref() == "calcPr" => {
                needs_calculation = is_set(element, "fullCalcOnLoad");
            }
            _ => {}
        })?;
        package.sheets = sheets;
        package.needs_calculation = needs_calculation;
        Ok(package)
    }

    /// The path of a sheet's part.
    pub(super) fn sheet(&self, name: &str) -> Result<String, WorkbookError> {
        let missing = || WorkbookError::unreadable(format!("the sheet {name:?} has no part"));
        self.sheets.get(name).cloned().ok_or_else(missing)
    }

    /// Visits the events of a part, if it exists. An empty element has a start and an end.
    pub(super) fn scan(
        &mut self,
        path: &str,
        mut visit: impl FnMut(&Event<'_>),
    ) -> Result<(), WorkbookError> {
        let Some(&index) = self.parts.get(path) else {
            return Ok(());
        };
        let part = self.zip.by_index(index);
        let part = part.map_err(WorkbookError::unreadable)?;
        let mut reader = quick_xml::Reader::from_reader(BufReader::new(part));
        reader.config_mut().expand_empty_elements = true;
        reader.config_mut().check_end_names = false;
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            match reader.read_event_into(&mut buffer) {
                Ok(Event::Eof) => return Ok(()),
                Ok(event) => visit(&event),
                Err(error) => return Err(WorkbookError::unreadable(error)),
            }
        }
    }

    /// Those of the part at `path`, by their IDs.
    pub(super) fn relationships(
        &mut self,
        path: &str,
    ) -> Result<BTreeMap<String, Relationship>, WorkbookError> {
        let name = path.rsplit('/').next().unwrap_or_default();
        let mut found = BTreeMap::new();
        self.scan(&resolve(path, &format!("_rels/{name}.rels")), |event| {
            if let Event::Start(element) = event
                && let [Some(id), Some(kind), Some(target)] =
                    ["Id", "Type", "Target"].map(|name| attribute(element, name))
            {
                let relationship = Relationship {
                    kind: kind.rsplit('/').next().unwrap_or_default().to_owned(),
                    target: target.into_owned(),
                };
                found.insert(id.into_owned(), relationship);
            }
        })?;
        Ok(found)
    }

    /// A copy of the file in which the sheet at `path` states no `dimension`. It is only a hint, but calamine rejects
    /// one that it cannot parse.
    pub(super) fn without_dimension(&mut self, path: &str) -> io::Result<Vec<u8>> {
        let tag = regex::bytes::Regex::new(r"<(?-u:\w+:)?dimension\s").map_err(io::Error::other)?;
        let mut copy = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, &index) in &self.parts {
            if name != path {
                copy.raw_copy_file(self.zip.by_index_raw(index)?)?;
                continue;
            }
            let mut part = self.zip.by_index(index)?;
            let mut head = Vec::new();
            part.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
            let options = SimpleFileOptions::default().compression_level(Some(1));
            copy.start_file(String::from_utf8_lossy(part.name_raw()), options)?;
            copy.write_all(&tag.replace(&head, b"<unused "))?;
            io::copy(&mut part, &mut copy)?;
        }
        Ok(copy.finish()?.into_inner())
    }
}

fn normalised(path: &str) -> String {
    let path = path.replace('\\', "/").to_ascii_lowercase();
    let mut segments = Vec::new();
    for segment in path.split('/') {
        match segment {
            "" | "." => {}
            ".." => _ = segments.pop(),
            name => segments.push(name),
        }
    }
    segments.join("/")
}

/// The path that `target` names in the part at `base`.
pub(super) fn resolve(base: &str, target: &str) -> String {
    match base.rsplit_once('/') {
        Some((directory, _)) if !target.starts_with('/') => {
            normalised(&format!("{directory}/{target}"))
        }
        _ => normalised(target),
    }
}

/// The value of the attribute with this local name.
pub(super) fn attribute<'a>(element: &'a BytesStart<'_>, name: &str) -> Option<Cow<'a, str>> {
    let mut attributes = element.attributes();
    attributes.with_checks(false);
    let found = attributes
        .map_while(Result::ok)
        .find(|attribute| attribute.key.local_name().as_ref() == name)?;
    found.normalized_value(XmlVersion::default()).ok()
}

pub(super) fn is_set(element: &BytesStart<'_>, name: &str) -> bool {
    matches!(attribute(element, name).as_deref(), Some("1" | "true"))
}
