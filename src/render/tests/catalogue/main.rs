//! Effects, motions and transitions, from composition to pixels. Expected values follow from each item's definition,
//! never from the renderer's output.
#![expect(
    clippy::unwrap_used,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "test set-up and pixel coordinates"
)]

mod characters;
mod clip;
mod cropping;
mod effects;
mod luma_key;
mod measure;
mod motion;
mod rules;
mod scrolling;
mod transition;
