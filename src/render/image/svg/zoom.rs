//! Tests of SVGs of which a zoom shows only a small part.

use base64::prelude::{BASE64_STANDARD, Engine};

use super::*;

const ORANGE: [u8; 4] = [255, 102, 0, 255];
const FULL_HD: (u32, u32) = (1920, 1080);
const SMALL: (u32, u32) = (96, 54);
/// A `SMALL` raster at this zoom has the scale of `FULL_HD` at 10.
const SMALL_ZOOM: f64 = 200.0;
const BOX: &str = "width='160' height='90'";

fn document(inside: &str) -> String {
    format!(
        "<svg xmlns='http://www.w3.org/2000/svg' width='1600' height='900' viewBox='0 0 160 90'>{inside}</svg>"
    )
}

fn image(bytes: impl AsRef<[u8]>) -> String {
    let data = BASE64_STANDARD.encode(bytes);
    format!("<image {BOX} href='data:image/png;base64,{data}'/>")
}

fn encoded(photo: &image::RgbaImage) -> String {
    let mut bytes = Cursor::new(Vec::new());
    photo.write_to(&mut bytes, ImageFormat::Png).unwrap();
    image(bytes.into_inner())
}

fn photo() -> String {
    encoded(&image::RgbaImage::from_pixel(16, 9, ORANGE.into()))
}

/// An image in which neighbouring pixels differ, so that any shift shows.
fn noise() -> String {
    encoded(&image::RgbaImage::from_fn(48, 27, |x, y| {
        let [hash, ..] = shaders::noise::pcg3d([x, y, 0]);
        image::Rgba((hash | 0xc000_0000).to_le_bytes())
    }))
}

fn opened(inside: &str) -> Result<Svg, RenderError> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), document(inside)).unwrap();
    Svg::open(file.path(), 10_000, &TextEngine::new())
}

/// A pattern whose tile is as large as the document.
fn pattern(id: &str, inside: &str) -> String {
    format!("<pattern id='{id}' patternUnits='userSpaceOnUse' {BOX}>{inside}</pattern>")
}

fn rect(attributes: &str) -> String {
    format!("<rect {BOX} {attributes}/>")
}

/// The first pixel of the document's middle, enlarged `zoom` times.
fn zoomed(inside: &str, size: (u32, u32), zoom: f64) -> Result<Vec<u8>, RenderError> {
    let frame = opened(inside)?.draw_part(size, [[0.5 - 0.5 / zoom, 0.5 + 0.5 / zoom]; 2])?;
    Ok(frame.planes[0].data[..4].to_vec())
}

fn rejection(inside: &str, size: (u32, u32), zoom: f64) -> String {
    match zoomed(inside, size, zoom) {
        Err(RenderError::Limit(message)) => message,
        other => format!("not rejected: {other:?}"),
    }
}

/// Every kind of use of the pattern `photo` that fills the document's middle.
fn uses() -> Vec<(&'static str, String)> {
    let filled = rect("fill='url(#photo)'");
    let outer = "<pattern id='p' patternUnits='userSpaceOnUse' width='16' height='9'>";
    vec![
        ("fill", filled.clone()),
        (
            "rotated",
            format!("<g transform='rotate(30 80 45)'>{filled}</g>"),
        ),
        (
            "clipped",
            format!(
                "<clipPath id='c'>{}</clipPath><g clip-path='url(#c)' style='isolation:isolate'>{filled}</g>",
                rect("")
            ),
        ),
        (
            "beside one out of view",
            format!(
                "{filled}{}<rect width='9' height='9' fill='url(#far)'/>",
                pattern("far", &photo())
            ),
        ),
        (
            "stroke",
            "<path d='M0 45H160' stroke='url(#photo)' stroke-width='90'/>".to_owned(),
        ),
        (
            "text",
            "<text x='70' y='200' font-size='600' text-anchor='middle' fill='url(#photo)'>I</text>"
                .to_owned(),
        ),
        (
            "mask",
            format!(
                "<mask id='m' mask-type='alpha'>{filled}</mask>{}",
                rect("fill='#f60' mask='url(#m)'")
            ),
        ),
        (
            "filter",
            format!("<filter id='f'><feOffset/></filter><g filter='url(#f)'>{filled}</g>"),
        ),
        (
            "small tile",
            format!("{outer}{filled}</pattern>{}", rect("fill='url(#p)'")),
        ),
    ]
}

/// The transform that shows the document's middle in a `SMALL` raster, enlarged `zoom` times.
fn middle(zoom: f32) -> Transform {
    let scale = 0.06 * zoom;
    Transform::from_row(
        scale,
        0.0,
        0.0,
        scale,
        48.0 - 800.0 * scale,
        27.0 - 450.0 * scale,
    )
}

#[test]
fn only_the_visible_part_of_a_tile_is_rasterised() {
    for (what, inside) in uses() {
        let inside = pattern("photo", &photo()) + &inside;
        assert_eq!(
            zoomed(&inside, SMALL, SMALL_ZOOM).unwrap(),
            ORANGE,
            "{what}"
        );
        let transform = middle(200.0);
        let tree = tiles::cropped(&opened(&inside).unwrap().tree, transform, SMALL).unwrap();
        let uses = cost::pattern_uses(&tree, transform, SMALL).unwrap();
        let pixels: f64 = uses.values().map(|uses| uses.pixels).sum();
        // The whole tile has 40,000 rasters. A filter's layer has 25, and the small tile is seen at four corners.
        let bound = match what {
            "filter" => 30.0,
            "small tile" => 1700.0,
            _ => 5.0,
        };
        let rasters = pixels / f64::from(SMALL.0 * SMALL.1);
        assert!(rasters < bound, "{what}: {rasters}");
    }
}

#[test]
fn a_cropped_tile_has_the_pixels_of_the_whole() {
    let photo = noise();
    let filled = rect("fill='url(#photo)'");
    let tiled = |id: &str, attributes: &str, inside: &str| {
        format!(
            "<pattern id='{id}' patternUnits='userSpaceOnUse' viewBox='0 0 160 90' {attributes}>{inside}</pattern>"
        )
    };
    // Four of these meet in the middle.
    let quarter = "width='80' height='45'";
    let skewed = format!("{quarter} patternTransform='rotate(25) skewX(10) scale(-1 1)'");
    let mut drawings = vec![
        ("seams", tiled("photo", quarter, &photo) + &filled),
        ("skewed", tiled("photo", &skewed, &photo) + &filled),
        (
            "narrow",
            tiled(
                "photo",
                "width='3' height='90' preserveAspectRatio='none'",
                &photo,
            ) + &filled,
        ),
        (
            "nested",
            pattern("photo", &photo) + &pattern("t", &filled) + &rect("fill='url(#t)'"),
        ),
        (
            "two places",
            tiled("photo", quarter, &photo)
                + &filled
                + &rect("fill='url(#photo)' fill-opacity='.5' transform='translate(-20 -10)'"),
        ),
        (
            "a design tool's image fill",
            format!(
                "<pattern id='photo' patternContentUnits='objectBoundingBox' width='1' height='1'>\
                 <use href='#i' transform='scale(.00625 .0111111)'/></pattern><defs>{}</defs>{filled}\
                 <circle cx='50' cy='40' r='31' fill='url(#photo)'/>",
                photo.replace("<image", "<image id='i'")
            ),
        ),
    ];
    let defined = pattern("photo", &photo);
    drawings.extend(
        uses()
            .into_iter()
            .map(|(what, inside)| (what, defined.clone() + &inside)),
    );
    let mut wrong = Vec::new();
    for (what, inside) in drawings {
        let whole = opened(&inside).unwrap().tree;
        // The scales are fractions: at a whole one, tiny-skia may copy a tile instead of resampling it.
        for transform in [middle(15.3), middle(13.7).post_translate(60.3, -9.6)] {
            let cropped = tiles::cropped(&whole, transform, SMALL).expect(what);
            let [expected, actual] = [&whole, &cropped].map(|tree| {
                let mut pixmap = Pixmap::new(SMALL.0, SMALL.1).unwrap();
                resvg::render(tree, transform, &mut pixmap.as_mut());
                pixmap.take()
            });
            assert!(expected.iter().any(|code| *code > 0), "{what} is empty");
            let errors = expected.iter().zip(&actual).map(|(a, b)| a.abs_diff(*b));
            let max = errors.clone().max().unwrap();
            let mean = errors.map(f64::from).sum::<f64>() / expected.len() as f64;
            // Seams may be resampled differently. A shift of half a pixel gives a mean of about 1 or more.
            if max > 28 || mean > 0.5 {
                wrong.push((what, max, mean));
            }
        }
    }
    assert_eq!(wrong, []);
}

#[test]
fn tiles_stay_whole_if_cropping_saves_nothing() {
    let defined = pattern("photo", &photo());
    let filled = rect("fill='url(#photo)'");
    let quarters = format!(
        "<pattern id='t' patternUnits='userSpaceOnUse' viewBox='0 0 160 90' width='80' height='45'>{filled}</pattern>{}",
        rect("fill='url(#t)'")
    );
    for (inside, zoom) in [(filled, 1.0), (quarters, 15.0)] {
        let tree = opened(&(defined.clone() + &inside)).unwrap().tree;
        assert!(
            tiles::cropped(&tree, middle(zoom), SMALL).is_none(),
            "{inside}"
        );
    }
}

#[test]
fn a_tile_that_cannot_be_cropped_is_rejected_by_name_beyond_the_limit() {
    let defined = pattern("photo", &photo());
    let filled = rect("fill='url(#photo)'");
    let embedded = image(document(&format!("{defined}{filled}")));
    let filtered = format!(
        "{defined}<defs><g id='g'>{filled}</g></defs><filter id='f' x='0' y='0'><feImage href='#g'/></filter>{}",
        rect("filter='url(#f)'")
    );
    for inside in [embedded, filtered] {
        let message = rejection(&inside, SMALL, SMALL_ZOOM);
        assert!(message.contains("pattern `photo`"), "{message}");
        let pixels = format!("{} pixels", 19200 * 10800);
        assert!(message.contains(&pixels), "{message}");
        assert_eq!(zoomed(&inside, SMALL, 4.0).unwrap(), ORANGE);
    }
}

#[test]
fn tiles_that_are_too_large_together_are_rejected() {
    let defined = pattern("photo", &photo());
    let filled = rect("fill='url(#photo)'");
    let outer = pattern("outer", &filled);
    let nested = format!("{defined}{outer}{}", rect("fill='url(#outer)'"));
    let message = rejection(&image(document(&nested)), FULL_HD, 5.0);
    assert!(message.contains("pattern `photo`"), "{message}");

    let message = rejection(&(defined + &filled.repeat(500)), FULL_HD, 5.0);
    assert!(message.contains("too complex"), "{message}");
}

#[test]
fn a_filter_that_grows_beyond_the_limit_is_rejected_by_name() {
    let blurred = |inside: &str| {
        format!(
            "<filter id='soft'><feGaussianBlur stdDeviation='1'/></filter><g filter='url(#soft)'>{inside}</g>"
        )
    };
    let plain = blurred(&rect(""));
    for (what, inside, size) in [
        ("large raster", plain.clone(), (2400, 1350)),
        (
            "rotated",
            format!("<g transform='rotate(45 80 45)'>{plain}</g>"),
            FULL_HD,
        ),
        (
            "embedded in another",
            blurred(&image(document(&plain))),
            FULL_HD,
        ),
    ] {
        let message = rejection(&inside, size, 10.0);
        assert!(message.contains("filter `soft`"), "{what}: {message}");
    }
}

#[test]
fn what_does_not_grow_with_the_zoom_is_drawn() {
    let orange = rect("fill='#f60'");
    let white = rect("fill='#fff'");
    for (what, inside) in [
        ("image", photo()),
        ("embedded SVG", image(document(&orange))),
        (
            "mask",
            format!("<mask id='m'>{white}</mask><g mask='url(#m)'>{orange}</g>"),
        ),
        (
            "clip path",
            format!("<clipPath id='c'>{white}</clipPath><g clip-path='url(#c)'>{orange}</g>"),
        ),
        (
            "filter",
            format!("<filter id='f'><feOffset/></filter><g filter='url(#f)'>{orange}</g>"),
        ),
        (
            "small tile",
            format!(
                "<pattern id='p' patternUnits='userSpaceOnUse' width='1' height='1'>{orange}</pattern>{}",
                rect("fill='url(#p)'")
            ),
        ),
        (
            "tile in a layer out of view",
            format!(
                "{}{orange}<rect width='9' height='9' opacity='.5' fill='url(#p)'/>",
                pattern("p", &photo())
            ),
        ),
    ] {
        assert_eq!(
            zoomed(&inside, SMALL, SMALL_ZOOM).unwrap(),
            ORANGE,
            "{what}"
        );
    }
}
