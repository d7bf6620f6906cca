//! How generated kernels read and write pixels, for any number of SIMD lanes.

use std::rc::Rc;

use super::Params;
use crate::cpu::Row;

/// An image in memory: premultiplied 8-bit RGBA, so that one gather fetches a whole pixel.
#[derive(Clone, Copy)]
pub(super) struct Texture<'a> {
    pub(super) texels: &'a [u32],
    pub(super) size: [u32; 2],
}

/// The data of one input of a kernel.
pub(super) enum Input {
    /// The current row, and its number of channels.
    Row(Row, usize),
    Texture(Rc<Vec<u32>>, [u32; 2]),
}

/// One row of a kernel's output.
pub(super) struct Job<'a> {
    pub(super) params: &'a Params,
    pub(super) inputs: &'a [Input],
    /// The alpha of opaque inputs. Padded to whole vectors, like every channel.
    pub(super) ones: &'a [f32],
    pub(super) y: usize,
}

impl Job<'_> {
    /// The RGBA vectors of an input. A single plane reads as grey.
    #[inline(always)]
    pub(super) fn pixels<const N: usize>(&self, input: usize) -> [&[[f32; N]]; 4] {
        let [r, g, b, a] = self.channels(input);
        let count = self.ones.len() / N;
        [
            &r.as_chunks().0[..count],
            &g.as_chunks().0[..count],
            &b.as_chunks().0[..count],
            &a.as_chunks().0[..count],
        ]
    }

    #[inline(never)]
    fn channels(&self, input: usize) -> [&[f32]; 4] {
        let Input::Row(row, channels) = &self.inputs[input] else {
            unreachable!("the kernel's signature decides the kind of input");
        };
        let [r, g, b] = [0, 1, 2].map(|channel| row[channel % channels].padded());
        [
            r,
            g,
            b,
            if *channels == 4 {
                row[3].padded()
            } else {
                self.ones
            },
        ]
    }

    pub(super) fn texture(&self, input: usize) -> [Texture<'_>; 1] {
        let Input::Texture(texels, size) = &self.inputs[input] else {
            unreachable!("the kernel's signature decides the kind of input");
        };
        [Texture {
            texels,
            size: *size,
        }]
    }

    /// The number of vectors in a row, and those of the output.
    #[inline(always)]
    pub(super) fn output<'a, const N: usize>(
        &self,
        out: [&'a mut [f32]; 4],
    ) -> (usize, [&'a mut [[f32; N]]; 4]) {
        (
            self.ones.len() / N,
            out.map(|channel| channel.as_chunks_mut().0),
        )
    }
}

/// Includes the generated kernels in a module that defines `V`, `LANES` and the primitives.
macro_rules! kernels {
    ($file:literal) => {
        use super::lanes::{Job, Texture};

        #[inline(always)]
        fn splat(bits: u32) -> V {
            cast([bits; LANES])
        }

        #[inline(always)]
        fn not(a: V) -> V {
            xor(a, splat(u32::MAX))
        }

        /// The first pixels of the row, then the other arguments of WGSL's `site`.
        #[inline(always)]
        fn start(job: &Job<'_>) -> ([V; 2], [[V; 2]; 3]) {
            use crate::cpu::simd::centre;
            let pair = |[x, y]: [f32; 2]| [splat(x.to_bits()), splat(y.to_bits())];
            let columns: [f32; LANES] = std::array::from_fn(centre);
            let position = [cast(columns), splat(centre(job.y).to_bits())];
            let params = job.params;
            (
                position,
                [pair(params.step), pair(params.origin), pair(params.size)],
            )
        }

        #[inline(always)]
        fn load([r, g, b, a]: [&[[f32; LANES]]; 4], x: usize) -> [V; 4] {
            [cast(r[x]), cast(g[x]), cast(b[x]), cast(a[x])]
        }

        #[inline(always)]
        fn store(out: &mut [&mut [[f32; LANES]]; 4], x: usize, pixel: &[V]) {
            for (channel, value) in out.iter_mut().zip(pixel) {
                channel[x] = cast(*value);
            }
        }

        #[inline(always)]
        fn texel(texture: Texture<'_>, x: V, y: V) -> [V; 4] {
            let packed = gather(texture.texels, iadd(imul(y, splat(texture.size[0])), x));
            let alpha = shr(packed, splat(24));
            [
                unorm(packed, 0xff),
                unorm(packed, 0xff00),
                unorm(packed, 0xff_0000),
                unorm(alpha, 0xff),
            ]
        }

        #[inline(always)]
        fn unorm(packed: V, mask: u32) -> V {
            let scale = splat((1.0 / mask as f32).to_bits());
            fmul(to_float(and(packed, splat(mask))), scale)
        }

        #[expect(unused, clippy::all, clippy::pedantic, reason = "generated code")]
        mod generated {
            use super::*;
            include!(concat!(env!("OUT_DIR"), $file));
        }
        pub(super) use generated::run;
    };
}
pub(super) use kernels;
