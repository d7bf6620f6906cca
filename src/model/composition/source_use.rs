//! Which files a composition needs, and the fields that name them.

use serde::{Deserialize, Serialize};

use super::{Composition, Element, ElementKind};

/// One distinct file, at the place that names it first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceUse {
    /// Where the file is.
    pub url: String,
    /// The field that names it, like `elements[1].source_url`.
    pub path: String,
    /// What its first use takes it for.
    pub kind: SourceKind,
}

/// What a composition takes a file for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SourceKind {
    /// Moving pictures.
    Video,
    /// A still picture.
    Image,
    /// Sound.
    Audio,
    /// A table of colours.
    Table,
    /// A font file.
    Font,
    /// A file of captions.
    Captions,
}

impl SourceKind {
    /// Whether a file that is taken for either is read in the same way: what is heard and what is seen of a video are
    /// one source.
    fn is_read_as(self, other: Self) -> bool {
        let group = |kind| match kind {
            Self::Video | Self::Image | Self::Audio => 0,
            Self::Table => 1,
            Self::Font => 2,
            Self::Captions => 3,
        };
        group(self) == group(other)
    }
}

impl SourceUse {
    /// Whether it is the file at `url`, taken for `kind`.
    pub fn is_of(&self, url: &str, kind: SourceKind) -> bool {
        self.url == url && self.kind.is_read_as(kind)
    }
}

impl Composition {
    /// The installed font families that its visible texts ask for.
    pub fn font_families(&self) -> std::collections::BTreeSet<String> {
        let family = |element: &Element| match &element.kind {
            ElementKind::Text(text) if element.is_visible() && text.style.font_url.is_none() => {
                Some(text.style.font_family.clone())
            }
            _ => None,
        };
        self.elements.iter().filter_map(family).collect()
    }

    /// The distinct files: pictures, sound, tables and captions in order of first use, then fonts in order of first use.
    /// Invisible elements take no part: their files need not even be there.
    pub fn source_urls(&self) -> Vec<SourceUse> {
        let mut uses: Vec<SourceUse> = Vec::new();
        let mut add = |url: &str, path: String, kind| {
            if !uses.iter().any(|known| known.is_of(url, kind)) {
                let url = url.to_owned();
                uses.push(SourceUse { url, path, kind });
            }
        };
        for element in self.elements.iter().filter(|element| element.is_visible()) {
            if let Some((url, kind)) = element.kind.source() {
                let field = match kind {
                    SourceKind::Font => "font_url",
                    _ => "source_url",
                };
                add(url, format!("{}.{field}", element.path()), kind);
            }
            if let Some(url) = element.captions_url() {
                let path = format!("{}.captions_url", element.path());
                add(url, path, SourceKind::Captions);
            }
            if let Some(url) = element.table_url() {
                let path = format!("{}.lut_url", element.path());
                add(url, path, SourceKind::Table);
            }
        }
        if let Some(url) = &self.background_image_url {
            add(url, "background_image_url".to_owned(), SourceKind::Image);
        }
        uses.sort_by_key(|used| used.kind == SourceKind::Font);
        uses
    }
}

impl ElementKind {
    /// The file the element needs, if any.
    pub fn source(&self) -> Option<(&str, SourceKind)> {
        match self {
            Self::Video(video) => Some((&video.source_url, SourceKind::Video)),
            Self::Image(image) => Some((&image.source_url, SourceKind::Image)),
            Self::Shape(_) | Self::Waveform(_) | Self::Scene(_) => None,
            Self::Audio(audio) => Some((&audio.source_url, SourceKind::Audio)),
            Self::Text(text) => Some((text.style.font_url.as_deref()?, SourceKind::Font)),
        }
    }
}

impl Element {
    /// The table of colours that its picture is looked up in.
    pub fn table_url(&self) -> Option<&str> {
        self.look()?.lut_url.as_deref()
    }

    /// The file that a text takes its captions from.
    pub fn captions_url(&self) -> Option<&str> {
        match &self.kind {
            ElementKind::Text(text) => text.style.captions_url.as_deref(),
            _ => None,
        }
    }
}
