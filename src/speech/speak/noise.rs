//! The noise of a Piper model, as its input. ONNX Runtime seeds a random node only when it loads the model, so a text would
//! depend on those before it.

const MODULUS: u64 = (1 << 31) - 1;
const MULTIPLIER: u64 = 16_807;

/// The values of a seeded `RandomNormalLike`: Marsaglia's polar method over the Park–Miller generator.
#[derive(Clone)]
pub(super) struct Noise {
    state: u64,
    spare: Option<f32>,
}

impl Noise {
    /// That of the model's random node `index`.
    pub(super) fn new(index: usize) -> Self {
        Self {
            state: index as u64 + 1,
            spare: None,
        }
    }

    /// From −1 to 1.
    fn uniform(&mut self) -> f32 {
        self.state = self.state * MULTIPLIER % MODULUS;
        2.0 * ((self.state - 1) as f32 / (MODULUS - 1) as f32) - 1.0
    }
}

impl Iterator for Noise {
    type Item = f32;

    fn next(&mut self) -> Option<f32> {
        while self.spare.is_none() {
            let x = self.uniform();
            let y = self.uniform();
            let square = x * x + y * y;
            if square > 0.0 && square <= 1.0 {
                let scale = (-2.0 * square.ln() / square).sqrt();
                self.spare = Some(x * scale);
                return Some(y * scale);
            }
        }
        self.spare.take()
    }
}
