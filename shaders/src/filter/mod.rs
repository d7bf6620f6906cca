//! Filter graphs: WGSL kernels and separable resampling, which both backends execute.
//!
//! The build script compiles each kernel in `filters/` to a fragment shader and to a vectorised CPU loop.

#[cfg(target_arch = "x86_64")]
mod avx2;
mod cpu;
mod lanes;
mod node;
mod portable;
mod taps;
mod tee;

/// A struct for each kernel, whose fields are its WGSL arguments.
#[expect(dead_code, reason = "not every kernel ends a filter")]
pub(crate) mod kernels {
    use super::{Filter, Kernel, Node, Params, Shader};
    include!(concat!(env!("OUT_DIR"), "/kernels.rs"));
}

pub(crate) use node::Node;
use serde::{Deserialize, Serialize};
pub use taps::{RESAMPLE, Resample, Taps};

pub use crate::filters::motion::shifts::ShiftedMean;

use crate::Shader;
use crate::cpu::simd::single;
use crate::uniform::uniform;

/// A graph of operations over images of one size.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Filter {
    /// In dependency order. The last one is the output.
    pub operations: Vec<Operation>,
    /// Left, top, width and height of the rectangle that kernels measure from. Default: the whole image.
    pub frame: Option<[f64; 4]>,
    /// Whether opaque inputs can give a translucent output.
    pub cuts_alpha: bool,
}

/// A node of a [`Filter`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Operation {
    /// What it computes.
    pub kind: Kind,
    /// The operations that it reads.
    pub inputs: Vec<usize>,
    /// Pixels per output sample, horizontally and vertically.
    pub step: [u32; 2],
}

/// What an [`Operation`] computes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Kind {
    /// One of the filter's input images.
    Input(usize),
    /// A kernel for [`Kernel::get`], with the bits of its parameters.
    Kernel(usize, Vec<u32>),
    /// A horizontal and a vertical filter.
    Resample([Taps; 2]),
}

/// A compiled WGSL function.
#[derive(Debug)]
pub struct Kernel {
    /// Its module.
    pub shader: &'static Shader,
    /// Its fragment entry point.
    pub entry: &'static str,
    /// For each input: whether it is read at random, or only at the output's position.
    is_texture: &'static [bool],
    /// 1 or 3: unclamped data. 4: a premultiplied colour.
    channels: usize,
}

impl Kernel {
    /// The kernel of a [`Kind::Kernel`].
    #[must_use]
    pub fn get(index: usize) -> &'static Self {
        &kernels::KERNELS[index]
    }
}

uniform! {
    /// The uniform of every kernel.
    Params {
        /// The kernel's parameters.
        words: [u32; 64],
        /// [`Operation::step`].
        step: [f32; 2],
        /// The top left corner of [`Filter::frame`].
        origin: [f32; 2],
        /// Its size.
        size: [f32; 2],
        /// Unused.
        padding: [f32; 2],
    }
}

impl Operation {
    /// The size of its output in a filter over images of `size`.
    #[must_use]
    pub fn size(&self, size: (u32, u32)) -> (u32, u32) {
        (size.0.div_ceil(self.step[0]), size.1.div_ceil(self.step[1]))
    }
}

impl Filter {
    /// The uniform of a kernel with the parameters `words`, for images of `size`.
    #[must_use]
    pub fn params(&self, operation: &Operation, words: &[u32], size: (u32, u32)) -> Params {
        let whole = [0.0, 0.0, size.0.into(), size.1.into()];
        let [left, top, width, height] = self.frame.unwrap_or(whole).map(single);
        Params {
            words: std::array::from_fn(|index| words.get(index).copied().unwrap_or(0)),
            step: operation.step.map(|step| step as f32),
            origin: [left, top],
            size: [width, height],
            padding: [0.0; 2],
        }
    }

    /// How often the operations from `first` on read operation `index`.
    #[must_use]
    pub fn reads(&self, index: usize, first: usize) -> usize {
        let inputs = self.operations[first..]
            .iter()
            .flat_map(|operation| &operation.inputs);
        inputs.filter(|input| **input == index).count()
    }

    /// The most full-size images that it needs at one time, counting its first input and a resampling pass.
    #[must_use]
    pub fn peak_images(&self) -> u64 {
        let live = |now: usize| {
            (0..now)
                .filter(|index| {
                    self.operations[*index].step == [1; 2] && self.reads(*index, now) > 0
                })
                .count()
        };
        (0..self.operations.len()).map(live).max().unwrap_or(0) as u64 + 2
    }
}
