// Digital errors.

fn wrapped_split(image: Image, position: vec2f, split: f32) -> vec4f {
    let aside = vec2f(split, 0.0);
    return split_channels(wrapped(image, position + aside), wrapped(image, position), wrapped(image, position - aside));
}

fn kernel_glitch(at: Site, image: Image, strength: f32, slice_height: f32, tear: f32, jump: f32, noise: u32) -> vec4f {
    let slice = random(vec2f(cell(at.q.y, slice_height), 0.0), noise);
    let block = random(cell2(at.q, vec2f(96.0, 48.0) * at.u), salted(noise, 1u));
    let fault = block.x / strength;
    var position = at.q + vec2f(select(0.0, (2.0 * slice.y - 1.0) * tear, slice.x < 0.35), jump);
    position += select(vec2f(0.0), (block.yz - 0.5) * (600.0 * at.u), fault < 0.06);
    var color = wrapped_split(image, position, 14.0 * at.u * strength);
    if (fault >= 0.06) & (fault < 0.1) {
        color = select(color.rbga, vec4f(color.a - color.rgb, color.a), fault < 0.08);
    }
    let line = random(vec2f(cell(at.q.y, line_pitch(at)), 0.0), salted(noise, 2u));
    return shade(color, 1.0 + select(0.0, 0.25 * strength * (2.0 * line.y - 1.0), line.x < 1.0 / 24.0));
}

fn kernel_signal_glitch(at: Site, image: Image, strength: f32, band_height: f32, jitter: vec2f, split: f32, noise: u32) -> vec4f {
    // Wide bands, thin slices and single lines tear independently.
    let band = random(vec2f(cell(at.q.y, band_height), 0.0), noise);
    let slice = random(vec2f(cell(at.q.y, 0.17 * band_height), 1.0), noise);
    let row = cell(at.q.y, 2.0 * line_pitch(at));
    let line = random(vec2f(row, 2.0), noise);
    let is_torn = band.x < 0.45 * strength;
    let is_sliced = slice.x < 0.2 * strength;
    let tear = select(0.0, 260.0 * (band.y - 0.5) + 30.0 * (line.x - 0.5), is_torn) + select(0.0, 420.0 * (slice.y - 0.5), is_sliced);
    let position = at.q + jitter + vec2f(tear * at.u * strength, 0.0);
    let aside = vec2f(select(split, 2.5 * split, is_torn | is_sliced), 0.0);
    // Red against cyan, as on a misconverged display.
    let red = nearest(image, floor(position + aside + 0.0137));
    let cyan = nearest(image, floor(position - aside + 0.0137));
    var color = split_channels(red, cyan, cyan);
    let static_noise = random(vec2f(cell(at.q.x, 3.0 * line_pitch(at)), row), salted(noise, 1u)).x;
    color = paint(color, vec3f(static_noise), strength * select(0.06, 0.5, is_sliced & (slice.z < 0.3)));
    let cast_color = select(vec3f(0.0, 0.5, 0.45), vec3f(0.55, 0.0, 0.4), band.z < 0.15);
    color = screen(color, cast_color * select(0.0, 0.6 * strength, is_torn & (band.z < 0.3)));
    return shade(color, 1.0 - 0.5 * strength * fract(0.5 * row));
}

// Runs once per quarter of a macroblock of `side` pixels. Red: whether it is corrupt. Green: whether it is split.
fn kernel_corruption(at: Site, side: f32, threshold: f32, noise: u32) -> vec3f {
    let block = floor(at.q / side);
    let is_split = random(block, noise).x < 0.3;
    let own = select(block, floor(2.0 * at.q / side) / 2.0, is_split);
    return vec3f(f32(fbm(own / 6.0, salted(noise, 1u)) > threshold), f32(is_split), 0.0);
}

// `map` and `means` have one sample per quarter of a macroblock.
fn kernel_macroblocks(at: Site, color: vec4f, map: Image, means: Image, recent: Image, old: Image, side: f32, smear: f32, noise: u32) -> vec4f {
    let quarter = floor(at.q * (2.0 / side));
    let state = nearest(map, quarter);
    if state.r < 0.5 {
        return color;
    }
    let centre = select(2.0 * floor(0.5 * quarter) + 1.0, quarter + 0.5, state.g > 0.5);
    let kind = random(centre, noise);
    let vector = 2.0 * random(centre, salted(noise, 1u)).xy - 1.0;
    if kind.x < 0.45 {
        let position = at.q + floor(vector * smear);
        return select(nearest(recent, position), nearest(old, position), kind.y < 0.5);
    }
    if kind.x < 0.7 {
        // Quantisation error. True steps would turn a rounding difference between backends into a visible one.
        let mean = bilinear(means, centre);
        return vec4f(mean.rgb + vec3f(vector, 2.0 * kind.z - 1.0) * (mean.a / 22.0), mean.a);
    }
    if kind.x < 0.9 {
        return nearest(means, quarter);
    }
    return vec4f(color.rgb + color.a * iq_to_rgb(select(vec2f(0.22), vec2f(-0.22), vector < vec2f(0.0))), color.a);
}

fn kernel_memories(at: Site, a: Image, b: Image, strength: f32, share: f32, noise: u32) -> vec4f {
    let block = cell2(at.q, max(vec2f(72.0, 30.0) * at.u, vec2f(3.0)));
    let jump = random(block, noise);
    let offset = (2.0 * jump.yz - 1.0) * vec2f(160.0, 20.0) * at.u * strength;
    let position = at.origin + at.q + select(vec2f(0.0), offset, jump.x < 0.7 * strength);
    if random(block, salted(noise, 1u)).x < share {
        return wrapped_split(b, position, 18.0 * at.u * strength);
    }
    return wrapped_split(a, position, 18.0 * at.u * strength);
}
