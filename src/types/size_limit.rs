//! Size limits of the inputs that are read into memory whole.

/// The size limit of a kind of file. It applies during the transfer, and again in the parser.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the {kind} is larger than the limit of {} MiB ({bytes} bytes); use a smaller file", .bytes >> 20)]
pub struct SizeLimit {
    kind: &'static str,
    /// The largest size allowed.
    pub bytes: u64,
    /// The failure code of a larger file.
    pub code: &'static str,
}

impl SizeLimit {
    /// SRT, `WebVTT` and ASS files.
    pub const CAPTIONS: Self = Self::new("caption file", 16, "invalid_source");
    /// `.cube` files and LUT images.
    pub const LUT: Self = Self::new("LUT", 32, "limit_exceeded");
    /// Font files.
    pub const FONT: Self = Self::new("font", 64, "font_unavailable");
    /// SVG files.
    pub const SVG: Self = Self::new("SVG", 32, "limit_exceeded");

    const fn new(kind: &'static str, mebibytes: u64, code: &'static str) -> Self {
        Self {
            kind,
            bytes: mebibytes << 20,
            code,
        }
    }

    /// The limit for a canonical MIME type, if it has one.
    #[must_use]
    pub fn of(content_type: &str) -> Option<Self> {
        match content_type {
            "text/vtt" | "application/x-subrip" | "text/x-ssa" => Some(Self::CAPTIONS),
            "application/x-cube" => Some(Self::LUT),
            "image/svg+xml" => Some(Self::SVG),
            _ => content_type.starts_with("font/").then_some(Self::FONT),
        }
    }
}
