//! RGB split on the CPU.

use crate::cpu::simd::single;
use crate::cpu::{Rows, weighted_sum};
use crate::programs::trail::cpu::lighten;
use crate::simd;

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "positions in a padded row"
)]
pub(crate) fn split(input: Rows, shift: f64) -> Rows {
    let (width, has_alpha) = (input.width, input.has_alpha());
    let margin = shift.abs().ceil() as usize + 1;
    let pad = move |padded: &mut [f32], channel: &[f32]| {
        padded[..margin].fill(channel[0]);
        padded[margin..margin + width].copy_from_slice(channel);
        padded[margin + width..].fill(channel[width - 1]);
    };
    let sample = move |out: &mut [f32], padded: &[f32], shift: f64| {
        let start = margin as f64 + shift;
        let fraction = single(start.fract());
        weighted_sum(
            out,
            padded[start as usize..]
                .windows(width)
                .zip([1.0 - fraction, fraction]),
        );
    };
    let (mut padded, mut shifted) = (vec![0.0; width + 2 * margin], vec![0.0; width]);
    input.map(move |_, [red, _, blue, alpha]| {
        for (channel, shift) in [(red, shift), (blue, -shift)] {
            pad(&mut padded, channel);
            sample(channel, &padded, shift);
        }
        if has_alpha {
            pad(&mut padded, alpha);
            for shift in [shift, -shift] {
                sample(&mut shifted, &padded, shift);
                simd!(lighten(alpha, &shifted, 1.0));
            }
        }
    })
}
