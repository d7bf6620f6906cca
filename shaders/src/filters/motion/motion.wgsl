// What motions do to the pixels of a whole element.

// The band has darker flanks, or it would not show on white.
fn kernel_shimmer(at: Site, color: vec4f, position: f32) -> vec4f {
    let x = dot(at.n, vec2f(1.0, 0.35) / 1.35) - position;
    return shade(screen(color, vec3f(0.75 * bell(x, 0.09))), 1.0 - 0.25 * bell(abs(x) - 0.14, 0.06));
}

// A slice is its top and bottom from 0 to 1, and its offset.
fn slice_offset(at: Site, slice: vec3f) -> f32 { return select(0.0, slice.z, (at.n.y >= slice.x) & (at.n.y < slice.y)); }

fn kernel_tear(at: Site, image: Image, split: f32, slices: array<vec3f, 2>) -> vec4f {
    let position = at.origin + at.q - vec2f(slice_offset(at, slices[0]) + slice_offset(at, slices[1]), 0.0);
    let aside = vec2f(split, 0.0);
    return split_channels(nearest(image, position + aside), nearest(image, position), nearest(image, position - aside));
}

// When each point evaporates, and which way it drifts.
fn kernel_vapour(at: Site, unit: f32, noise: u32) -> vec3f {
    let delay = 0.65 * full_fbm(at.q / (120.0 * unit), noise) + 0.35 * saturate(at.n.y);
    return vec3f(delay, 2.0 * value_noise(at.q / (60.0 * unit), salted(noise, 4u)) - 1.0, 0.0);
}

fn kernel_evaporate(at: Site, image: Image, vapour: vec4f, rise: f32, progress: f32) -> vec4f {
    let gone = ramp(vapour.x, 0.18, progress);
    if gone >= 1.0 {
        return vec4f(0.0);
    }
    return bilinear(image, at.origin + at.q + vec2f(0.2 * vapour.y, 1.0) * (rise * gone * gone)) * (1.0 - gone);
}

fn kernel_dim(at: Site, color: vec4f, gain: f32) -> vec4f { return shade(color, gain); }

// The image at `point` after the projective map with the rows x, y and w.
fn mapped(image: Image, point: vec3f, x: vec3f, y: vec3f, w: vec3f) -> vec4f {
    return bilinear(image, vec2f(dot(x, point), dot(y, point)) * (1.0 / max(dot(w, point), 1e-3)));
}

// The mean of four poses, each a map of three rows.
fn kernel_streak(at: Site, image: Image, rows: array<vec3f, 12>) -> vec4f {
    let point = vec3f(at.origin + at.q, 1.0);
    let early = mapped(image, point, rows[0], rows[1], rows[2]) + mapped(image, point, rows[3], rows[4], rows[5]);
    let late = mapped(image, point, rows[6], rows[7], rows[8]) + mapped(image, point, rows[9], rows[10], rows[11]);
    return 0.25 * (early + late);
}

// As `mapped`, but transparent outside the image, of which a pose near edge-on shows far more than its edges.
fn mapped_inside(image: Image, point: vec3f, x: vec3f, y: vec3f, w: vec3f) -> vec4f {
    let weight = dot(w, point);
    let position = vec2f(dot(x, point), dot(y, point)) * (1.0 / max(weight, 1e-3));
    let centre = 0.5 * extent(image);
    if max(1e-3 - weight, max2(abs(position - centre) - centre)) > 0.0 {
        return vec4f(0.0);
    }
    return bilinear(image, position);
}

fn mean_of_poses(at: Site, image: Image, rows: array<vec3f, 12>) -> vec4f {
    let point = vec3f(at.origin + at.q, 1.0);
    let early = mapped_inside(image, point, rows[0], rows[1], rows[2]) + mapped_inside(image, point, rows[3], rows[4], rows[5]);
    let late = mapped_inside(image, point, rows[6], rows[7], rows[8]) + mapped_inside(image, point, rows[9], rows[10], rows[11]);
    return 0.25 * (early + late);
}

// The first four poses of a path.
fn kernel_streak_poses(at: Site, image: Image, rows: array<vec3f, 12>) -> vec4f { return mean_of_poses(at, image, rows); }

// Four more, which are a `share` of all so far.
fn kernel_streak_more_poses(at: Site, mean: vec4f, image: Image, rows: array<vec3f, 12>, share: f32) -> vec4f {
    return mix(mean, mean_of_poses(at, image, rows), share);
}
