//! Runs a filter graph on the CPU. Rows stream through it; only images that are read at random are stored.

use std::rc::Rc;

use super::lanes::{Input, Job};
use super::tee::tee;
use super::{Filter, Kernel, Kind, Operation, Params};
use crate::cpu::simd::single;
use crate::cpu::{Channel, Rows};
use crate::programs::composite::cpu::pack;
use crate::raster::Raster;

#[expect(clippy::cast_possible_truncation, reason = "images are far smaller")]
fn size_of(rows: &Rows) -> (u32, u32) {
    (rows.width as u32, rows.height as u32)
}

impl Filter {
    /// Applies the filter to images of one size. A missing input is transparent.
    ///
    /// # Panics
    /// If there is no image, or the operations are not in dependency order.
    #[must_use]
    pub fn apply(&self, images: Vec<Rows>) -> Rows {
        let size = size_of(&images[0]);
        let mut images: Vec<_> = images.into_iter().map(Some).collect();
        let mut outputs: Vec<Vec<Rows>> = Vec::new();
        let mut textures: Vec<Option<Stored>> = vec![None; self.operations.len()];
        for (index, operation) in self.operations.iter().enumerate() {
            let (mut inputs, mut stored) = (Vec::new(), Vec::new());
            for (position, &input) in operation.inputs.iter().enumerate() {
                if !operation.reads_at_random(position) {
                    inputs.extend(outputs[input].pop());
                    continue;
                }
                if textures[input].is_none() {
                    textures[input] = outputs[input].pop().map(Stored::of);
                }
                stored.extend(textures[input].clone());
            }
            for &input in &operation.inputs {
                textures[input].take_if(|_| self.reads(input, index + 1) == 0);
            }
            let (width, height) = operation.size(size);
            let (width, height) = (width as usize, height as usize);
            let rows = match &operation.kind {
                Kind::Input(image) => {
                    let rows = images
                        .get_mut(*image)
                        .and_then(Option::take)
                        .unwrap_or_else(|| Rows::transparent((width, height)));
                    if self.cuts_alpha {
                        rows.with_alpha()
                    } else {
                        rows
                    }
                }
                Kind::Kernel(index, words) => kernel(
                    *index,
                    self.params(operation, words, size),
                    inputs,
                    stored,
                    (width, height),
                ),
                Kind::Resample([horizontal, vertical]) => {
                    let (columns, rows) = inputs[0].size();
                    inputs
                        .remove(0)
                        .resample(horizontal.axis(columns, width), vertical.axis(rows, height))
                }
            };
            outputs.push(tee(rows, self.streams(index)));
        }
        outputs
            .into_iter()
            .flatten()
            .last()
            .expect("a filter has an output")
    }

    /// How often the rows of operation `index` are read. All kernels that read it at random share one copy.
    fn streams(&self, index: usize) -> usize {
        let random_reads = self.operations.iter().map(|operation| {
            let inputs = operation.inputs.iter().enumerate();
            inputs
                .filter(|(position, input)| {
                    **input == index && operation.reads_at_random(*position)
                })
                .count()
        });
        self.reads(index, index) - random_reads.sum::<usize>().saturating_sub(1)
    }

    /// [`Filter::apply`] for the reference renderer.
    #[must_use]
    pub fn draw(&self, images: Vec<Raster>) -> Raster {
        let rows = |Raster {
                        width,
                        height,
                        pixels,
                    }| {
            Rows::new((width as usize, height as usize), 4, move |y, row| {
                for (index, channel) in row.iter_mut().enumerate() {
                    for (value, pixel) in channel.iter_mut().zip(&pixels[y * width as usize..]) {
                        *value = single(pixel[index]);
                    }
                }
            })
        };
        let mut output = self
            .apply(images.into_iter().map(rows).collect())
            .with_alpha();
        let ((width, height), mut row, mut pixels) =
            (size_of(&output), output.buffer(), Vec::new());
        for y in 0..output.height {
            output.read(y, &mut row);
            pixels.extend(
                (0..output.width).map(|x| row.each_ref().map(|channel| f64::from(channel[x]))),
            );
        }
        Raster {
            width,
            height,
            pixels,
        }
    }
}

impl Operation {
    /// Whether its input at `position` is an `Image`.
    fn reads_at_random(&self, position: usize) -> bool {
        matches!(self.kind, Kind::Kernel(kernel, _) if Kernel::get(kernel).is_texture[position])
    }
}

/// An image that is read at random.
#[derive(Clone)]
struct Stored {
    texels: Rc<Vec<u32>>,
    size: [u32; 2],
    has_alpha: bool,
}

impl Stored {
    fn of(rows: Rows) -> Self {
        let has_alpha = rows.has_alpha();
        let mut rows = rows.with_alpha();
        let (mut row, mut texels) = (rows.buffer(), vec![0_u32; rows.width * rows.height]);
        for (y, texels) in texels.chunks_exact_mut(rows.width).enumerate() {
            rows.read(y, &mut row);
            pack(&row, bytemuck::cast_slice_mut(texels));
        }
        Self {
            texels: Rc::new(texels),
            size: size_of(&rows).into(),
            has_alpha,
        }
    }
}

/// `streams` and `textures` are the inputs of each kind, in the order of the kernel's arguments.
fn kernel(
    index: usize,
    params: Params,
    mut streams: Vec<Rows>,
    textures: Vec<Stored>,
    size: (usize, usize),
) -> Rows {
    let kernel = Kernel::get(index);
    let has_alpha = streams.iter().any(Rows::has_alpha) || textures.iter().any(|one| one.has_alpha);
    let channels = kernel.channels.min(if has_alpha { 4 } else { 3 });
    let mut rows = streams
        .iter()
        .map(|stream| Input::Row(stream.buffer(), stream.channels));
    let mut textures = textures
        .into_iter()
        .map(|stored| Input::Texture(stored.texels, stored.size));
    let next = |is_texture: &bool| {
        if *is_texture {
            textures.next()
        } else {
            rows.next()
        }
    };
    let mut inputs = Vec::from_iter(kernel.is_texture.iter().filter_map(next));
    let (mut ones, mut unused_alpha) = (Channel::new(size.0), Channel::new(size.0));
    ones.fill(1.0);
    Rows::new(size, channels, move |y, [r, g, b, a]| {
        let mut streams = streams.iter_mut();
        for input in &mut inputs {
            if let Input::Row(row, _) = input
                && let Some(stream) = streams.next()
            {
                stream.read(y, row);
            }
        }
        let job = Job {
            params: &params,
            inputs: &inputs,
            ones: ones.padded(),
            y,
        };
        run(
            index,
            &job,
            [r, g, b, if channels == 4 { a } else { &mut unused_alpha }].map(Channel::padded_mut),
        );
    })
}

fn run(kernel: usize, job: &Job<'_>, out: [&mut [f32]; 4]) {
    #[cfg(target_arch = "x86_64")]
    if crate::cpu::simd::uses_avx2() {
        #[expect(unsafe_code, reason = "calls a function with a target feature")]
        // SAFETY: the CPU supports AVX2.
        return unsafe { super::avx2::run(kernel, job, out) };
    }
    super::portable::run(kernel, job, out);
}
