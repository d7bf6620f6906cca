// Halftone screens. `tones` is the image reduced by `scale`.

struct ScreenCell {
    // The sample at the cell's centre.
    tone: vec4f,
    // Pixels from there, along the screen's axes.
    offset: vec2f,
}

fn screen_cell(at: Site, tones: Image, scale: f32, pitch: f32, axis: vec2f) -> ScreenCell {
    let p = rotate(at.q, axis);
    let centre = (cell2(p, vec2f(pitch)) + 0.5) * pitch;
    let tone = bilinear(tones, rotate(centre, vec2f(axis.x, -axis.y)) * scale);
    return ScreenCell(tone, abs(p - centre));
}

// Straight colour. It is unreliable where the image is nearly transparent, and tends to paper there.
fn on_paper(tone: vec4f) -> vec3f { return 1.0 - (tone.a - tone.rgb) / max(tone.a, 0.5); }

// Coverage by a disc of `area` pixels. Anti-aliasing adds π/12 pixels, which would darken fine screens, so the radius
// is reduced by that much.
fn disc_of_area(offset: vec2f, area: f32) -> f32 {
    let squared = area * (1.0 / PI);
    let radius = select(sqrt(max(squared - 1.0 / 12.0, 0.0)), squared * (2.0 - 1.5 * squared), squared < 1.0 / 3.0);
    return stripe(length(offset), 2.0 * radius);
}

// Dots grow until they touch; darker tones are holes at the corners of the cells.
fn ink_coverage(ink: f32, offset: vec2f, pitch: f32) -> f32 {
    let area = saturate(ink * sqrt(sqrt(saturate(ink))));
    let spot = disc_of_area(offset, area * pitch * pitch);
    let hole = disc_of_area(0.5 * pitch - offset, (1.0 - area) * pitch * pitch);
    return mix(spot, 1.0 - hole, ss(0.7, 0.87, area));
}

fn kernel_single_ink(at: Site, color: vec4f, tones: Image, scale: f32, pitch: f32, ink: vec3f, amount: f32) -> vec4f {
    let own = screen_cell(at, tones, scale, pitch, vec2f(0.70710678));
    let paper = vec3f(250.0, 247.0, 240.0) / 255.0;
    return paint(color, mix(paper, ink, ink_coverage(1.0 - luma(on_paper(own.tone)), own.offset, pitch)), amount);
}

// The colour separation, at the resolution of the tones.
fn black_ink(tone: vec4f) -> f32 { return 0.8 * (1.0 - max3(on_paper(tone))); }

fn kernel_black_plate(at: Site, tone: vec4f) -> vec3f {
    return vec3f(black_ink(tone));
}

fn kernel_color_plates(at: Site, tone: vec4f) -> vec3f {
    let white = 1.0 - black_ink(tone);
    return (white - on_paper(tone)) * (1.0 / white);
}

// Screens at 15°, 75°, 0° and 45°. The transmittances of the plates multiply.
fn kernel_cmyk(at: Site, color: vec4f, cmy: Image, k: Image, scale: f32, pitch: f32, amount: f32) -> vec4f {
    let cyan = screen_cell(at, cmy, scale, pitch, vec2f(0.96592583, 0.25881905));
    let magenta = screen_cell(at, cmy, scale, pitch, vec2f(0.25881905, 0.96592583));
    let yellow = screen_cell(at, cmy, scale, pitch, vec2f(1.0, 0.0));
    let black = screen_cell(at, k, scale, pitch, vec2f(0.70710678));
    let print = vec3f(253.0, 251.0, 245.0) / 255.0
        * mix(vec3f(1.0), vec3f(0.0, 0.66, 0.92), ink_coverage(cyan.tone.r, cyan.offset, pitch))
        * mix(vec3f(1.0), vec3f(0.92, 0.05, 0.52), ink_coverage(magenta.tone.g, magenta.offset, pitch))
        * mix(vec3f(1.0), vec3f(1.0, 0.93, 0.05), ink_coverage(yellow.tone.b, yellow.offset, pitch))
        * mix(vec3f(1.0), vec3f(0.09, 0.09, 0.1), ink_coverage(black.tone.r, black.offset, pitch));
    return paint(color, print, amount);
}
