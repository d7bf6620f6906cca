// An outline around the opaque parts of an image.

// A faint matte is no part of it.
fn kernel_silhouette(at: Site, color: vec4f) -> f32 { return saturate(5.0 * color.a - 2.0); }

// Pixels inside the outline's edge, from a silhouette that is blurred by `sigma`. At a distance d from a straight edge,
// that is the normal distribution's tail beyond d / sigma, which Abramowitz and Stegun's formula 26.2.22 inverts.
fn kernel_clearance(at: Site, blurred: vec4f, sigma: f32, width: f32) -> f32 {
    // The blur ends at three sigmas, and lacks the tail beyond.
    let tail = min(blurred.r + 0.00135, 0.5);
    let t = sqrt(-1.3862944 * log2(tail));
    return width - sigma * (t - (2.30753 + 0.27061 * t) / (1.0 + t * (0.99229 + 0.04481 * t)));
}

fn kernel_outline(at: Site, color: vec4f, clearance: vec4f, tint: vec3f, opacity: f32) -> vec4f {
    return color + vec4f(tint, opacity) * (saturate(clearance.r + 0.5) * (1.0 - color.a));
}
