//! Uploads through buffers that are reused. wgpu's `write_texture` and `write_buffer` create one for each call, which for a
//! 4K plane is an allocation in the driver.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Larger uploads are stills, whose buffers would not be reused.
const MAX_BYTES: u64 = 64 << 20;
const MIN_BYTES: u64 = 4 << 10;
/// Submissions after which an unused buffer is freed.
const MAX_IDLE: u64 = 8;

#[derive(Debug)]
struct Buffer {
    buffer: wgpu::Buffer,
    /// It is mapped, and the device has finished reading it.
    is_free: Arc<AtomicBool>,
    /// The last submission that used it.
    submission: u64,
}

/// The staging buffers of a device, and the copies for its next submission.
#[derive(Debug, Default)]
pub(super) struct Staging {
    buffers: Vec<Buffer>,
    copies: Option<wgpu::CommandEncoder>,
    submission: u64,
}

impl Staging {
    /// Uploads rows of `stride` bytes to all of `texture`. `None`: the caller must use the queue.
    pub(super) fn write_texture(
        &mut self,
        device: &wgpu::Device,
        texture: &wgpu::Texture,
        bytes: &[u8],
        stride: u32,
    ) -> Option<()> {
        let row_bytes = texture.width() * texture.format().block_copy_size(None)?;
        let pitch = row_bytes.next_multiple_of(wgpu::COPY_BYTES_PER_ROW_ALIGNMENT);
        let size = u64::from(pitch) * u64::from(texture.height());
        let buffer = self.filled(device, size, |view| {
            let length = row_bytes as usize;
            for y in 0..texture.height() as usize {
                let start = y * pitch as usize;
                view.slice(start..start + length)
                    .copy_from_slice(&bytes[y * stride as usize..][..length]);
            }
        })?;
        let source = wgpu::TexelCopyBufferInfo {
            buffer: &buffer,
            layout: wgpu::TexelCopyBufferLayout {
                offset: 0,
                bytes_per_row: Some(pitch),
                rows_per_image: None,
            },
        };
        self.copies(device)
            .copy_buffer_to_texture(source, texture.as_image_copy(), texture.size());
        Some(())
    }

    /// Uploads `bytes` to the start of `target`. `None`: the caller must use the queue.
    pub(super) fn write_buffer(
        &mut self,
        device: &wgpu::Device,
        target: &wgpu::Buffer,
        bytes: &[u8],
    ) -> Option<()> {
        let buffer = self.filled(device, target.size(), |view| {
            view.slice(..bytes.len()).copy_from_slice(bytes);
        })?;
        self.copies(device)
            .copy_buffer_to_buffer(&buffer, 0, target, 0, bytes.len() as u64);
        Some(())
    }

    /// Submits the uploads, followed by `commands`.
    pub(super) fn submit(
        &mut self,
        queue: &wgpu::Queue,
        commands: wgpu::CommandEncoder,
    ) -> Option<wgpu::SubmissionIndex> {
        let encoders = self.copies.take().into_iter().chain([commands]);
        let commands: Vec<wgpu::CommandBuffer> =
            encoders.map(wgpu::CommandEncoder::finish).collect();
        let index = queue.submit(commands);
        for used in self
            .buffers
            .iter()
            .filter(|buffer| buffer.submission == self.submission)
        {
            let is_free = Arc::clone(&used.is_free);
            used.buffer
                .map_async(wgpu::MapMode::Write, .., move |mapped| {
                    is_free.store(mapped.is_ok(), Ordering::Release);
                });
        }
        self.submission += 1;
        self.buffers
            .retain(|buffer| buffer.submission + MAX_IDLE >= self.submission);
        index
    }

    fn copies(&mut self, device: &wgpu::Device) -> &mut wgpu::CommandEncoder {
        self.copies.get_or_insert_with(|| {
            device.create_command_encoder(&wgpu::CommandEncoderDescriptor::default())
        })
    }

    /// An unmapped buffer of at least `size` bytes that `fill` has written.
    fn filled(
        &mut self,
        device: &wgpu::Device,
        size: u64,
        fill: impl FnOnce(&mut wgpu::BufferViewMut),
    ) -> Option<wgpu::Buffer> {
        if size > MAX_BYTES {
            return None;
        }
        // Size classes let a layer whose size changes reuse its buffer.
        let size = size.next_multiple_of((size.next_power_of_two() / 8).max(MIN_BYTES));
        let buffer = self.take_free(size).unwrap_or_else(|| {
            device.create_buffer(&wgpu::BufferDescriptor {
                label: Some("upload"),
                size,
                usage: wgpu::BufferUsages::MAP_WRITE | wgpu::BufferUsages::COPY_SRC,
                mapped_at_creation: true,
            })
        });
        fill(&mut buffer.get_mapped_range_mut(..).ok()?);
        buffer.unmap();
        self.buffers.push(Buffer {
            buffer: buffer.clone(),
            is_free: Arc::default(),
            submission: self.submission,
        });
        Some(buffer)
    }

    /// The free buffer of `size` bytes that has waited longest, so that none of a steady rotation expires.
    fn take_free(&mut self, size: u64) -> Option<wgpu::Buffer> {
        let is_free = |buffer: &Buffer| buffer.is_free.load(Ordering::Acquire);
        let position = self
            .buffers
            .iter()
            .position(|buffer| is_free(buffer) && buffer.buffer.size() == size);
        if let Some(position) = position {
            return Some(self.buffers.remove(position).buffer);
        }
        // A sequence of images in many sizes would otherwise hold a buffer for each.
        let idle: u64 = self
            .buffers
            .iter()
            .filter(|buffer| is_free(buffer))
            .map(|buffer| buffer.buffer.size())
            .sum();
        if idle > MAX_BYTES {
            self.buffers.retain(|buffer| !is_free(buffer));
        }
        None
    }
}
