// Cathode-ray tubes.

// The image position that a curved screen shows at this pixel.
fn curved(at: Site, curvature: vec2f) -> vec2f {
    let n = 2.0 * at.n - 1.0;
    return middle(at) + at.p * (1.0 + curvature * n.yx * n.yx);
}

// 1 on the screen, 0 on the bezel.
fn on_screen(at: Site, position: vec2f, radius: f32) -> f32 {
    return saturate(0.5 - rounded_box(position - middle(at), 0.5 * at.size, radius * at.u) / max(1.0, 2.0 * at.u));
}

const TV_CURVATURE = vec2f(0.03, 0.045);
const MONITOR_CURVATURE = vec2f(0.03, 0.05);

// `bar` is the vertical position of the hum bar, from 0 to 1.
fn kernel_sync(at: Site, image: Image, bar: f32, noise: u32, amount: f32) -> vec4f {
    let offset = 2.2 * wander(cell(at.q.y, line_pitch(at)) / 3.0, noise) + 26.0 * square(ss(0.06, 0.0, abs(at.n.y - bar)));
    return bilinear(image, curved(at, TV_CURVATURE * amount) + vec2f(offset * at.u * amount, 0.0));
}

fn kernel_receiver(at: Site, color: vec4f, y: vec4f, ghost: vec4f, chroma: vec4f, bar: f32, snow: f32, noise: u32, amount: f32) -> vec4f {
    let pitch = line_pitch(at);
    var c = y.r + 0.16 * amount * ghost.r + chroma.rgb * (1.0 - 0.28 * amount);
    c = (c + 0.08 * amount * (c - 0.5 * color.a)) * (1.0 + amount * vec3f(-0.03, 0.0, 0.04));
    c += snow * color.a * gaussian_noise(at.q / vec2f(max(1.0, 2.4 * at.u), pitch), noise);
    let lines = 1.0 - 0.11 * amount * (1.0 - cos(TAU * fract(at.q.y / (2.0 * pitch))));
    let gain = (1.0 + 0.1 * amount * bell(at.n.y - bar, 0.1)) * lines * vignette(at, 0.42 * amount, 0.4);
    return vec4f(c * (gain * on_screen(at, curved(at, TV_CURVATURE * amount), 70.0 * amount)), color.a);
}

// The light of one scan line, `offset` lines away. Bright lines are wider.
fn beam(color: vec4f, offset: f32) -> vec3f {
    let light = to_linear(straight(color));
    let sigma = 0.24 + 0.14 * sqrt(max3(light));
    // 0.85 is the mean weight of a line of half intensity.
    return light * (color.a * bell(offset, 1.4142136 * sigma) * (1.0 / 0.85));
}

// A scan line shows one row of the image, so only x is interpolated.
fn scan_line(image: Image, position: vec2f) -> vec4f {
    let x = position.x - 0.5;
    let centre = vec2f(floor(x), cell(position.y, 1.0)) + 0.5;
    return mix(nearest(image, centre), nearest(image, centre + vec2f(1.0, 0.0)), fract(x));
}

// The linear light of `bloom` on the curved screen. It is smooth, so it runs at the bloom's resolution.
fn kernel_monitor_glow(at: Site, bloom: Image, bloom_scale: f32, amount: f32) -> vec3f {
    return to_linear(straight(bilinear(bloom, curved(at, MONITOR_CURVATURE * amount) * bloom_scale)));
}

fn kernel_monitor(at: Site, image: Image, glow: vec4f, amount: f32) -> vec4f {
    let position = curved(at, MONITOR_CURVATURE * amount);
    let pitch = max(4.0, 4.5 * at.u);
    let offset = fract(position.y / pitch - 0.5);
    let above = position - vec2f(0.0, offset * pitch);
    let upper = beam(scan_line(image, above), offset) * ss(1.0, 0.8, offset);
    let lower = beam(scan_line(image, above + vec2f(0.0, pitch)), 1.0 - offset) * ss(0.0, 0.2, offset);
    let color = bilinear(image, position);
    var light = mix(to_linear(straight(color)), (upper + lower) * (1.0 / max(color.a, 1e-3)), 0.75 * amount);
    light += 0.16 * amount * glow.rgb;
    // Clipping comes first, so that the grille also shows on white.
    light = saturate(light);
    // An aperture grille of whole columns, which cannot beat with the pixel grid.
    let column = 3.0 * fract((cell(at.q.x, max(1.0, floor(at.u + 0.5))) + 0.5) / 3.0);
    let others = vec3f(abs(column - vec3f(0.5, 1.5, 2.5)) > vec3f(0.5));
    light *= (1.0 - 0.4 * amount * others) * (1.0 / (1.0 - 0.27 * amount));
    return with_alpha(to_gamma(light) * (vignette(at, 0.22 * amount, 0.5) * on_screen(at, position, 40.0 * amount)), color.a);
}

fn kernel_scanlines(at: Site, color: vec4f, pitch: f32, phase: f32, bar: f32, amount: f32) -> vec4f {
    let lines = 1.0 - 0.21 * amount * (1.0 - cos(TAU * fract((at.q.y - 0.5) / pitch + phase)));
    return shade(color, lines + 0.05 * amount * bell(at.n.y - bar, 0.07));
}
