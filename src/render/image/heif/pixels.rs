//! Strict decoding, without which newer versions of libheif leave a damaged or missing tile black and report success.
#![expect(
    unsafe_code,
    reason = "libheif-rs 0.20 frees the decoding options before libheif reads them"
)]

use std::ptr;

use image::RgbaImage;
use libheif_rs::{HeifError, HeifErrorSubCode};
use libheif_sys as sys;

use super::invalid;
use crate::RenderError;

/// The primary image of a file, which must have its declared size. libheif must be initialised.
pub(super) fn decode(bytes: &[u8], width: u32, height: u32) -> Result<RgbaImage, RenderError> {
    let decoded = Decoded::new(bytes, Mode::Strict).or_else(|error| match error.sub_code {
        // Strict decoding also rejects these, which leave the pixels intact.
        HeifErrorSubCode::UnknownNclxColorPrimaries
        | HeifErrorSubCode::UnknownNclxTransferCharacteristics
        | HeifErrorSubCode::UnknownNclxMatrixCoefficients => Decoded::new(bytes, Mode::Lenient),
        _ => Err(error),
    });
    let image = decoded.map_err(|error| invalid(error.message))?.to_rgba();
    image
        .filter(|image| image.dimensions() == (width, height))
        .ok_or_else(|| {
            invalid(format!(
                "its pixels do not match its declared size of {width}×{height}"
            ))
        })
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Strict,
    Lenient,
}

/// An image that libheif has decoded. It owns its pixels.
struct Decoded(*mut sys::heif_image);

impl Decoded {
    fn new(bytes: &[u8], mode: Mode) -> Result<Self, HeifError> {
        let check = HeifError::from_heif_error;
        let mut handle = ptr::null_mut();
        let mut image = ptr::null_mut();
        // SAFETY: libheif allocates with `new`, which never returns null. Each step runs only if the previous one
        // succeeded. The context borrows `bytes`, and is freed last, after `check` has copied its error message.
        unsafe {
            let context = sys::heif_context_alloc();
            // A task has one slot.
            sys::heif_context_set_max_decoding_threads(context, 0);
            let options = sys::heif_decoding_options_alloc();
            (*options).strict_decoding = u8::from(mode == Mode::Strict);
            let read = sys::heif_context_read_from_memory_without_copy(
                context,
                bytes.as_ptr().cast(),
                bytes.len(),
                ptr::null(),
            );
            let result = check(read)
                .and_then(|()| {
                    check(sys::heif_context_get_primary_image_handle(
                        context,
                        &raw mut handle,
                    ))
                })
                .and_then(|()| {
                    check(sys::heif_decode_image(
                        handle,
                        &raw mut image,
                        sys::heif_colorspace_heif_colorspace_RGB,
                        sys::heif_chroma_heif_chroma_interleaved_RGBA,
                        options,
                    ))
                });
            sys::heif_decoding_options_free(options);
            if !handle.is_null() {
                sys::heif_image_handle_release(handle);
            }
            sys::heif_context_free(context);
            result.map(|()| Self(image))
        }
    }

    fn to_rgba(&self) -> Option<RgbaImage> {
        let channel = sys::heif_channel_heif_channel_interleaved;
        let mut stride = 0;
        // SAFETY: the image is valid until `self` is dropped.
        let (data, width, height) = unsafe {
            (
                sys::heif_image_get_plane_readonly(self.0, channel, &raw mut stride),
                u32::try_from(sys::heif_image_get_width(self.0, channel)).ok()?,
                u32::try_from(sys::heif_image_get_height(self.0, channel)).ok()?,
            )
        };
        let stride = usize::try_from(stride).ok()?;
        let row_bytes = width as usize * 4;
        if data.is_null() || stride < row_bytes {
            return None;
        }
        let mut pixels = Vec::with_capacity(row_bytes * height as usize);
        for row in 0..height as usize {
            // SAFETY: the plane has `height` rows of `stride` bytes.
            pixels.extend_from_slice(unsafe {
                std::slice::from_raw_parts(data.add(row * stride), row_bytes)
            });
        }
        RgbaImage::from_raw(width, height, pixels)
    }
}

impl Drop for Decoded {
    fn drop(&mut self) {
        // SAFETY: `self` is the image's only owner.
        unsafe { sys::heif_image_release(self.0) };
    }
}
