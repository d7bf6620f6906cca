// Masking by a track matte: https://www.w3.org/TR/css-masking-1/#MaskValues

// `luminance` and `inverted` are 0 or 1. The mask is premultiplied, so its luminance includes its alpha.
fn kernel_matte(at: Site, color: vec4f, mask: vec4f, luminance: f32, inverted: f32) -> vec4f {
    return color * abs(inverted - mix(mask.a, luma(mask.rgb), luminance));
}
