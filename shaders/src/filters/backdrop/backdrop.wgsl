// Filters of the canvas below a shape.

// `means` has one sample per cell.
fn kernel_mosaic(at: Site, means: Image, side: f32) -> vec4f {
    return nearest(means, floor(at.q / side));
}

fn kernel_backdrop(at: Site, sharp: vec4f, filtered: vec4f, mask: vec4f) -> vec4f {
    return mix(sharp, filtered, mask.a);
}
