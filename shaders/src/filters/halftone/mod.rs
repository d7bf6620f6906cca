//! Halftone screens.

use crate::catalogue::Look;
use crate::filter::{Filter, Node, kernels};

/// A print in one `ink`, or in CMYK.
pub(crate) fn print(look: &Look, ink: Option<[u8; 3]>) -> Filter {
    let pitch = ((3.0 + 9.0 * look.intensity) * look.unit).max(4.0);
    let (color, tones) = (Node::source(), Node::source().reduce(pitch / 2.0));
    let (scale, amount) = (tones.scale(), (4.0 * look.intensity).min(1.0));
    match ink.map(|ink| ink.map(|code| f64::from(code) / 255.0)) {
        Some(ink) => kernels::SingleInk {
            color,
            tones,
            scale,
            pitch,
            ink,
            amount,
        }
        .finish(),
        None => kernels::Cmyk {
            color,
            cmy: kernels::ColorPlates {
                tone: tones.clone(),
            }
            .node(),
            k: kernels::BlackPlate { tone: tones }.node(),
            scale,
            pitch,
            amount,
        }
        .finish(),
    }
}
