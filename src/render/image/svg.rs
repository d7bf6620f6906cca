//! SVG: drawn anew for each size that it is shown at, with nothing but fonts from outside its own file.

mod context;
mod cost;
mod css;
#[cfg(test)]
mod exports;
mod fixed_strokes;
mod flat;
mod inline;
mod languages;
mod normalize;
mod tiles;
mod transform;
mod written;
#[cfg(test)]
mod zoom;

use std::fmt::Display;
use std::fs::File;
use std::io::{Cursor, Read};
use std::path::Path;
use std::sync::{Arc, OnceLock};

use encoding_rs::{Encoding, UTF_8};
use image::{ImageFormat, ImageReader};
use resvg::tiny_skia::{Pixmap, Transform};
use resvg::usvg::roxmltree::{self, Document, Node as XmlNode, ParsingOptions};
use resvg::usvg::{Error, ImageHrefResolver, ImageKind, Options, Resolvers, Size, Tree};

use shaders::cpu::simd::single;

use super::super::RenderError;
use crate::pixels::rgba_frame;
use crate::text::TextEngine;
use context::Context;
use fixed_strokes::FixedStrokes;
use framelane_composition::charset::TextFile;
use framelane_composition::{HanForms, WarningCode};
use framelane_media::Frame;
use framelane_timeline::Notice;
use framelane_types::file_kind;
use languages::Languages;

/// Largest file: 32 MiB of text.
const LARGEST: u64 = 32 << 20;
/// Most elements that lie within one another.
const DEEPEST: u32 = 256;

/// The limit of `usvg`, which counts the copies that `<use>` makes.
const MAX_ELEMENTS: u32 = 1_000_000;
/// Levels of SVGs embedded in one another.
const MAX_EMBEDDING: u32 = 4;
/// Of text that names no family that is there.
const FAMILY: &str = "Inter";

/// A drawing that was read.
#[derive(Debug)]
pub(crate) struct Svg {
    tree: Tree,
    /// Its own width and height.
    size: (f32, f32),
    /// What `tree` is built from if it has non-scaling strokes, and the viewport that it was built for.
    fixed_strokes: Option<(FixedStrokes, (f64, f64))>,
    /// What is left out or replaced.
    pub(super) notices: Vec<Notice>,
}

impl Svg {
    /// Reads a file. Pictures inside it have at most `max_pixels` each.
    pub(crate) fn open(
        file: &Path,
        max_pixels: u64,
        text: &TextEngine,
    ) -> Result<Self, RenderError> {
        Self::open_in(file, max_pixels, text, None)
    }

    /// The same in a composition whose locale has these `han_forms`.
    pub(crate) fn open_in(
        file: &Path,
        max_pixels: u64,
        text: &TextEngine,
        han_forms: Option<HanForms>,
    ) -> Result<Self, RenderError> {
        let mut bytes = Vec::new();
        File::open(file)
            .and_then(|file| file.take(LARGEST + 1).read_to_end(&mut bytes))
            .map_err(invalid)?;
        let bytes = file_kind::gunzipped(&bytes, LARGEST + 1).unwrap_or(bytes);
        if bytes.len() as u64 > LARGEST {
            let message = format!("the SVG is larger than the limit of {LARGEST} bytes");
            return Err(RenderError::Limit(message));
        }
        let context = Context::new(text, max_pixels, han_forms);
        let svg = parse(&bytes, &context, 0)?;
        text.check()?;
        Ok(Self {
            notices: context.into_notices(),
            ..svg
        })
    }

    /// Whether it has non-scaling strokes.
    pub(crate) fn depends_on_viewport(&self) -> bool {
        self.fixed_strokes.is_some()
    }

    /// Sets its width and height in the pixels that non-scaling strokes are measured in. They start as its own.
    pub(crate) fn set_viewport(&mut self, viewport: (f64, f64)) -> Result<(), RenderError> {
        if let Some((strokes, current)) = &mut self.fixed_strokes
            && *current != viewport
        {
            let (width, height) = (f64::from(self.size.0), f64::from(self.size.1));
            self.tree = strokes.tree((viewport.0 / width, viewport.1 / height))?;
            *current = viewport;
        }
        Ok(())
    }

    /// Its own width and height in whole pixels.
    pub(super) fn size(&self) -> (u32, u32) {
        (whole(self.size.0), whole(self.size.1))
    }

    /// Draws it `width` × `height` pixels large.
    pub(crate) fn draw(&self, size: (u32, u32)) -> Result<Frame, RenderError> {
        self.draw_part(size, [[0.0, 1.0]; 2])
    }

    /// The same for the part between two fractions of its width, and two of its height.
    pub(crate) fn draw_part(
        &self,
        (width, height): (u32, u32),
        [[left, right], [top, bottom]]: [[f64; 2]; 2],
    ) -> Result<Frame, RenderError> {
        let whole = (
            f64::from(width) / (right - left),
            f64::from(height) / (bottom - top),
        );
        let transform = Transform::from_row(
            single(whole.0) / self.size.0,
            0.0,
            0.0,
            single(whole.1) / self.size.1,
            single(-left * whole.0),
            single(-top * whole.1),
        );
        let cropped = tiles::cropped(&self.tree, transform, (width, height));
        let tree = cropped.as_ref().unwrap_or(&self.tree);
        cost::check(tree, transform, (width, height))?;
        let mut pixels = Pixmap::new(width, height)
            .ok_or_else(|| RenderError::Picture("the SVG has no size".to_owned()))?;
        let is_window = right - left < 1.0 || bottom - top < 1.0;
        if is_window && flat::is_flat(tree.root()) {
            flat::draw(tree.root(), transform, &mut pixels);
        } else {
            resvg::render(tree, transform, &mut pixels.as_mut());
        }
        Ok(rgba_frame(width, height, pixels.take()))
    }
}

fn invalid(why: impl Display) -> RenderError {
    RenderError::Picture(format!("failed to parse SVG: {why}"))
}

fn too_many_elements() -> RenderError {
    RenderError::Limit(format!(
        "the SVG exceeds the limit of {MAX_ELEMENTS} elements or {DEEPEST} levels of nesting; export it as PNG"
    ))
}

/// Valid UTF-8 overrides the XML declaration, which editors leave stale.
fn decode(bytes: &[u8], context: &Context<'_>) -> Result<String, RenderError> {
    let declared = || {
        let declaration = bytes.trim_ascii_start().strip_prefix(b"<?xml")?;
        let declaration = str::from_utf8(declaration.split(|byte| *byte == b'>').next()?).ok()?;
        let label = declaration
            .split_once("encoding")?
            .1
            .split(['"', '\''])
            .nth(1)?;
        Encoding::for_label(label.as_bytes()).filter(|one| one.output_encoding() != UTF_8)
    };
    let declared = declared().filter(|_| str::from_utf8(bytes).is_err());
    let decoded = TextFile::read(bytes, declared).map_err(invalid)?;
    if (decoded.uncertain_encoding().is_some() || decoded.damaged_line.is_some())
        && decoded.text.contains("<text")
    {
        context.warn(
            WarningCode::SourceDamaged,
            "the SVG is not valid UTF-8, so its text may be misread; save it as UTF-8",
        );
    }
    Ok(decoded.text)
}

/// An SVG that is embedded in `level` others. Its notices go to `context`.
fn parse(bytes: &[u8], context: &Context<'_>, level: u32) -> Result<Svg, RenderError> {
    let languages;
    let text = {
        let text = decode(bytes, context)?;
        let text = text.trim_matches(|c| c <= ' ');
        let parsing = || ParsingOptions {
            allow_dtd: true,
            ..ParsingOptions::default()
        };
        let repaired;
        let document = match Document::parse_with_options(text, parsing()) {
            Ok(document) => document,
            Err(error) => {
                repaired = inline::repaired(text, &error).ok_or_else(|| invalid(error))?;
                Document::parse_with_options(&repaired, parsing()).map_err(invalid)?
            }
        };
        let root = document.root_element().tag_name().name();
        if root != "svg" {
            return Err(invalid(format!("the root element is `{root:.80}`")));
        }
        languages = Languages::of(&document, context.han_forms);
        normalize::normalize(&document, &languages, context)?
    };
    let failure = OnceLock::new();
    let fonts = context
        .text
        .svg_fonts(languages.usual_forms(), |code, message| {
            context.warn(code, message);
        });
    let resolvers = Resolvers {
        image_href: ImageHrefResolver {
            resolve_data: Box::new(|_, data, _, _| {
                match embedded_image(data, context, level + 1) {
                    Ok(Some(image)) => return Some(image),
                    Ok(None) => drop(failure.set(fixed_strokes::unsupported("in an embedded SVG"))),
                    Err(limit @ RenderError::Limit(_)) => drop(failure.set(limit)),
                    Err(_) => context.ignored(
                        "the SVG embeds a damaged or unsupported image, which is left out; embed a PNG or JPEG",
                    ),
                }
                None
            }),
            resolve_string: Box::new(|_, _, _| {
                context.external();
                None
            }),
        },
        font: &fonts,
    };
    let options = Options {
        font_family: FAMILY.to_owned(),
        font_size: 16.0,
        max_depth: DEEPEST,
        ..Options::default()
    };
    let convert = |text: &str| {
        let document = Document::parse(text).map_err(invalid)?;
        let tree =
            Tree::from_xmltree(&document, &options, &resolvers).map_err(|error| match error {
                Error::ElementsLimitReached
                | Error::ParsingFailed(roxmltree::Error::NodesLimitReached) => too_many_elements(),
                other => invalid(other),
            })?;
        if let Some(error) = failure.get() {
            return Err(error.clone());
        }
        Ok(Svg {
            size: own_size(document.root_element(), tree.size()),
            tree,
            fixed_strokes: None,
            notices: Vec::new(),
        })
    };
    let svg = convert(&text)?;
    if !text.contains(fixed_strokes::MARK) {
        return Ok(svg);
    }
    let (strokes, size) = (FixedStrokes::of(&svg.tree)?, svg.size);
    drop(svg);
    let Some(strokes) = strokes else {
        return convert(&text.replace(fixed_strokes::MARK, ""));
    };
    Ok(Svg {
        tree: strokes.tree((1.0, 1.0))?,
        size,
        fixed_strokes: Some((strokes, (size.0.into(), size.1.into()))),
        notices: Vec::new(),
    })
}

/// The image of a data URL, by its content: exporters write media types such as `img/png`. `None`: it is an SVG with
/// non-scaling strokes.
fn embedded_image(
    data: Arc<Vec<u8>>,
    context: &Context<'_>,
    level: u32,
) -> Result<Option<ImageKind>, RenderError> {
    let exceeds = |limit| {
        Err(RenderError::Limit(format!(
            "the SVG embeds an image beyond the limit of {limit}; export it as PNG"
        )))
    };
    let kind = match image::guess_format(&data) {
        Ok(ImageFormat::Png) => ImageKind::PNG,
        Ok(ImageFormat::Jpeg) => ImageKind::JPEG,
        Ok(ImageFormat::Gif) => ImageKind::GIF,
        Ok(ImageFormat::WebP) => ImageKind::WEBP,
        _ if level > MAX_EMBEDDING => return exceeds(format!("{MAX_EMBEDDING} levels")),
        _ => {
            let svg = parse(&data, context, level)?;
            return Ok((!svg.depends_on_viewport()).then_some(ImageKind::SVG(svg.tree)));
        }
    };
    if pixels_of(&data).ok_or_else(|| invalid("damaged image"))? > context.max_pixels {
        return exceeds(format!("{} pixels", context.max_pixels));
    }
    Ok(Some(kind(data)))
}

/// Pixels of an embedded picture; `None` where its header does not say.
fn pixels_of(data: &[u8]) -> Option<u64> {
    let pixels = |width: u32, height: u32| u64::from(width) * u64::from(height);
    if data.starts_with(b"GIF8") {
        let gif = gif::Decoder::new(data).ok()?;
        return Some(pixels(gif.width().into(), gif.height().into()));
    }
    let reader = ImageReader::new(Cursor::new(data)).with_guessed_format();
    let (width, height) = reader.ok()?.into_dimensions().ok()?;
    Some(pixels(width, height))
}

/// Width and height of a drawing. The library takes the edges of what is drawn where there is neither a size nor a
/// view; browsers take 300 by 150.
fn own_size(root: XmlNode<'_, '_>, found: Size) -> (f32, f32) {
    let given = |name| root.attribute(name).filter(|length| !length.contains('%'));
    let (width, height) = (given("width"), given("height"));
    if root.has_attribute("viewBox") || width.is_some() && height.is_some() {
        return (found.width(), found.height());
    }
    let pixels = |length: Option<&str>, usual: f32| {
        let length = length.and_then(|length| length.trim().trim_end_matches("px").parse().ok());
        length
            .filter(|length| (1.0..1e6).contains(length))
            .unwrap_or(usual)
    };
    (pixels(width, 300.0), pixels(height, 150.0))
}

fn whole(length: f32) -> u32 {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "at least one, and longer than any limit allows where it is cut off"
    )]
    let whole = length.round().max(1.0) as u32;
    whole
}

#[cfg(test)]
mod tests {
    use super::*;

    fn opened(text: &str) -> Result<Svg, RenderError> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        Svg::open(file.path(), 10_000, &TextEngine::new())
    }

    fn svg(attributes: &str, inside: &str) -> Svg {
        let text = format!("<svg xmlns='http://www.w3.org/2000/svg' {attributes}>{inside}</svg>");
        opened(&text).unwrap()
    }

    fn pixel(frame: &Frame, x: usize, y: usize) -> [u8; 4] {
        let at = y * frame.planes[0].stride + x * 4;
        frame.planes[0].data[at..at + 4].try_into().unwrap()
    }

    #[test]
    fn a_picture_without_a_size_has_that_of_its_view_or_of_browsers() {
        for (attributes, size) in [
            ("width='40' height='20.4'", (40, 20)),
            ("viewBox='0 0 64 32'", (64, 32)),
            ("viewBox='0 0 64 32' width='32'", (32, 16)),
            ("", (300, 150)),
            ("width='100%'", (300, 150)),
            ("width='50'", (50, 150)),
        ] {
            assert_eq!(
                svg(attributes, "<path d='M2 2h3v3'/>").size(),
                size,
                "{attributes}"
            );
        }
    }

    #[test]
    fn edges_are_sharp_at_every_size() {
        let half = svg(
            "viewBox='0 0 2 1'",
            "<rect width='1' height='1' fill='#ff000080'/>",
        );
        for width in [2, 20, 3000] {
            let frame = half.draw((width, 2)).unwrap();
            let middle = width as usize / 2;
            assert_eq!(pixel(&frame, middle - 1, 0), [128, 0, 0, 128], "{width}");
            assert_eq!(pixel(&frame, middle, 1), [0; 4], "{width}");
        }
    }

    #[test]
    fn text_is_drawn_with_the_bundled_fonts() {
        let text = svg(
            "width='60' height='30'",
            "<text y='25' font-family='none'>Hi</text>",
        );
        let frame = text.draw((60, 30)).unwrap();
        let inked = frame.planes[0]
            .data
            .chunks(4)
            .filter(|pixel| pixel[3] > 200)
            .count();
        assert!(inked > 20, "{inked}");
    }

    #[test]
    fn files_outside_are_not_read_and_pictures_inside_are() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let png = {
            let mut bytes = Cursor::new(Vec::new());
            let red = image::RgbaImage::from_pixel(4, 4, image::Rgba([255, 0, 0, 255]));
            red.write_to(&mut bytes, ImageFormat::Png).unwrap();
            bytes.into_inner()
        };
        std::fs::write(file.path(), &png).unwrap();
        let data = {
            use base64::Engine;
            base64::engine::general_purpose::STANDARD.encode(&png)
        };
        let image = |href: &str| format!("<image width='8' height='8' href='{href}'/>");
        let outside = format!(
            "{}{}",
            image(file.path().to_str().unwrap()),
            image("http://a/b")
        );
        let outside = svg("width='8' height='8'", &outside);
        assert_eq!(outside.notices.len(), 1);
        assert_eq!(pixel(&outside.draw((8, 8)).unwrap(), 4, 4), [0; 4]);
        let inside = image(&format!("data:image/png;base64,{data}"));
        let inside = svg("width='8' height='8'", &inside);
        assert_eq!(inside.notices, []);
        assert_eq!(pixel(&inside.draw((8, 8)).unwrap(), 4, 4), [255, 0, 0, 255]);
    }

    #[test]
    fn what_would_take_too_long_or_too_much_is_refused_before_it_is_drawn() {
        let filter = |step: &str| {
            format!("<filter id='f'>{step}</filter><rect filter='url(#f)' width='9' height='9'/>")
        };
        let nested =
            "<g opacity='.9'>".repeat(200) + "<rect width='9' height='9'/>" + &"</g>".repeat(200);
        let copied = (0..20).fold(
            "<g id='a0'><rect width='9' height='9'/></g>".to_owned(),
            |text, n| {
                format!(
                    "{text}<g id='a{}'><use href='#a{n}'/><use href='#a{n}'/></g>",
                    n + 1
                )
            },
        );
        for (what, inside) in [
            (
                "noise",
                filter("<feTurbulence baseFrequency='1' numOctaves='1000000'/>"),
            ),
            ("canvases", nested),
            ("copies", copied),
        ] {
            let text = format!(
                "<svg xmlns='http://www.w3.org/2000/svg' width='9' height='9'>{inside}</svg>"
            );
            let drawn = opened(&text).and_then(|svg| svg.draw((4000, 4000)));
            assert!(drawn.is_err(), "{what}");
        }
    }

    #[test]
    fn entities_that_multiply_are_refused() {
        let mut text = "<!DOCTYPE svg [<!ENTITY a0 'ha'>".to_owned();
        for n in 0..30 {
            text += &format!("<!ENTITY a{} '&a{n};&a{n};&a{n};&a{n};'>", n + 1);
        }
        text += "]><svg xmlns='http://www.w3.org/2000/svg'><text>&a30;</text></svg>";
        assert!(matches!(opened(&text), Err(RenderError::Picture(_))));
    }
}
