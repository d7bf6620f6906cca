// Transitions that move B, or both A and B, along an axis.

fn kernel_shift(at: Site, a: Image, b: Image, a_offset: vec2f, b_offset: vec2f) -> vec4f {
    if max2(abs(at.p - b_offset) - 0.5 * at.size) < 0.0 {
        return nearest(b, at.origin + at.q - b_offset);
    }
    return nearest(a, at.origin + at.q - a_offset);
}
