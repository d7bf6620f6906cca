//! The header of an ADTS frame (ISO 14496-3 §1.A.3.2).

const RATES: [u32; 13] = [
    96_000, 88_200, 64_000, 48_000, 44_100, 32_000, 24_000, 22_050, 16_000, 12_000, 11_025, 8_000,
    7_350,
];

/// One frame's header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    object: u8,
    rate_index: u8,
    channel_config: u8,
    /// Bytes of the header itself.
    pub header: u32,
    /// Bytes of the whole frame.
    pub size: u32,
    /// Raw blocks in it.
    pub blocks: u32,
}

impl Header {
    /// Parses the header at the start of `bytes`.
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let &[0xff, second, third, fourth, fifth, sixth, seventh, ..] = bytes else {
            return None;
        };
        if second & 0xf6 != 0xf0 {
            return None;
        }
        let size = u32::from(fourth & 3) << 11 | u32::from(fifth) << 3 | u32::from(sixth >> 5);
        let header = if second & 1 == 1 { 7 } else { 9 };
        let found = Self {
            object: (third >> 6) + 1,
            rate_index: (third >> 2) & 15,
            channel_config: (third & 1) << 2 | fourth >> 6,
            header,
            size,
            blocks: u32::from(seventh & 3) + 1,
        };
        (size > header && usize::from(found.rate_index) < RATES.len()).then_some(found)
    }

    /// The sample rate in Hz.
    pub fn rate(&self) -> u32 {
        RATES
            .get(usize::from(self.rate_index))
            .copied()
            .unwrap_or(44_100)
    }

    /// The number of channels.
    pub fn channels(&self) -> u16 {
        match self.channel_config {
            7 => 8,
            config => u16::from(config),
        }
    }

    /// The `AudioSpecificConfig` that the header stands for.
    pub fn config(&self) -> Vec<u8> {
        let word = u16::from(self.object) << 11
            | u16::from(self.rate_index) << 7
            | u16::from(self.channel_config) << 3;
        word.to_be_bytes().to_vec()
    }

    /// Whether both have one profile, sample rate and channel layout.
    pub fn is_like(&self, other: &Self) -> bool {
        (self.object, self.rate_index, self.channel_config)
            == (other.object, other.rate_index, other.channel_config)
    }
}
