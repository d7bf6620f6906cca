//! Stand-ins for sources that are not probed.

use framelane_composition::time::MediaTime;
use framelane_composition::{
    Audio, Composition, Element, ElementKind, SourceKind, SourcePositions, SourceUse, Video,
};
use framelane_types::Digest;
use serde::{Deserialize, Serialize};

use crate::{AudioInfo, FrameTable, MediaInfo, Source, Timeline, VideoInfo, YuvColor};

/// The digest of every stand-in.
pub(crate) const STAND_IN_DIGEST: Digest = Digest([0; 32]);

/// Stands in for a source that none of a preview's frames shows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Placeholder {
    /// Index in [`Composition::source_urls`].
    pub index: usize,
    /// What the composition takes the source for.
    pub kind: SourceKind,
    /// The elements that use it.
    pub elements: Vec<usize>,
    pub(crate) seconds: f64,
}

fn files_of(element: &Element) -> impl Iterator<Item = (&str, SourceKind)> {
    let lut = element.table_url().map(|url| (url, SourceKind::Table));
    let captions = element
        .captions_url()
        .map(|url| (url, SourceKind::Captions));
    [element.kind.source(), lut, captions].into_iter().flatten()
}

/// The elements that use each of `uses`.
pub(crate) fn users<'a>(composition: &'a Composition, uses: &[SourceUse]) -> Vec<Vec<&'a Element>> {
    let positions = SourcePositions::new(uses);
    let mut users = vec![Vec::new(); uses.len()];
    for element in &composition.elements {
        for position in files_of(element).filter_map(|file| positions.of(file)) {
            users[position].push(element);
        }
    }
    users
}

/// How far into its source a clip reads, as far as the request tells.
pub(crate) fn requested_seconds(element: &Element) -> Option<f64> {
    let clip = element.clip()?;
    let common = element.common();
    // A relative duration may turn out to be any.
    let unknown = if common.relative_duration.is_some() {
        1e6
    } else {
        1.0
    };
    let speed = if element.has_speed_ramp() {
        16.0
    } else {
        clip.speed
    };
    let played = common.duration.map_or(unknown, MediaTime::as_f64) * speed;
    Some(
        clip.out_point
            .map_or(clip.in_point.as_f64() + played, MediaTime::as_f64),
    )
}

impl Timeline {
    /// The source that an element shows or plays, unless that is a stand-in.
    pub(crate) fn probed_source(&self, element: &Element) -> Option<&Source> {
        let source = self.sources.get(self.source_of(element.index)?.0)?;
        (source.digest != STAND_IN_DIGEST).then_some(source)
    }
}

impl Placeholder {
    /// One for every source, each as long as its clips ask for.
    pub(crate) fn for_all(composition: &Composition) -> Vec<Self> {
        let uses = composition.source_urls();
        let of_use = |(index, users): (usize, Vec<&Element>)| Self {
            index,
            kind: uses[index].kind,
            elements: users.iter().map(|element| element.index).collect(),
            seconds: users
                .into_iter()
                .filter_map(requested_seconds)
                .fold(1.0, f64::max),
        };
        let users = users(composition, &uses);
        users.into_iter().enumerate().map(of_use).collect()
    }

    /// A source that satisfies its elements; `None` for a font. Clears their `audio_track` and cuts, which it cannot satisfy.
    pub fn stand_in(&self, composition: &mut Composition) -> Option<Source> {
        for index in &self.elements {
            let Some(element) = composition.elements.get_mut(*index) else {
                continue;
            };
            if let ElementKind::Video(Video { clip, .. }) | ElementKind::Audio(Audio { clip, .. }) =
                &mut element.kind
            {
                (
                    clip.audio_track,
                    clip.keep,
                    clip.remove,
                    clip.remove_silence,
                ) = (None, None, Vec::new(), None);
                clip.follow = None;
            }
        }
        // A media element may share its source with an image element.
        let mut users = self
            .elements
            .iter()
            .filter_map(|index| composition.elements.get(*index));
        let has_image = self.kind == SourceKind::Video && users.any(|user| matches!(&user.kind, ElementKind::Image(image) if composition.has_media_element(&image.source_url)));
        let info = match self.kind {
            _ if has_image => self.media("png"),
            SourceKind::Font => return None,
            SourceKind::Table => MediaInfo::of_table(),
            SourceKind::Captions => MediaInfo::of_captions(Vec::new()),
            SourceKind::Image => self.media("png"),
            SourceKind::Video | SourceKind::Audio => self.media("mp4"),
        };
        Some(Source {
            digest: STAND_IN_DIGEST,
            info,
        })
    }

    fn media(&self, container: &str) -> MediaInfo {
        #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
        let end = (self.seconds * 1e9).round() as i64;
        let video = VideoInfo {
            track: 0,
            codec: String::new(),
            width: 2,
            height: 2,
            coded_width: 2,
            coded_height: 2,
            rotation: 0,
            mirrored: false,
            plain: false,
            color: YuvColor::OUTPUT,
            frames: FrameTable::from_nanos(&[0], end),
        };
        let audio = AudioInfo {
            track: 1,
            codec: String::new(),
            sample_rate: 48_000,
            channels: 2,
            start: 0,
            end,
            language: None,
            is_default: true,
        };
        MediaInfo {
            container: container.to_owned(),
            video: Some(video),
            sounds: vec![audio],
            ..MediaInfo::of_table()
        }
    }
}
