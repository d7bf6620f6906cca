// Gaussian blurs: a pass across, a pass down. Strong ones work on a picture that was halved before, and is enlarged again.
//
// in         premultiplied RGBA, gamma-encoded
// out        the same
// cost       halve 4 taps, blur up to 49, enlarge 4, sharpen 2
// prelude    common/fullscreen.wgsl
// host       shaders::programs::blur::Blur (32 bytes)
// reference  shaders::programs::blur; both must agree with tests/golden/*.png

struct Blur {
    // The direction of the blur.
    step: vec2<i32>,
    // The last column and row that are read.
    last: vec2<i32>,
    // Standard deviation in pixels.
    sigma: f32,
    // How often the difference to the blurred picture is added.
    amount: f32,
    // Pixels of the result for each one that is read, when it is enlarged.
    scale: f32,
    // Keeps the size a multiple of 16.
    padding: f32,
}

@group(0) @binding(0) var<uniform> params: Blur;
@group(0) @binding(1) var picture: texture_2d<f32>;
// The blurred picture, for sharpening.
@group(0) @binding(2) var soft: texture_2d<f32>;

fn texel(at: vec2<i32>) -> vec4<f32> {
    return textureLoad(picture, clamp(at, vec2<i32>(0), params.last), 0);
}

// Adds one texel on every side, which holds the true edge for the blur to repeat. After halving to 1 / scale, the
// margin is 2 - 2 / scale texels.
@fragment
fn fs_halve(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    let at = vec2<i32>(floor(position.xy)) * 2 - 2;
    let top = texel(at) + texel(at + vec2<i32>(1, 0));
    let bottom = texel(at + vec2<i32>(0, 1)) + texel(at + vec2<i32>(1, 1));
    return (top + bottom) / 4.0;
}

@fragment
fn fs_blur(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    let at = vec2<i32>(floor(position.xy));
    let radius = i32(ceil(3.0 * params.sigma));
    var sum = texel(at);
    var total = 1.0;
    for (var n = 1; n <= radius; n++) {
        let distance = f32(n) / params.sigma;
        let weight = exp(-distance * distance / 2.0);
        sum += weight * (texel(at - n * params.step) + texel(at + n * params.step));
        total += 2.0 * weight;
    }
    return sum / total;
}

@fragment
fn fs_enlarge(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    let place = (position.xy - 2.0) / params.scale + 1.5;
    let base = floor(place);
    let part = place - base;
    let first = vec2<i32>(base);
    let top = mix(texel(first), texel(first + vec2<i32>(1, 0)), part.x);
    let bottom = mix(texel(first + vec2<i32>(0, 1)), texel(first + vec2<i32>(1, 1)), part.x);
    return mix(top, bottom, part.y);
}

@fragment
fn fs_sharpen(@builtin(position) position: vec4<f32>) -> @location(0) vec4<f32> {
    let at = vec2<i32>(floor(position.xy));
    let own = texel(at);
    let sharp = own.rgb + params.amount * (own.rgb - textureLoad(soft, at, 0).rgb);
    return vec4<f32>(clamp(sharp, vec3<f32>(0.0), vec3<f32>(own.a)), own.a);
}
