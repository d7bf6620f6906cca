//! The device: its limits and its loss. Every wait on the device is here and
//! has a deadline.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use super::pool::{Image, Origin, Pool, Uniforms};
use super::staging::Staging;
use crate::{GpuTraffic, RenderError};

/// A frame takes milliseconds, on a processor a second; a device silent for longer is gone.
const DEADLINE: Duration = Duration::from_secs(30);

/// An open device.
#[derive(Debug)]
pub(super) struct Gpu {
    pub(super) device: wgpu::Device,
    pub(super) queue: wgpu::Queue,
    info: wgpu::AdapterInfo,
    max_side: u32,
    trouble: Arc<Mutex<Option<Trouble>>>,
    pool: RefCell<Pool>,
    staging: RefCell<Staging>,
    pub(super) traffic: RefCell<GpuTraffic>,
    /// Bytes that textures may take before those that are not used go.
    pub(super) memory: u64,
}

/// The first error of a device. It is never cleared: pooled resources may be invalid.
#[derive(Debug, Clone)]
enum Trouble {
    Lost(String),
    Memory(String),
}

impl Trouble {
    /// wgpu also gives up a device when an internal allocation fails, and only its message tells the two apart.
    fn from_message(message: String) -> Self {
        let lowercase = message.to_lowercase();
        if lowercase.contains("out of memory") || lowercase.contains("not enough memory") {
            Self::Memory(message)
        } else {
            Self::Lost(message)
        }
    }
}

impl Gpu {
    pub(super) fn open(adapter: &wgpu::Adapter) -> Result<Self, RenderError> {
        let info = adapter.get_info();
        let limits = adapter.limits();
        let max_side = limits.max_texture_dimension_2d;
        let request = wgpu::DeviceDescriptor {
            label: Some("framelane"),
            required_limits: limits,
            // Many workers share a card; the default allocates blocks of 128 MiB or more.
            memory_hints: wgpu::MemoryHints::MemoryUsage,
            ..Default::default()
        };
        let (device, queue) =
            pollster::block_on(adapter.request_device(&request)).map_err(|error| {
                match Trouble::from_message(format!("{}: {error}", info.name)) {
                    Trouble::Lost(message) => RenderError::NoAdapter(message),
                    Trouble::Memory(message) => RenderError::OutOfMemory(message),
                }
            })?;
        let trouble = Arc::new(Mutex::new(None));
        let lost = Arc::clone(&trouble);
        device.set_device_lost_callback(move |_, message| {
            report(&lost, Trouble::from_message(message));
        });
        let failed = Arc::clone(&trouble);
        device.on_uncaptured_error(Arc::new(move |error| {
            report(
                &failed,
                match error {
                    wgpu::Error::OutOfMemory { .. } => Trouble::Memory(error.to_string()),
                    wgpu::Error::Validation { .. } | wgpu::Error::Internal { .. } => {
                        Trouble::Lost(error.to_string())
                    }
                },
            );
        }));
        Ok(Self {
            device,
            queue,
            info,
            max_side,
            trouble,
            pool: RefCell::default(),
            staging: RefCell::default(),
            traffic: RefCell::default(),
            memory: u64::MAX,
        })
    }

    pub(super) fn is_software(&self) -> bool {
        self.info.device_type == wgpu::DeviceType::Cpu
    }

    pub(super) fn fingerprint(&self) -> String {
        super::adapters::fingerprint(&self.info)
    }

    pub(super) fn encoder(&self) -> wgpu::CommandEncoder {
        self.device
            .create_command_encoder(&wgpu::CommandEncoderDescriptor::default())
    }

    /// A 2D texture of one level that the device draws into.
    pub(super) fn texture(
        &self,
        label: &str,
        size: (u32, u32),
        format: wgpu::TextureFormat,
        usage: wgpu::TextureUsages,
    ) -> Result<Image, RenderError> {
        self.texture_of(Origin::Device, label, size, format, usage)
    }

    /// A texture of rows of `stride` bytes.
    pub(super) fn written(
        &self,
        label: &str,
        size: (u32, u32),
        format: wgpu::TextureFormat,
        (bytes, stride): (&[u8], u32),
    ) -> Result<Image, RenderError> {
        let usage = wgpu::TextureUsages::TEXTURE_BINDING | wgpu::TextureUsages::COPY_DST;
        let image = self.texture_of(Origin::Host, label, size, format, usage)?;
        let mut staging = self.staging.borrow_mut();
        if staging
            .write_texture(&self.device, image.texture(), bytes, stride)
            .is_none()
        {
            self.queue.write_texture(
                image.texture().as_image_copy(),
                bytes,
                wgpu::TexelCopyBufferLayout {
                    offset: 0,
                    bytes_per_row: Some(stride),
                    rows_per_image: Some(size.1),
                },
                image.texture().size(),
            );
        }
        self.traffic.borrow_mut().bytes_up += image.bytes();
        self.hold(&image);
        Ok(image)
    }

    /// Says that this frame reads a texture that was written from here: nothing else is written into it meanwhile.
    pub(super) fn hold(&self, image: &Image) {
        self.pool.borrow_mut().hold(image);
    }

    /// Releases the pooled textures and buffers, with the pixels that are still in them.
    pub(super) fn clear_pool(&self) {
        self.pool.take();
        self.staging.take();
    }

    fn texture_of(
        &self,
        origin: Origin,
        label: &str,
        (width, height): (u32, u32),
        format: wgpu::TextureFormat,
        usage: wgpu::TextureUsages,
    ) -> Result<Image, RenderError> {
        if width == 0 || height == 0 || width > self.max_side || height > self.max_side {
            return Err(RenderError::Limit(format!(
                "{label} size {width}×{height} exceeds the GPU limit of {} pixels per side",
                self.max_side
            )));
        }
        let create = || {
            self.device.create_texture(&wgpu::TextureDescriptor {
                label: Some(label),
                size: wgpu::Extent3d {
                    width,
                    height,
                    depth_or_array_layers: 1,
                },
                mip_level_count: 1,
                sample_count: 1,
                dimension: wgpu::TextureDimension::D2,
                format,
                usage,
                view_formats: &[],
                texture_binding_view_dimension: None,
            })
        };
        let mut pool = self.pool.borrow_mut();
        Ok(pool.image(self.memory, origin, (width, height), format, usage, create))
    }

    /// A buffer with room for `size` bytes.
    pub(super) fn buffer(
        &self,
        label: &str,
        size: u64,
        usage: wgpu::BufferUsages,
    ) -> Arc<wgpu::Buffer> {
        let mut pool = self.pool.borrow_mut();
        pool.buffer(size, usage, || self.create_buffer(label, size, usage))
    }

    fn create_buffer(&self, label: &str, size: u64, usage: wgpu::BufferUsages) -> wgpu::Buffer {
        self.device.create_buffer(&wgpu::BufferDescriptor {
            label: Some(label),
            size,
            usage,
            mapped_at_creation: false,
        })
    }

    /// Uniforms that hold `bytes` when the frame is drawn.
    pub(super) fn uniforms(&self, bytes: &[u8]) -> Uniforms {
        let usage = wgpu::BufferUsages::UNIFORM | wgpu::BufferUsages::COPY_DST;
        let mut pool = self.pool.borrow_mut();
        pool.uniforms(bytes, |size| self.create_buffer("uniforms", size, usage))
    }

    /// Submits `encoder`, which ends with a copy into `buffer`; the answer waits for that and gives what `read` makes of
    /// the bytes.
    pub(super) fn submit<T>(
        &self,
        encoder: wgpu::CommandEncoder,
        buffer: Arc<wgpu::Buffer>,
        read: impl FnOnce(&[u8]) -> T + Send + 'static,
    ) -> Result<impl FnOnce() -> Result<T, RenderError> + Send + 'static, RenderError> {
        let submission = self.enqueue(encoder);
        self.traffic.borrow_mut().bytes_down += buffer.size();
        self.check()?;
        let mapped = Arc::new(Mutex::new(None));
        let answer = Arc::clone(&mapped);
        buffer.map_async(wgpu::MapMode::Read, .., move |result| {
            *answer.lock().unwrap_or_else(PoisonError::into_inner) = Some(result);
        });
        let waiting = Waiting {
            buffer,
            submission,
            mapped,
            device: self.device.clone(),
            trouble: Arc::clone(&self.trouble),
        };
        Ok(move || waiting.read(read))
    }

    /// Carries out what `encoder` holds and waits for it: what it read is not needed any more.
    pub(super) fn flush(&self, encoder: wgpu::CommandEncoder) -> Result<(), RenderError> {
        wait(&self.device, self.enqueue(encoder), &self.trouble)
    }

    fn enqueue(&self, encoder: wgpu::CommandEncoder) -> Option<wgpu::SubmissionIndex> {
        let mut pool = self.pool.borrow_mut();
        let mut traffic = self.traffic.borrow_mut();
        let mut staging = self.staging.borrow_mut();
        traffic.bytes_up += pool.write_uniforms(|buffer, bytes| {
            if staging.write_buffer(&self.device, buffer, bytes).is_none() {
                self.queue.write_buffer(buffer, 0, bytes);
            }
        });
        traffic.submits += 1;
        let submission = staging.submit(&self.queue, encoder);
        pool.end_frame();
        submission
    }

    /// Fails once the device has reported an error.
    pub(super) fn check(&self) -> Result<(), RenderError> {
        check(&self.trouble)
    }
}

/// Bytes that are on their way back.
struct Waiting {
    buffer: Arc<wgpu::Buffer>,
    submission: Option<wgpu::SubmissionIndex>,
    mapped: Arc<Mutex<Option<Result<(), wgpu::BufferAsyncError>>>>,
    device: wgpu::Device,
    trouble: Arc<Mutex<Option<Trouble>>>,
}

impl Waiting {
    fn read<T>(self, read: impl FnOnce(&[u8]) -> T) -> Result<T, RenderError> {
        wait(&self.device, self.submission.clone(), &self.trouble)?;
        let mapped = self.mapped.lock();
        let result = mapped.unwrap_or_else(PoisonError::into_inner).take();
        match result {
            Some(Ok(())) => {}
            Some(Err(error)) => return Err(RenderError::DeviceLost(error.to_string())),
            None => {
                return Err(RenderError::DeviceLost("failed to map a buffer".to_owned()));
            }
        }
        let view = self.buffer.get_mapped_range(..);
        let view = view.map_err(|error| RenderError::DeviceLost(error.to_string()))?;
        Ok(read(&view))
    }
}

impl Drop for Waiting {
    /// Also of a frame that nobody waited for: the buffer is used again.
    fn drop(&mut self) {
        self.buffer.unmap();
    }
}

fn wait(
    device: &wgpu::Device,
    submission: Option<wgpu::SubmissionIndex>,
    trouble: &Mutex<Option<Trouble>>,
) -> Result<(), RenderError> {
    let wait = wgpu::PollType::Wait {
        submission_index: submission,
        timeout: Some(DEADLINE),
    };
    // wgpu panics when the driver reports a lost device.
    let waited = catch_unwind(AssertUnwindSafe(|| device.poll(wait)));
    check(trouble)?;
    let waited =
        waited.map_err(|_| RenderError::DeviceLost("failed to poll the device".to_owned()))?;
    let lost = |error| RenderError::DeviceLost(format!("{error} after {DEADLINE:?}"));
    waited.map(drop).map_err(lost)
}

fn check(trouble: &Mutex<Option<Trouble>>) -> Result<(), RenderError> {
    let trouble = trouble.lock().unwrap_or_else(PoisonError::into_inner);
    match trouble.clone() {
        None => Ok(()),
        Some(Trouble::Lost(message)) => Err(RenderError::DeviceLost(message)),
        Some(Trouble::Memory(message)) => Err(RenderError::OutOfMemory(message)),
    }
}

/// Keeps the first trouble: later ones mostly follow from it.
fn report(place: &Mutex<Option<Trouble>>, trouble: Trouble) {
    place
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .get_or_insert(trouble);
}
