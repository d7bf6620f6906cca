//! Tests of SVGs as design tools export them.

use base64::prelude::{BASE64_STANDARD, Engine};

use super::*;
use crate::image::{draw_svg, probe_image};
use crate::text::{FontPlaces, Library};

const ORANGE: [u8; 4] = [255, 102, 0, 255];
const RECT: &str = "<rect width='40' height='20'";

fn svg(inside: &str) -> String {
    let inside = inside.replace("<R", RECT);
    format!(
        "<svg xmlns='http://www.w3.org/2000/svg'\nxmlns:x='http://www.w3.org/1999/xlink' viewBox='0 0 40 20'>\n{inside}</svg>"
    )
}

fn saved(bytes: impl AsRef<[u8]>) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), bytes).unwrap();
    file
}

fn render(bytes: impl AsRef<[u8]>) -> Result<(Vec<u8>, Vec<Notice>), RenderError> {
    let file = saved(bytes);
    let notices = probe_image(file.path(), 1000, &TextEngine::new())?.notices;
    let frame = draw_svg(file.path(), (40, 20), 1000, &TextEngine::new())?;
    Ok((frame.planes[0].data.to_vec(), notices))
}

fn embedded(mime: &str, bytes: impl AsRef<[u8]>) -> String {
    let data = BASE64_STANDARD.encode(bytes);
    format!("<image width='40' height='20' x:href='data:{mime};base64,{data}'/>")
}

fn png(width: u32) -> Vec<u8> {
    let mut bytes = Cursor::new(Vec::new());
    let image = image::RgbaImage::from_pixel(width, 20, ORANGE.into());
    image.write_to(&mut bytes, ImageFormat::Png).unwrap();
    bytes.into_inner()
}

#[test]
fn modern_css_and_mislabelled_images_are_orange() {
    for inside in [
        "<R style='fill:#FF6600;fill:color(display-p3 1 .4 0)'/>",
        "<R fill='var(--fill-0, #FF6600)'/>",
        "<R fill='color(srgb 1 .4 0)'/>",
        "<R fill='hsl(24deg 100% 50% / 1)'/>",
        "<R style='fill:light-dark(rgb(255, 102, 0), blue)'/>",
        "<R style='--a:1;font:12px/2 a;FILL:var(--b,var(--c,rgb(255 102 0)))'/>",
        "<g color='#f60'><R fill='currentcolor'/></g>",
        "<style>:root{--a:#f60}/* } */.b{fill:var(--a,red)}</style><g style='--a:red'/><R class='a b'/>",
        "<style>#a{fill:#f60}rect,.a{fill:red}g rect#a{fill:red}</style><R id='a' class='a'/>",
        "<style>.b{fill:red}.a{fill:#f60}</style><R class='a b' fill='red'/>",
        "<style>svg>*{fill:#f60!important}</style><R style='fill:red'/>",
        "<style>@media screen{rect{fill:#f60}}@media print{rect{fill:red}}</style><R/>",
        "<linearGradient id='g'><stop stop-color='var(--a,#f60)'/></linearGradient><R style='fill:url(\"#g\")'/>",
        "<defs><R id='r'/></defs><use x:href='#r' fill='#f60'/>",
        "<defs><R id='r'/></defs><use xlink:href='#r' fill='#f60'/><desc>&nbsp;&lt;&copy;</desc>",
        &embedded("img/png", png(40)),
        &embedded("image/jpeg", png(40)),
        &embedded("application/octet-stream", svg("<R fill='var(--a,#f60)'/>")),
    ] {
        let (pixels, notices) = render(svg(inside)).unwrap();
        assert_eq!(
            (pixels.as_chunks().0[420], notices),
            (ORANGE, vec![]),
            "{inside}"
        );
    }
}

#[test]
fn encodings_line_ends_and_prologues_give_the_clean_frame() {
    let clean = svg(
        "<style>\ntext\n{fill:#f60}\n</style><text y='15' font-size='9'>Café\n&amp; thé</text>",
    );
    let latin1 = |text: &str| text.chars().map(|c| u8::try_from(c).unwrap()).collect();
    let declared = |encoding| format!("<?xml version='1.0' encoding='{encoding}'?>\n{clean}");
    let marked = format!("\u{feff}{}", declared("UTF-16"));
    let variants: [Vec<u8>; _] = [
        latin1(&declared("ISO-8859-1")),
        latin1(&declared("UTF-8")),
        latin1(&clean),
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        marked.clone().into(),
        clean.replace('\n', "\r\n").into(),
        clean.replace('\n', "\r").into(),
        format!("\n {}\n\x1a", declared("UTF-8")).into(),
        format!("<!--{}-->{clean}", "x".repeat(6000)).into(),
        format!("{}{clean}", "<!-- a -->\n".repeat(600)).into(),
        format!(
            "<!DOCTYPE svg [<!ENTITY e 'é'>]>{}",
            clean.replace('é', "&e;")
        )
        .into(),
    ];
    let expected = render(&clean).unwrap();
    assert!(expected.0.iter().any(|byte| *byte > 0));
    for (number, variant) in variants.iter().enumerate() {
        assert!(render(variant).ok().as_ref() == Some(&expected), "{number}");
    }
}

#[test]
fn css_transforms_equal_the_attribute() {
    let shape = |attributes: &str| {
        render(svg(&format!("<rect width='9' height='5' {attributes}/>"))).unwrap()
    };
    for (css, attribute) in [
        ("translate(6px, 3px)", "translate(6 3)"),
        (
            "translateX(20px) rotate(.25turn)",
            "translate(20) rotate(90)",
        ),
        ("translateY(4px) scaleX(200%)", "translate(0 4) scale(2 1)"),
        (
            "translate3d(8px,0,0) skewX(30deg)",
            "translate(8) skewX(30)",
        ),
        ("matrix(1, 0, 0, 2, 3, 4)", "matrix(1 0 0 2 3 4)"),
        ("none", ""),
    ] {
        let found = shape(&format!("transform='scale(3)' style='transform:{css}'"));
        assert!(found == shape(&format!("transform='{attribute}'")), "{css}");
    }
}

#[test]
fn what_is_left_out_is_named() {
    for (inside, code, name) in [
        ("<foreignObject/>", "tracks_ignored", "foreignObject"),
        ("<text>a 日</text>", "font_substituted", "lacks letters"),
        ("<flowRoot/>", "tracks_ignored", "flowRoot"),
        ("<use href='a.svg#b'/>", "tracks_ignored", "external"),
        (
            "<style>@import url(a.css);</style>",
            "tracks_ignored",
            "external",
        ),
        (
            "<style>g:not(.a){fill:red}</style>",
            "tracks_ignored",
            "g:not(.a)",
        ),
        (
            "<R style='--a:var(--a)' fill='var(--a)'/>",
            "tracks_ignored",
            "var(--a)",
        ),
        (
            "<R style='transform:translate(50%)'/>",
            "tracks_ignored",
            "50%",
        ),
        ("<R style='rotate:9deg'/>", "tracks_ignored", "rotate"),
        (
            "<R style='transform:scale(2);transform-box: fill-box'/>",
            "tracks_ignored",
            "fill-box",
        ),
        ("<R fill='ornage'/>", "tracks_ignored", "ornage"),
        (&embedded("image/png", "junk"), "tracks_ignored", "embeds"),
        ("<g><animate/></g>", "frames_skipped", "animation"),
        (
            "<style>@keyframes a{to{fill:red}}</style>",
            "frames_skipped",
            "animation",
        ),
        (
            "<text font-family='Gotham,sans-serif'>a</text>",
            "font_substituted",
            "`Gotham`",
        ),
        ("<text>\u{13000}</text>", "missing_glyph", "\u{13000}"),
    ] {
        let (_, notices) = render(svg(inside)).unwrap();
        let is_named =
            matches!(&notices[..], [one] if one.code == code && one.message.contains(name));
        assert!(is_named, "{inside}: {notices:?}");
    }
}

#[test]
fn installed_families_are_used() {
    let directory = tempfile::tempdir().unwrap();
    let font = include_bytes!("../../../../tests/fonts/bars.ttc");
    std::fs::write(directory.path().join("a.ttc"), font).unwrap();
    let library = Library::find(&FontPlaces::only(directory.path()), &Library::default());
    let text = TextEngine::with(&library.into());
    for (font, width) in [
        ("20px Bars", 4),
        ("bold 20px Bars", 16),
        ("20px Bars-Bold", 16),
    ] {
        let file = saved(svg(&format!(
            "<text y='18' fill='#f60' style='font:{font}'>A</text>"
        )));
        let svg = Svg::open(file.path(), 1000, &text).unwrap();
        let frame = svg.draw((40, 20)).unwrap();
        let ink = frame.planes[0]
            .data
            .chunks(4)
            .filter(|pixel| *pixel == ORANGE);
        assert_eq!((ink.count(), svg.notices), (width * 16, vec![]), "{font}");
    }
}

#[test]
fn a_poster_size_does_not_count_against_the_pixel_limit() {
    let file = saved(svg("").replace("viewBox", "width='3200mm' viewBox"));
    let video = probe_image(file.path(), 1000, &TextEngine::new())
        .unwrap()
        .video
        .unwrap();
    assert_eq!(
        (video.width, video.coded_width, video.coded_height),
        (12_094, 44, 22)
    );
}

#[test]
fn sixty_thousand_class_rules_fit_the_budget() {
    let all = |item: fn(u32) -> String| (0..60_000).map(item).collect::<String>();
    let rules = all(|n| format!(".c{n}{{fill:#f60}}"));
    let rects = all(|n| format!("<rect class='c{n}' width='1' height='1'/>"));
    let file = saved(svg(&format!("<style>{rules}</style>{rects}")));
    let frame = draw_svg(file.path(), (40, 20), 1000, &TextEngine::new()).unwrap();
    assert_eq!(frame.planes[0].data[..4], ORANGE);
}

#[test]
fn limits_are_named_with_their_values() {
    let nested = |depth| "<g>".repeat(depth) + &"</g>".repeat(depth);
    for (inside, value) in [
        (
            format!(
                "<style>a {}{{fill:red}}</style>{}",
                "g ".repeat(30),
                nested(60)
            ),
            "50000000",
        ),
        (nested(300), "256"),
        (embedded("image/png", png(51)), "1000"),
        (
            (0..5).fold(String::new(), |inner, _| embedded("", svg(&inner))),
            "4 levels",
        ),
    ] {
        let error = render(svg(&inside)).err();
        assert!(
            matches!(&error, Some(RenderError::Limit(why)) if why.contains(value)),
            "{value}: {error:?}"
        );
    }
}

#[test]
fn a_non_scaling_stroke_that_cannot_be_drawn_is_an_error() {
    let line = "<path d='M0 10H40' stroke='red' vector-effect='non-scaling-stroke'/>";
    for (inside, place) in [
        (
            format!("<marker id='m'><R/></marker><g style='marker-end:url(#m)'>{line}</g>"),
            "markers",
        ),
        (
            format!("<mask id='m'>{line}</mask><R mask='url(#m)'/>"),
            "mask",
        ),
        (
            format!("<pattern id='p' width='1' height='1'>{line}</pattern><R fill='url(#p)'/>"),
            "pattern",
        ),
        (embedded("image/svg+xml", svg(line)), "embedded SVG"),
        (
            format!(
                "<radialGradient id='g' fr='.2'><stop/><stop offset='1'/></radialGradient><R fill='url(#g)'/>{line}"
            ),
            "`fr`",
        ),
        (
            format!(
                "<defs><R id='r' transform='scale(.5)'/></defs><clipPath id='c'><use href='#r' x='5'/></clipPath>\
                 <g clip-path='url(#c)'>{line}</g>"
            ),
            "clip path",
        ),
        (
            format!(
                "<defs><g id='g'><R/></g></defs><filter id='f'><feImage href='#g'/></filter><R filter='url(#f)'/>{line}"
            ),
            "`feImage`",
        ),
    ] {
        let message = render(svg(&inside)).unwrap_err().to_string();
        assert!(
            message.contains("non-scaling-stroke") && message.contains(place),
            "{message}"
        );
    }
}

#[test]
fn a_non_scaling_stroke_equals_its_scaled_twin_among_other_content() {
    let others = format!(
        "{}<filter id='f'><feGaussianBlur stdDeviation='1'/></filter><circle cx='5' cy='5' r='3' filter='url(#f)'/>\
         <circle cx='34' cy='5' r='3' shape-rendering='crispEdges' stroke='blue' transform='scale(1 2)'/>",
        embedded("image/png", png(40))
    );
    let drawn = |stroke: &str| {
        let text = format!(
            "<text x='2' y='4' font-size='4' transform='scale(4)' fill='none' stroke='white' {stroke}>HO</text>"
        );
        render(svg(&format!("{others}{text}"))).unwrap().0
    };
    let fixed = drawn("stroke-width='2' vector-effect='non-scaling-stroke'");
    let twin = drawn("stroke-width='.5'");
    let worst = fixed.iter().zip(&twin).map(|(a, b)| a.abs_diff(*b)).max();
    // One of the four rows of samples in a pixel.
    assert!(worst <= Some(64), "{worst:?}");
}
