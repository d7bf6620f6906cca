//! Reads an HLS playlist (RFC 8216): the renditions to import, or the segments of one.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use quick_m3u8::custom_parsing::tag::parse;
use quick_m3u8::tag::{DecimalIntegerRange, DecimalResolution, TagValue};

use super::unsupported;
use crate::fetch::FetchError;

const MAX_SEGMENTS: usize = 100_000;
/// The shorter side up to which a larger variant is preferred.
const PREFERRED_SIDE: u64 = 1080;
const AUDIO_CODECS: [&str; 6] = ["mp4a", "ac-3", "ec-3", "opus", "flac", "alac"];

/// URIs are as written.
#[derive(Debug)]
pub(super) enum Playlist {
    /// The best variant, and its default audio if that has a playlist of its own.
    Master {
        variant: String,
        audio: Option<String>,
    },
    Media(Media),
}

#[derive(Debug, Default)]
pub(super) struct Media {
    /// That of `EXT-X-MAP`.
    pub(super) init: Option<Resource>,
    pub(super) segments: Vec<Segment>,
    /// Whether an `EXTINF` has a decimal point. Otherwise all are rounded.
    pub(super) has_decimals: bool,
}

#[derive(Debug)]
pub(super) struct Segment {
    pub(super) resource: Resource,
    pub(super) seconds: f64,
    pub(super) is_discontinuity: bool,
}

#[derive(Debug)]
pub(super) struct Resource {
    pub(super) uri: String,
    pub(super) range: Option<Range<u64>>,
    /// The URI of its AES-128 key.
    pub(super) key: Option<Arc<str>>,
    pub(super) iv: u128,
}

/// The attributes of a tag, quoted or not.
#[derive(Default)]
struct Attributes<'a>(HashMap<&'a str, &'a str>);

impl<'a> Attributes<'a> {
    fn of(value: TagValue<'a>) -> Option<Self> {
        let list = TagValue(value.0.strip_suffix(b",").unwrap_or(value.0))
            .try_as_ordered_attribute_list()
            .ok()?;
        let texts = list.into_iter().filter_map(|(name, value)| {
            let text = value
                .quoted()
                .or_else(|| value.unquoted()?.try_as_utf_8().ok())?;
            Some((name.trim(), text.trim()))
        });
        Some(Self(texts.collect()))
    }

    fn get(&self, name: &str) -> Option<&'a str> {
        self.0.get(name).copied().filter(|value| !value.is_empty())
    }

    fn is(&self, name: &str, value: &str) -> bool {
        self.get(name)
            .is_some_and(|own| own.eq_ignore_ascii_case(value))
    }

    /// Video before audio alone, the largest size up to 1080p, then H.264, AAC and the highest bitrate.
    fn rank(&self) -> impl Ord + use<> {
        let codecs = self.get("CODECS").unwrap_or_default().to_ascii_lowercase();
        let is_audio = |codec: &str| {
            AUDIO_CODECS
                .iter()
                .any(|name| codec.trim().starts_with(name))
        };
        let size = self
            .get("RESOLUTION")
            .and_then(|size| DecimalResolution::try_from(size).ok());
        let side = size.map(|size| size.width.min(size.height));
        (
            side.is_some() || !codecs.split(',').all(is_audio),
            side.map(|side| {
                (
                    side <= PREFERRED_SIDE,
                    std::cmp::Reverse(side.abs_diff(PREFERRED_SIDE)),
                )
            }),
            codecs.contains("avc"),
            codecs.contains("mp4a"),
            self.get("BANDWIDTH")
                .and_then(|rate| rate.parse::<u64>().ok()),
        )
    }
}

/// What the lines so far have said.
#[derive(Default)]
struct Reader<'a> {
    media: Media,
    best_variant: Option<(Attributes<'a>, &'a str)>,
    renditions: Vec<Attributes<'a>>,
    has_ended: bool,
    sequence: u64,
    key: Option<Arc<str>>,
    iv: Option<u128>,
    /// The tags that wait for their URI.
    variant: Option<Attributes<'a>>,
    seconds: Option<f64>,
    range: Option<DecimalIntegerRange>,
    is_discontinuity: bool,
}

impl Playlist {
    pub(super) fn parse(text: &str) -> Result<Self, FetchError> {
        if text.starts_with('\u{feff}') {
            return Err(unsupported(
                "starts with a byte order mark, which HLS forbids; save it as plain UTF-8",
            ));
        }
        if !text.starts_with("#EXTM3U") {
            return Err(unsupported(
                "names a variant or rendition that is no playlist",
            ));
        }
        let mut reader = Reader::default();
        for (line, number) in text.lines().map(str::trim).zip(1_usize..) {
            let read = match parse(line) {
                Ok(tag) => reader.tag(
                    tag.parsed.name(),
                    TagValue(
                        tag.parsed
                            .value()
                            .map_or(&[][..], |value| value.0.trim_ascii()),
                    ),
                ),
                Err(_) if line.is_empty() || line.starts_with('#') => Ok(()),
                Err(_) => reader.uri(line),
            };
            read.map_err(|problem| unsupported(format!("has {problem} (line {number})")))?;
        }
        reader.finish()
    }
}

impl<'a> Reader<'a> {
    /// `name` follows `#EXT`.
    fn tag(&mut self, name: &str, value: TagValue<'a>) -> Result<(), String> {
        let malformed = || format!("a malformed EXT{name}");
        let attributes = || Attributes::of(value).ok_or_else(malformed);
        match name {
            "INF" => {
                let number = value
                    .0
                    .split(|byte| b", ".contains(byte))
                    .next()
                    .unwrap_or_default();
                self.media.has_decimals |= number.contains(&b'.');
                let seconds = TagValue(number).try_as_decimal_floating_point().ok();
                self.seconds = Some(
                    seconds
                        .filter(|seconds| seconds.is_finite())
                        .ok_or_else(malformed)?,
                );
            }
            "-X-BYTERANGE" => {
                self.range = Some(
                    value
                        .try_as_decimal_integer_range()
                        .map_err(|_| malformed())?,
                );
            }
            "-X-MEDIA-SEQUENCE" => {
                self.sequence = value.try_as_decimal_integer().map_err(|_| malformed())?;
            }
            "-X-DISCONTINUITY" => self.is_discontinuity = true,
            "-X-ENDLIST" => self.has_ended = true,
            "-X-PLAYLIST-TYPE" => self.has_ended |= value.0 == b"VOD",
            "-X-STREAM-INF" => self.variant = Some(attributes()?),
            "-X-MEDIA" if self.renditions.len() < MAX_SEGMENTS => {
                self.renditions.push(attributes()?);
            }
            "-X-KEY" => self.key(&attributes()?)?,
            "-X-MAP" => self.map(&attributes()?)?,
            "-X-GAP" => return Err("EXT-X-GAP, which marks a missing segment".to_owned()),
            "-X-I-FRAMES-ONLY" => {
                return Err("only I-frames; import its master playlist".to_owned());
            }
            _ => {}
        }
        Ok(())
    }

    fn key(&mut self, key: &Attributes<'_>) -> Result<(), String> {
        if key.is("METHOD", "NONE") {
            self.key = None;
            return Ok(());
        }
        if !key.is("METHOD", "AES-128") {
            let method = key.get("METHOD").unwrap_or("unknown");
            return Err(format!(
                "{method:.20} encryption, but only AES-128 is supported"
            ));
        }
        if key
            .get("KEYFORMAT")
            .is_some_and(|format| format != "identity")
        {
            return Err("a DRM key, which is not supported".to_owned());
        }
        let iv = key.get("IV").map(|iv| {
            u128::from_str_radix(iv.trim_start_matches("0x").trim_start_matches("0X"), 16)
        });
        self.iv = iv
            .transpose()
            .map_err(|_| "an EXT-X-KEY with a malformed IV")?;
        self.key = Some(key.get("URI").ok_or("an EXT-X-KEY without a URI")?.into());
        Ok(())
    }

    fn map(&mut self, map: &Attributes<'_>) -> Result<(), String> {
        let range = map
            .get("BYTERANGE")
            .map(|range| DecimalIntegerRange::try_from(range.as_bytes()));
        let range = range
            .transpose()
            .map_err(|_| "an EXT-X-MAP with a malformed BYTERANGE")?;
        let init = self.resource(
            map.get("URI").ok_or("an EXT-X-MAP without a URI")?,
            range,
            0,
        )?;
        match &self.media.init {
            Some(first) if first.uri == init.uri && first.range == init.range => {}
            _ if self.media.segments.is_empty() => self.media.init = Some(init),
            _ => return Err("a second EXT-X-MAP, which starts another encoding; import each part as a playlist of its own".to_owned()),
        }
        Ok(())
    }

    /// A `range` without an offset starts at `next_byte`.
    fn resource(
        &self,
        uri: &str,
        range: Option<DecimalIntegerRange>,
        next_byte: u64,
    ) -> Result<Resource, String> {
        let range = range.map(|range| {
            let start = range.offset.unwrap_or(next_byte);
            start..start.saturating_add(range.length)
        });
        if range.as_ref().is_some_and(Range::is_empty) {
            return Err("an empty byte range".to_owned());
        }
        let sequence = u128::from(self.sequence) + self.media.segments.len() as u128;
        Ok(Resource {
            uri: uri.to_owned(),
            range,
            key: self.key.clone(),
            iv: self.iv.unwrap_or(sequence),
        })
    }

    fn uri(&mut self, uri: &'a str) -> Result<(), String> {
        if uri.contains("{$") {
            return Err("a variable of EXT-X-DEFINE, which is not supported".to_owned());
        }
        if let Some(variant) = self.variant.take() {
            if self
                .best_variant
                .as_ref()
                .is_none_or(|(best, _)| variant.rank() > best.rank())
            {
                self.best_variant = Some((variant, uri));
            }
            return Ok(());
        }
        if self.media.segments.len() == MAX_SEGMENTS {
            return Err(format!("more than {MAX_SEGMENTS} segments"));
        }
        let previous = self
            .media
            .segments
            .last()
            .and_then(|segment| segment.resource.range.as_ref());
        let range = self.range.take();
        let segment = Segment {
            resource: self.resource(uri, range, previous.map_or(0, |range| range.end))?,
            seconds: self
                .seconds
                .take()
                .ok_or("a URI without EXTINF or EXT-X-STREAM-INF")?,
            is_discontinuity: std::mem::take(&mut self.is_discontinuity),
        };
        self.media.segments.push(segment);
        Ok(())
    }

    fn finish(self) -> Result<Playlist, FetchError> {
        if let Some((variant, uri)) = &self.best_variant {
            let group = self.renditions.iter().filter(|one| {
                one.is("TYPE", "AUDIO") && one.get("GROUP-ID") == variant.get("AUDIO")
            });
            let audio =
                group.min_by_key(|one| (!one.is("DEFAULT", "YES"), !one.is("AUTOSELECT", "YES")));
            let audio = audio
                .and_then(|audio| audio.get("URI"))
                .filter(|audio| audio != uri);
            Ok(Playlist::Master {
                variant: (*uri).to_owned(),
                audio: audio.map(str::to_owned),
            })
        } else if self.media.segments.is_empty() {
            Err(unsupported("has neither variants nor segments"))
        } else if !self.has_ended {
            Err(unsupported(
                "is a live stream, without EXT-X-ENDLIST; import it once it has ended",
            ))
        } else {
            Ok(Playlist::Media(self.media))
        }
    }
}
