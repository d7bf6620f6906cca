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

fn photo() -> String {
    let mut bytes = Cursor::new(Vec::new());
    let photo = image::RgbaImage::from_pixel(16, 9, ORANGE.into());
    photo.write_to(&mut bytes, ImageFormat::Png).unwrap();
    image(bytes.into_inner())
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
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), document(inside)).unwrap();
    let svg = Svg::open(file.path(), 10_000, &TextEngine::new())?;
    let frame = svg.draw_part(size, [[0.5 - 0.5 / zoom, 0.5 + 0.5 / zoom]; 2])?;
    Ok(frame.planes[0].data[..4].to_vec())
}

fn rejection(inside: &str, size: (u32, u32), zoom: f64) -> String {
    match zoomed(inside, size, zoom) {
        Err(RenderError::Limit(message)) => message,
        other => format!("not rejected: {other:?}"),
    }
}

#[test]
fn a_tile_that_grows_beyond_the_limit_is_rejected_by_name() {
    let defined = pattern("photo", &photo());
    let filled = rect("fill='url(#photo)'");
    let message = rejection(&format!("{defined}{filled}"), FULL_HD, 10.0);
    assert!(message.contains("`photo`"), "{message}");
    assert!(
        message.contains(&format!("{} pixels", 19200 * 10800)),
        "{message}"
    );

    let outer = "<pattern id='p' patternUnits='userSpaceOnUse' width='16' height='9'>";
    for (what, inside) in [
        ("fill", filled.clone()),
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
            "feImage",
            format!(
                "<defs><g id='g'>{filled}</g></defs><filter id='f' x='0' y='0'><feImage href='#g'/></filter>{}",
                rect("filter='url(#f)'")
            ),
        ),
        (
            "small tile",
            format!("{outer}{filled}</pattern>{}", rect("fill='url(#p)'")),
        ),
        (
            "embedded SVG",
            image(document(&format!("{defined}{filled}"))),
        ),
    ] {
        let inside = format!("{defined}{inside}");
        let message = rejection(&inside, SMALL, SMALL_ZOOM);
        assert!(message.contains("pattern `photo`"), "{what}: {message}");
        assert_eq!(zoomed(&inside, SMALL, 4.0).unwrap(), ORANGE, "{what}");
    }
}

#[test]
fn tiles_that_are_too_large_together_are_rejected() {
    let defined = pattern("photo", &photo());
    let filled = rect("fill='url(#photo)'");
    let nested = format!(
        "{defined}{}{}",
        pattern("outer", &filled),
        rect("fill='url(#outer)'")
    );
    let message = rejection(&nested, FULL_HD, 5.0);
    assert!(message.contains("pattern `photo`"), "{message}");

    let message = rejection(&(defined + &filled.repeat(30)), FULL_HD, 5.0);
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
