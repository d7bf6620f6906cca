//! Parsers of bytes that others made, against arbitrary ones: they end, and never panic.
//!
//! As tests they run what was found before (`__fuzz__/tests__TARGET/corpus`) and seeded
//! inputs. `make fuzz` searches with libFuzzer, guided by coverage.
#![forbid(unsafe_code)]

mod expressions;
mod scripts;
#[cfg(test)]
mod seeded;

use std::sync::LazyLock;

use framelane_composition::time::FrameIndex;
use framelane_composition::{Dialect, ElementKind, Json, Limits, SourceKind, TextStyle, validate};
use framelane_media::bitstream;
use framelane_media::bitstream::avc::{BT709, IdrFrames, ParameterSets, Rewriter};
use framelane_media::container::{self, Codec, Input, Packets, TrackKind};
use framelane_media::presentation::{origin, present};
use framelane_media::sound::{entry, pieces};
use framelane_media::{FrameTable, MediaInfo, VideoInfo, YuvColor};
use framelane_render::text::{Drawing, TextEngine};
use framelane_template::{Missing, Reading, Row, RowOptions, RowSource, Template, Values};
use framelane_timeline::plan::{Plan, RequestObject};
use framelane_timeline::scene::Rect;
use framelane_timeline::{FakeMeasure, Source, TextBlock, Timeline, subtitles};
use framelane_types::{Digest, FrameRate};

pub use expressions::expansions;
pub use scripts::utterances;

/// Packets of a track that are looked into.
const PACKETS: usize = 64;

/// Reads a file, what of it is shown and heard, and the headers of its packets.
pub fn film(bytes: &[u8]) {
    let Ok(contents) = container::read_input(&mut Input::from_bytes(bytes.to_vec())) else {
        return;
    };
    let zero = origin(&contents);
    let mut packets = Packets::new(Input::from_bytes(bytes.to_vec()));
    let mut data = Vec::new();
    for track in &contents.tracks {
        match track.kind {
            TrackKind::Video => {
                for is_open in [false, true] {
                    drop(present(track, zero, is_open));
                }
            }
            TrackKind::Audio => {
                let heard = pieces(track, zero);
                for piece in heard.iter().take(PACKETS) {
                    let _ = entry(track, piece.media);
                }
            }
            TrackKind::Other => {}
        }
        for packet in track.packets.iter().take(PACKETS) {
            if packets.read(track, packet, &mut data).is_err() {
                continue;
            }
            let description = track.descriptions.get(usize::from(packet.description));
            if let Some(description) = description {
                headers(&description.codec, &description.config, &data);
            }
        }
    }
}

/// Conforms H.264 packets to other parameter sets. The input is the source's `avcC` record, the target's, and packets,
/// with `SPLIT` between them.
pub fn slices(bytes: &[u8]) {
    let mut rest = Some(bytes);
    let mut parts = std::iter::from_fn(|| {
        let bytes = rest.take()?;
        let end = bytes.windows(5).position(|window| window == b"SPLIT");
        rest = end.map(|end| &bytes[end + 5..]);
        Some(&bytes[..end.unwrap_or(bytes.len())])
    });
    let mut sets = || ParameterSets::parse(&Codec::H264, parts.next()?, &[]).ok();
    let (Some(from), Some(to), Some(rate)) = (sets(), sets(), FrameRate::new(30, 1)) else {
        return;
    };
    drop((to.x264_options(), to.output_config(rate, BT709)));
    let Ok(mut rewriter) = Rewriter::new(&from, &to, 2) else {
        return;
    };
    // What the rewriter writes must be valid under the target's sets.
    let output = to
        .output_config(rate, BT709)
        .and_then(|config| ParameterSets::parse(&Codec::H264, &config, &[]));
    let mut idr_frames = to
        .output_config(rate, BT709)
        .ok()
        .and_then(|config| IdrFrames::new(&config));
    for packet in parts.take(PACKETS) {
        if let Some(frames) = &mut idr_frames {
            // The second copy of an IDR frame repeats its ID.
            drop([frames.repair(packet), frames.repair(packet)]);
        }
        let read = from.slices(packet);
        if let (Ok((rewritten, _)), Ok(_), Ok(output)) = (rewriter.rewrite(packet), read, &output) {
            assert!(output.slices(&rewritten).is_ok());
            assert!(
                rewriter
                    .repeat()
                    .is_ok_and(|skipped| output.slices(&skipped).is_ok())
            );
        }
    }
}

fn headers(codec: &Codec, config: &[u8], packet: &[u8]) {
    let _ = bitstream::coded(codec, config, packet);
    let _ = bitstream::entry(codec, config, packet);
    let _ = bitstream::is_hidden(codec, packet);
    let _ = bitstream::is_disposable(codec, config, packet);
}

/// Headers of coded pictures: the first byte chooses the codec, the second how many bytes are its
/// configuration.
pub fn packets(bytes: &[u8]) {
    let codecs = [
        Codec::H264,
        Codec::H264ByteStream,
        Codec::H265,
        Codec::H265ByteStream,
        Codec::Av1,
        Codec::Vp8,
        Codec::Vp9,
        Codec::Mpeg2Video,
        Codec::Mpeg4,
        Codec::Mjpeg,
        Codec::Png,
        Codec::Theora,
        Codec::Ffv1,
        Codec::ProRes(*b"apch"),
    ];
    let Some((&[choice, split], rest)) = bytes.split_first_chunk() else {
        return;
    };
    let codec = &codecs[usize::from(choice) % codecs.len()];
    let (config, packet) = rest.split_at(usize::from(split).min(rest.len()));
    headers(codec, config, packet);
    let _ = bitstream::mpeg4_pictures(packet);
    let mut units = bitstream::Units::new(codec);
    units.find(rest, false);
    units.find(rest, true);
}

/// Objects of the store that a worker or an older build wrote.
pub fn objects(bytes: &[u8]) {
    drop(Plan::from_bytes(bytes));
    drop(RequestObject::from_bytes(bytes));
}

/// Pictures with their profiles, as sources and inside containers.
pub fn pictures_of_files(bytes: &[u8]) {
    use std::io::Write as _;
    let Ok(mut file) = tempfile::NamedTempFile::new() else {
        return;
    };
    if file.write_all(bytes).is_ok() {
        drop(framelane_render::image::decode_image(file.path(), 1 << 20));
    }
}

/// The first pictures of animations, and those of vector drawings.
pub fn animations(bytes: &[u8]) {
    use framelane_render::image::{Animation, probe_image};
    use std::io::Write as _;
    let Ok(mut file) = tempfile::NamedTempFile::new() else {
        return;
    };
    if file.write_all(bytes).is_err() {
        return;
    }
    drop(probe_image(file.path(), 1 << 16, &TextEngine::new()));
    for first in [0, 3] {
        if let Ok(mut animation) = Animation::open(file.path(), 1 << 16, first) {
            for frame in first..first + 4 {
                drop(animation.picture(frame));
            }
        }
    }
}

/// Vector drawings, at two sizes.
pub fn drawings(bytes: &[u8]) {
    use framelane_render::image::draw_svg;
    use std::io::Write as _;
    let Ok(mut file) = tempfile::NamedTempFile::new() else {
        return;
    };
    if file.write_all(bytes).is_ok() {
        for size in [(16, 16), (200, 90)] {
            drop(draw_svg(file.path(), size, 1 << 16, &TextEngine::new()));
        }
    }
}

/// Tables of colours, as texts and as pictures.
pub fn tables_of_colours(bytes: &[u8]) {
    drop(framelane_render::lut::from_bytes(bytes));
}

/// A style that names a font file, with letters of several scripts, a mark and a ligature.
fn letters() -> Option<TextStyle> {
    let request = r#"{"elements": [{"type": "text", "text": "AVfi e\u0301 \u0915\u094d\u0937\u093f \u0644\u0627 \ud55c",
        "duration": 1, "font_weight": 700, "font_url": "http://a.example/f"}]}"#;
    let json = Json::parse(request.as_bytes()).ok()?;
    let (composition, _) = validate(&json, &Limits::default()).ok()?;
    let element = composition.elements.into_iter().next()?;
    match element.kind {
        ElementKind::Text(text) => Some(text.style),
        _ => None,
    }
}

/// Font files that compositions bring along: opened, and some letters drawn.
pub fn font_files(bytes: &[u8]) {
    static LETTERS: LazyLock<Option<TextStyle>> = LazyLock::new(letters);
    let text = TextEngine::new();
    let (Some(style), Ok(family)) = (LETTERS.as_ref(), text.load_font(bytes.to_vec())) else {
        return;
    };
    text.bind_font("http://a.example/f", &family);
    drop(text.notices(style));
    let all = Rect {
        x: -100.0,
        y: -100.0,
        width: 400.0,
        height: 300.0,
    };
    drop(text.draw(
        style,
        &Drawing {
            size: (200.0, 100.0),
            detail: 1.0,
            corners: 0.0,
            fraction: (0.0, 0.0),
            window: all,
            units: &[],
            splits: &[],
            light: None,
            marks: &[],
        },
    ));
}

/// Files of captions, and what a text shows of them.
pub fn captions_of_files(bytes: &[u8]) {
    framelane_store::fetch::sniff(bytes, None, "");
    let Ok(cues) = subtitles::read(bytes) else {
        return;
    };
    let body =
        br#"{"elements": [{"type": "text", "captions_url": "http://a.example/a", "duration": 9,
        "word_animation": {"style": "glow"}}]}"#;
    let limits = Limits::default();
    let valid = Json::parse(body)
        .ok()
        .and_then(|json| validate(&json, &limits).ok());
    let source = Source {
        digest: Digest([1; 32]),
        info: MediaInfo::of_captions(cues),
    };
    let resolved = valid
        .map(|(composition, _)| Timeline::resolve(composition, vec![source], &[], &Lines, &limits));
    if let Some(Ok((timeline, _))) = resolved {
        drop(timeline.evaluate(FrameIndex(timeline.frames / 2)));
    }
}

/// Every text is as high as its font.
struct Lines;

impl FakeMeasure for Lines {
    fn block(&self, style: &TextStyle, _: f64) -> TextBlock {
        TextBlock {
            digest: Digest([0; 32]),
            height: style.font_size,
            ink: [0.0, 0.0, style.font_size, style.font_size],
            units: style.caption().text.len(),
        }
    }
}

/// A source of whatever an element takes it for.
fn source(kind: SourceKind) -> Source {
    let video = |frames| VideoInfo {
        track: 0,
        codec: "h264".to_owned(),
        width: 64,
        height: 36,
        coded_width: 64,
        coded_height: 36,
        rotation: 0,
        mirrored: false,
        plain: true,
        color: YuvColor::OUTPUT,
        frames,
    };
    let (container, video) = match kind {
        SourceKind::Video => ("mp4", Some(video(FrameTable::constant(25, 1, 250)))),
        SourceKind::Image => ("png", Some(video(FrameTable::constant(1, 1, 1)))),
        SourceKind::Audio | SourceKind::Table | SourceKind::Font | SourceKind::Captions => {
            ("other", None)
        }
    };
    Source {
        digest: Digest([1; 32]),
        info: MediaInfo {
            container: container.to_owned(),
            video,
            ..MediaInfo::of_table()
        },
    }
}

/// Requests: checked, laid out in time, and the scenes of some of their frames.
pub fn compositions(bytes: &[u8]) {
    let limits = Limits::default();
    let Ok(json) = Json::parse(bytes) else {
        return;
    };
    let Ok((composition, _)) = validate(&json, &limits) else {
        return;
    };
    let uses = composition.source_urls();
    let sources = uses.iter().map(|used| source(used.kind)).collect();
    let Ok((timeline, _)) = Timeline::resolve(composition, sources, &[], &Lines, &limits) else {
        return;
    };
    drop((timeline.layout_warnings(|_| true), timeline.mix()));
    for part in 0..8 {
        drop(timeline.evaluate(FrameIndex(timeline.frames * part / 8)));
    }
}

/// Reads CSV or JSON Lines, and expands a template with its first rows.
pub fn batch_rows(bytes: &[u8]) {
    static TEMPLATE: LazyLock<Template> = LazyLock::new(|| {
        let request = br#"{"elements": [{"type": "text", "text": "{{t}} {{n}}"}], "variables": {"t": {"type": "text"},
            "n": {"type": "number"}, "b": {"type": "boolean"}, "l": {"type": "list", "fields": {"u": {"type": "url"}}}}}"#;
        Template::new(
            Json::parse(request).expect("JSON").into_value(),
            Dialect::Native,
        )
        .expect("a template")
    });
    let source = RowSource::Text(bytes, None);
    let reading =
        Reading::<Vec<Row>>::of(source, &TEMPLATE, &Values::new(), &RowOptions::default());
    if let Ok(parsed) = reading.and_then(Reading::all_valid) {
        let (table, _) = parsed.into_table();
        for (index, row) in table.rows.iter().enumerate().take(8) {
            drop((
                table.label(index),
                TEMPLATE.expand(&[&row.values], Missing::Sample, 500, 1 << 20),
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Bytes of an input. Every structure of every format fits.
    const MOST: usize = 64 * 1024;
    /// A target by name; its inputs lie in the directory of that name.
    macro_rules! targets {
        ($($name:ident: $run:path;)*) => {$(
            #[test]
            fn $name() {
                seeded::check(stringify!($name), $run);
                // Only the corpus: bolero's own random inputs cannot be seeded.
                bolero::check!()
                    .with_iterations(0)
                    .with_max_len(MOST)
                    .for_each(|bytes: &[u8]| $run(bytes));
            }
        )*};
    }

    // What a container is, is judged by its bytes: the inputs make the difference.
    targets! {
        mp4: film;
        fragments: film;
        matroska: film;
        avi: film;
        transport: film;
        program: film;
        wav: film;
        aiff: film;
        flac: film;
        mp3: film;
        adts: film;
        ogg: film;
        bitstreams: packets;
        rewriter: slices;
        stored: objects;
        avif: film;
        pictures: pictures_of_files;
        heif: pictures_of_files;
        apng: animations;
        gif: animations;
        webp: animations;
        svg: drawings;
        tables: tables_of_colours;
        fonts: font_files;
        requests: compositions;
        rows: batch_rows;
        expressions: expansions;
        scripts: utterances;
        captions: captions_of_files;
    }
}
