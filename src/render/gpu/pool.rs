//! Textures and buffers that are used again: after its first frames, a render allocates no more of the device's memory.
//!
//! A device carries out what is submitted in order. What is recorded later may therefore use the same texture, but what is
//! written from here reaches the device before anything of its frame is drawn: such textures are held until then.

use std::sync::Arc;

use wgpu::{BufferUsages, TextureFormat, TextureUsages};

/// Frames after which something that is not used is let go of.
const KEPT: u64 = 8;
/// Bytes of one buffer of uniforms.
const UNIFORMS: usize = 128 * 1024;
/// Bytes from one uniform to the next: the largest alignment a device may ask for.
pub(super) const STEP: usize = 256;

/// A texture with all of it as a view. While a clone of it is kept, nothing else is drawn into it.
#[derive(Debug, Clone)]
pub(super) struct Image(Arc<(wgpu::Texture, wgpu::TextureView)>);

impl Image {
    pub(super) fn new(texture: wgpu::Texture) -> Self {
        let view = texture.create_view(&wgpu::TextureViewDescriptor::default());
        Self(Arc::new((texture, view)))
    }

    pub(super) fn texture(&self) -> &wgpu::Texture {
        &self.0.0
    }

    pub(super) fn view(&self) -> &wgpu::TextureView {
        &self.0.1
    }

    /// Columns and rows.
    pub(super) fn size(&self) -> (u32, u32) {
        (self.texture().width(), self.texture().height())
    }

    /// Whether anybody but the pool has it.
    fn is_kept(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    /// Bytes of its pixels.
    pub(super) fn bytes(&self) -> u64 {
        let texel = self.texture().format().block_copy_size(None).unwrap_or(16);
        let (width, height) = self.size();
        u64::from(width) * u64::from(height) * u64::from(texel)
    }

    fn is(&self, size: (u32, u32), format: TextureFormat, usage: TextureUsages) -> bool {
        let texture = self.texture();
        self.size() == size && texture.format() == format && texture.usage() == usage
    }
}

/// Where a texture's pixels come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// They are written from here, before anything of the frame is drawn.
    Host,
    /// The device draws or copies them, in order.
    Device,
}

/// A buffer's part that holds one or several uniforms.
#[derive(Debug)]
pub(super) struct Uniforms {
    buffer: wgpu::Buffer,
    offset: u64,
}

impl Uniforms {
    /// `size` bytes from its beginning, to bind.
    pub(super) fn binding(&self, size: usize) -> wgpu::BindingResource<'_> {
        wgpu::BindingResource::Buffer(wgpu::BufferBinding {
            buffer: &self.buffer,
            offset: self.offset,
            size: u64::try_from(size).ok().and_then(std::num::NonZeroU64::new),
        })
    }
}

/// Everything that may be used again, with the last frame that did.
#[derive(Debug, Default)]
pub(super) struct Pool {
    images: Vec<(Image, u64)>,
    buffers: Vec<(Arc<wgpu::Buffer>, u64)>,
    /// Written from here, and read by the frame that is being recorded.
    written: Vec<Image>,
    /// Buffers of uniforms, and what they are to hold.
    uniforms: Vec<(wgpu::Buffer, Vec<u8>)>,
    frame: u64,
    /// Bytes of `images`.
    held: u64,
}

impl Pool {
    /// A texture that nobody keeps, or a new one. Before textures take more than `most` bytes together, those that nobody
    /// keeps are let go of.
    pub(super) fn image(
        &mut self,
        most: u64,
        origin: Origin,
        size: (u32, u32),
        format: TextureFormat,
        usage: TextureUsages,
        create: impl FnOnce() -> wgpu::Texture,
    ) -> Image {
        // What is written from here would reach a texture before what was recorded for it in this frame.
        let (is_written, now) = (origin == Origin::Host, self.frame);
        let known = self.images.iter_mut().find(|(image, frame)| {
            let is_taken = image.is_kept() || is_written && *frame == now;
            !is_taken && image.is(size, format, usage)
        });
        if let Some((image, frame)) = known {
            *frame = self.frame;
            return image.clone();
        }
        let image = Image::new(create());
        if self.held + image.bytes() > most {
            self.forget(|image, _| image.is_kept());
        }
        self.held += image.bytes();
        self.images.push((image.clone(), self.frame));
        image
    }

    /// Lets go of all textures but those that `stays` chooses, by what they are and the last frame that used them.
    fn forget(&mut self, stays: impl Fn(&Image, u64) -> bool) {
        self.images.retain(|(image, frame)| stays(image, *frame));
        self.held = self.images.iter().map(|(image, _)| image.bytes()).sum();
    }

    /// The same of a buffer.
    pub(super) fn buffer(
        &mut self,
        size: u64,
        usage: BufferUsages,
        create: impl FnOnce() -> wgpu::Buffer,
    ) -> Arc<wgpu::Buffer> {
        let known = self.buffers.iter_mut().find(|(buffer, _)| {
            let is_alike = buffer.size() == size && buffer.usage() == usage;
            is_alike && Arc::strong_count(buffer) == 1
        });
        if let Some((buffer, frame)) = known {
            *frame = self.frame;
            return Arc::clone(buffer);
        }
        let buffer = Arc::new(create());
        self.buffers.push((Arc::clone(&buffer), self.frame));
        buffer
    }

    /// Keeps a texture that was written from here until the frame that reads it is submitted.
    pub(super) fn hold(&mut self, image: &Image) {
        self.written.push(image.clone());
    }

    /// A place for uniforms of this frame.
    pub(super) fn uniforms(
        &mut self,
        bytes: &[u8],
        create: impl FnOnce(u64) -> wgpu::Buffer,
    ) -> Uniforms {
        let room = |(buffer, held): &(wgpu::Buffer, Vec<u8>)| {
            held.len() + bytes.len() <= usize::try_from(buffer.size()).unwrap_or(0)
        };
        let at = self.uniforms.iter().position(room).unwrap_or_else(|| {
            let size = bytes.len().next_multiple_of(STEP).max(UNIFORMS);
            let buffer = create(u64::try_from(size).unwrap_or(u64::MAX));
            self.uniforms.push((buffer, Vec::with_capacity(size)));
            self.uniforms.len() - 1
        });
        let (buffer, held) = &mut self.uniforms[at];
        let offset = u64::try_from(held.len()).unwrap_or(u64::MAX);
        held.extend_from_slice(bytes);
        held.resize(held.len().next_multiple_of(STEP), 0);
        Uniforms {
            buffer: buffer.clone(),
            offset,
        }
    }

    /// Writes the uniforms, just before the frame is submitted, and returns their size in bytes.
    pub(super) fn write_uniforms(&mut self, mut write: impl FnMut(&wgpu::Buffer, &[u8])) -> u64 {
        let mut bytes = 0;
        for (buffer, held) in self
            .uniforms
            .iter_mut()
            .filter(|(_, held)| !held.is_empty())
        {
            write(buffer, held);
            bytes += held.len() as u64;
            held.clear();
        }
        bytes
    }

    /// Lets go of what was written for the frame that has been submitted, and of what no frame has used for a while.
    pub(super) fn end_frame(&mut self) {
        self.written.clear();
        self.frame += 1;
        let oldest = self.frame.saturating_sub(KEPT);
        self.forget(|image, frame| image.is_kept() || frame >= oldest);
        self.buffers
            .retain(|(buffer, frame)| Arc::strong_count(buffer) > 1 || *frame >= oldest);
    }
}
