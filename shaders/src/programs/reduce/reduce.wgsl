// The tent filter through the bilinear sampler: one fetch weighs 2x2 texels. Wide tents read a mip level.
//
// in         premultiplied RGBA, or 8-bit Y, U and V planes, which are converted after filtering
// out        premultiplied RGBA on the target's pixel grid, without edge coverage
// cost       PAIRS_X x PAIRS_Y fetches, 16 at most; half as many again for chroma
// prelude    common/fullscreen.wgsl
// host       shaders::programs::reduce::Reduce, which documents the fields

struct Reduce {
    texel_u: vec4<f32>,
    texel_v: vec4<f32>,
    texels: vec4<f32>,
    texel_size: vec4<f32>,
    matrix: array<vec4<f32>, 3>,
    site: vec2<f32>,
    padding: vec2<f32>,
}

// The radius rounded up, 1 to 4: texel pairs along each axis.
override PAIRS_X: i32 = 1;
override PAIRS_Y: i32 = 1;
// 1 for NV12, whose chroma texture is bound as both U and V.
override V_CHANNEL: i32 = 0;

@group(0) @binding(0) var<uniform> params: Reduce;
@group(0) @binding(1) var picture: texture_2d<f32>;
@group(0) @binding(2) var chroma_u: texture_2d<f32>;
@group(0) @binding(3) var chroma_v: texture_2d<f32>;
@group(0) @binding(8) var bilinear: sampler;

// Fetch positions and normalised weights along one axis.
struct Taps {
    count: i32,
    positions: vec4<f32>,
    weights: vec4<f32>,
}

fn taps(count: i32, centre: f32, radius: f32, limits: vec2<f32>, texel_size: f32) -> Taps {
    var positions = vec4<f32>(centre);
    var weights = vec4<f32>(1.0);
    if count > 1 {
        let first = floor(centre - radius + 0.5) + vec4<f32>(0.5, 2.5, 4.5, 6.5);
        let second = max(radius - abs(first + 1.0 - centre), vec4<f32>(0.0));
        weights = max(radius - abs(first - centre), vec4<f32>(0.0)) + second;
        positions = first + second / max(weights, vec4<f32>(1e-6));
        weights /= dot(weights, vec4<f32>(1.0));
    }
    return Taps(count, clamp(positions, limits.xxxx + 0.5, limits.yyyy + 0.5) * texel_size, weights);
}

fn fetch(plane: texture_2d<f32>, x: f32, y: f32) -> vec4<f32> {
    return textureSampleLevel(plane, bilinear, vec2<f32>(x, y), 0.0);
}

// The counts are pipeline constants, so these branches compile away.
fn filter_row(plane: texture_2d<f32>, x: Taps, y: f32) -> vec4<f32> {
    var sum = x.weights.x * fetch(plane, x.positions.x, y);
    if x.count > 1 { sum += x.weights.y * fetch(plane, x.positions.y, y); }
    if x.count > 2 { sum += x.weights.z * fetch(plane, x.positions.z, y); }
    if x.count > 3 { sum += x.weights.w * fetch(plane, x.positions.w, y); }
    return sum;
}

fn filter_plane(plane: texture_2d<f32>, x: Taps, y: Taps) -> vec4<f32> {
    var sum = y.weights.x * filter_row(plane, x, y.positions.x);
    if y.count > 1 { sum += y.weights.y * filter_row(plane, x, y.positions.y); }
    if y.count > 2 { sum += y.weights.z * filter_row(plane, x, y.positions.z); }
    if y.count > 3 { sum += y.weights.w * filter_row(plane, x, y.positions.w); }
    return sum;
}

fn texel_point(position: vec2<f32>) -> vec2<f32> {
    let pixel = vec3<f32>(position, 1.0);
    return vec2<f32>(dot(params.texel_u.xyz, pixel), dot(params.texel_v.xyz, pixel));
}

fn first_plane(point: vec2<f32>) -> vec4<f32> {
    let x = taps(PAIRS_X, point.x, params.texel_u.w, params.texels.xz, params.texel_size.x);
    let y = taps(PAIRS_Y, point.y, params.texel_v.w, params.texels.yw, params.texel_size.y);
    return filter_plane(picture, x, y);
}

@fragment
fn fs_rgba(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    return first_plane(texel_point(position.xy));
}

@fragment
fn fs_planes(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    let point = texel_point(position.xy);
    let chroma = (point - params.site) * 0.5 + 0.25;
    let limits = floor(params.texels * 0.5);
    let x = taps((PAIRS_X + 1) / 2, chroma.x, params.texel_u.w * 0.5, limits.xz, params.texel_size.z);
    let y = taps((PAIRS_Y + 1) / 2, chroma.y, params.texel_v.w * 0.5, limits.yw, params.texel_size.w);
    let yuv = vec4<f32>(first_plane(point).r, filter_plane(chroma_u, x, y).r, filter_plane(chroma_v, x, y)[V_CHANNEL], 1.0);
    return vec4<f32>(dot(params.matrix[0], yuv), dot(params.matrix[1], yuv), dot(params.matrix[2], yuv), 1.0);
}
