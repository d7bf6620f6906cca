//! Which files a composition needs, and the fields that name them.

use std::collections::{HashMap, HashSet};

use serde::{Deserialize, Serialize};

use super::{Composition, Element, ElementKind};
use crate::output::{SoundCodec, VideoCodec};

/// What precedes the ID in the URL of an upload or an import.
pub const ASSET_PATH: &str = "/v1/sources/";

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
    /// Equal for the kinds that a file is read alike for: what is heard and what is seen of a video are one source.
    fn reading(self) -> u8 {
        match self {
            Self::Video | Self::Image | Self::Audio => 0,
            Self::Table => 1,
            Self::Font => 2,
            Self::Captions => 3,
        }
    }
}

/// The position of each file among [`Composition::source_urls`].
#[derive(Debug)]
pub struct SourcePositions<'a>(HashMap<(&'a str, u8), usize>);

impl<'a> SourcePositions<'a> {
    /// Indexes `uses`.
    pub fn new(uses: &'a [SourceUse]) -> Self {
        let keys = uses.iter().map(|used| (&*used.url, used.kind.reading()));
        Self(keys.zip(0..).collect())
    }

    /// The position of the source that reads this URL in the same way.
    pub fn of(&self, (url, kind): (&'a str, SourceKind)) -> Option<usize> {
        self.0.get(&(url, kind.reading())).copied()
    }
}

impl SourceUse {
    /// Whether it is the file at `url`, taken for `kind`.
    pub fn is_of(&self, url: &str, kind: SourceKind) -> bool {
        self.url == url && self.kind.reading() == kind.reading()
    }
}

impl Composition {
    /// The font families that its visible texts may be drawn in.
    pub fn font_families(&self) -> std::collections::BTreeSet<String> {
        let mut lists = Vec::new();
        for element in self.elements.iter().filter(|element| element.is_visible()) {
            if let ElementKind::Text(text) = &element.kind {
                let style = &text.style;
                lists.extend(style.font_url.is_none().then_some(&style.font_family));
                let words = style.words.iter();
                lists.extend(words.filter_map(|word| word.style.font_family.as_ref()));
            }
        }
        let names = lists.into_iter().flat_map(|list| super::family_names(list));
        // `Archivo Black` is a family, and `Montserrat Black` a face of one.
        let readings = names.flat_map(|name| {
            [
                Some(name),
                super::FaceName::parse(name).map(|face| face.family),
            ]
        });
        readings.flatten().map(str::to_owned).collect()
    }

    /// The names of the codecs that its output may need an encoder for.
    pub fn output_codecs(&self) -> impl Iterator<Item = &'static str> {
        let video = self.coding().codec.map(VideoCodec::name);
        let audio = self.output_format.facts().sound.map(SoundCodec::name);
        video.into_iter().chain(audio)
    }

    /// The distinct files: pictures, sound, tables and captions in order of first use, then fonts in order of first use.
    /// Invisible elements take no part: their files need not even be there.
    pub fn source_urls(&self) -> Vec<SourceUse> {
        let mut uses: Vec<SourceUse> = Vec::new();
        let mut known = HashSet::new();
        let mut add = |url: &str, path: String, kind: SourceKind| {
            if known.insert((url.to_owned(), kind.reading())) {
                let url = url.to_owned();
                uses.push(SourceUse { url, path, kind });
            }
        };
        for element in self.elements.iter().filter(|element| element.is_visible()) {
            if let Some((url, kind)) = element.kind.source() {
                let field = match kind {
                    SourceKind::Font => "font_url",
                    _ if element.utterance().is_some() => "speech",
                    _ => "source_url",
                };
                add(url, self.field_path(element, field), kind);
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

/// What an element needs of the sources. Previews and range reads leave out the rest.
#[derive(Debug, Clone, Copy)]
pub enum SourceNeed<'a> {
    /// Only what it shows or plays, at times that the request determines.
    Content,
    /// Its times depend on a source's content or length.
    Timing,
    /// The speech of this clip, which is detected in its whole audio track.
    Speech(&'a Element),
    /// Another element's audio, which it decodes in blocks of its own.
    Audio,
}

impl Composition {
    /// What `element` needs of the sources. A new element type must state it here.
    pub fn need_of<'a>(&'a self, element: &'a Element) -> SourceNeed<'a> {
        match &element.kind {
            ElementKind::Video(_) | ElementKind::Audio(_) => {
                if element
                    .clip()
                    .is_some_and(|clip| clip.remove_silence.is_some())
                {
                    SourceNeed::Speech(element)
                } else if element.has_speed_ramp() || element.has_cuts() || element.has_hold() {
                    SourceNeed::Timing
                } else {
                    SourceNeed::Content
                }
            }
            ElementKind::Text(text) => {
                let style = &text.style;
                let ends_with_cues =
                    style.captions_url.is_some() && element.common().duration.is_none();
                match style
                    .transcript_source
                    .as_deref()
                    .and_then(|id| self.element(id))
                {
                    Some(clip) => SourceNeed::Speech(clip),
                    None if style.follow.is_some() || ends_with_cues => SourceNeed::Timing,
                    None => SourceNeed::Content,
                }
            }
            ElementKind::Waveform(_) => SourceNeed::Audio,
            ElementKind::Image(_) | ElementKind::Shape(_) | ElementKind::Scene(_) => {
                SourceNeed::Content
            }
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
