// What lies round a picture: rounded corners and a border, then a shadow.
//
// in         premultiplied RGBA, gamma-encoded; for a shadow the blurred picture too
// out        the same
// cost       frame 1 tap, shadow 5, of them 4 where the picture is not opaque
// prelude    common/fullscreen.wgsl
// host       shaders::programs::frame::Frame (176 bytes)
// reference  shaders::programs::frame; both must agree with tests/golden/*.png

struct Frame {
    // Left, top, right and bottom of the box in pixels.
    edges: vec4<f32>,
    // The border's or the shadow's colour, premultiplied.
    color: vec4<f32>,
    // How far the shadow lies right of and below what casts it, in pixels.
    offset: vec2<f32>,
    // Radius of the corners in pixels.
    radius: f32,
    // Width of the border in pixels.
    width: f32,
    // Whether what is outside the box is cut off, 1 or 0.
    clips: u32,
    // Pixels for each one of the blurred picture, which may be smaller.
    scale: f32,
    // Keeps the size a multiple of 16.
    padding: vec2<u32>,
    // x: the number of a `MaskShape`, or 0.
    mask: vec4<u32>,
    // xy: the right half of a polygonal mask.
    vertices: array<vec4<f32>, 6>,
}

@group(0) @binding(0) var<uniform> params: Frame;
@group(0) @binding(1) var picture: texture_2d<f32>;
// The blurred picture, for a shadow.
@group(0) @binding(2) var soft: texture_2d<f32>;

fn over(above: vec4<f32>, below: vec4<f32>) -> vec4<f32> {
    return above + below * (1.0 - above.a);
}

// The signed distances of mask.rs.
fn heart(at: vec2<f32>) -> f32 {
    let p = vec2<f32>(at.x * 0.6036, 0.5518 - at.y * 0.6036);
    if p.x + p.y > 1.0 {
        return (length(p - vec2<f32>(0.25, 0.75)) - 0.3536) / 0.6036;
    }
    let foot = vec2<f32>(max(p.x + p.y, 0.0) / 2.0);
    return min(length(p - vec2<f32>(0.0, 1.0)), length(p - foot)) * sign(p.x - p.y) / 0.6036;
}

fn polygon(at: vec2<f32>) -> f32 {
    var nearest = 1e30;
    var side = 1.0;
    for (var n = 0u; n < 5u; n++) {
        let a = params.vertices[n].xy;
        let b = params.vertices[n + 1u].xy;
        let edge = b - a;
        let p = at - a;
        let along = clamp(dot(p, edge) / max(dot(edge, edge), 1e-9), 0.0, 1.0);
        nearest = min(nearest, length(p - edge * along));
        if ((a.y > at.y) != (b.y > at.y)) && ((edge.x * p.y - edge.y * p.x) * edge.y > 0.0) {
            side = -side;
        }
    }
    return nearest * side;
}

fn mask_distance(pixel: vec2<f32>) -> f32 {
    let size = params.edges.zw - params.edges.xy;
    let half = max(min(size.x, size.y) / 2.0, 1e-3);
    let p = (pixel - (params.edges.xy + params.edges.zw) / 2.0) / half;
    let at = vec2<f32>(abs(p.x), p.y);
    switch params.mask.x {
        case 1u: { return (length(at) - 1.0) * half; }
        case 2u: { return heart(at) * half; }
        default: { return polygon(at) * half; }
    }
}

// The part of a pixel that lies in the box, made smaller by `inset` on every side.
fn coverage(pixel: vec2<f32>, inset: f32) -> f32 {
    if params.mask.x != 0u {
        return clamp(0.5 - mask_distance(pixel) - inset, 0.0, 1.0);
    }
    let half = (params.edges.zw - params.edges.xy) / 2.0 - inset;
    let radius = max(params.radius - inset, 0.0);
    let corner = abs(pixel - (params.edges.xy + params.edges.zw) / 2.0) - half + radius;
    let outside = length(max(corner, vec2<f32>(0.0)));
    return clamp(0.5 - (outside + min(max(corner.x, corner.y), 0.0) - radius), 0.0, 1.0);
}

@fragment
fn fs_frame(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    let content = textureLoad(picture, vec2<i32>(floor(position.xy)), 0);
    let outer = coverage(position.xy, 0.0);
    let ring = outer - min(coverage(position.xy, params.width), outer);
    // `Border::draw` explains this.
    let clips = params.clips != 0u;
    let depth = min(position.xy - params.edges.xy, params.edges.zw - position.xy);
    let outline = select(0.0, saturate(0.5 + min(depth.x, depth.y)), clips);
    let filled = max(max(outline, outer), max(content.a, 1e-4));
    let kept = (select(filled, outer, clips) - params.color.a * ring) / filled;
    return params.color * ring + content * kept;
}

fn alpha_at(at: vec2<i32>) -> f32 {
    let size = vec2<i32>(textureDimensions(soft));
    if any(at < vec2<i32>(0)) || any(at >= size) {
        return 0.0;
    }
    return textureLoad(soft, at, 0).a;
}

@fragment
fn fs_shadow(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    let picture_here = textureLoad(picture, vec2<i32>(floor(position.xy)), 0);
    if picture_here.a >= 1.0 {
        return picture_here;
    }
    // A reduced blur has a margin: see fs_halve.
    let place = (position.xy - params.offset - 2.0) / params.scale + 1.5;
    let base = floor(place);
    let part = place - base;
    let first = vec2<i32>(base);
    let above = mix(alpha_at(first), alpha_at(first + vec2<i32>(1, 0)), part.x);
    let below = mix(alpha_at(first + vec2<i32>(0, 1)), alpha_at(first + vec2<i32>(1, 1)), part.x);
    let shadow = params.color * mix(above, below, part.y);
    return over(picture_here, shadow);
}
