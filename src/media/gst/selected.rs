//! The encoder and decoder that the settings select, and which streams they take.
//!
//! Their factories are held here, so they stay usable without being on the allowlist of every process.

use framelane_composition::output::VideoCodec;
use gstreamer as gst;
use gstreamer::prelude::*;

use super::coded::{self, Decoder};
use super::encoders::{self, Encoder};
use super::plugins::Plugin;
use crate::bitstream::{self, Chroma, Entry, SpsCrop};
use crate::container::{Codec, Description};
use crate::{CodecUse, EncodeSettings, MediaError, VideoDecoder, VideoEncoder};

/// An encoder row and the element that implements it on this slot's device.
#[derive(Debug, Clone)]
pub(super) struct SelectedEncoder {
    pub(super) row: &'static Encoder,
    pub(super) plugin: Plugin,
    pub(super) factory: gst::ElementFactory,
    /// The input that the device accepts.
    input: gst::Caps,
    /// It lacks the presets `p1` to `p7`.
    has_legacy_presets: bool,
}

impl SelectedEncoder {
    /// One for each codec of `encoder` that the device has; none for the default.
    pub(super) fn load(encoder: VideoEncoder, gpu: Option<&str>) -> Result<Vec<Self>, MediaError> {
        let plugin = match encoder {
            VideoEncoder::Software => return Ok(Vec::new()),
            VideoEncoder::Nvenc => Plugin::Nvcodec,
            VideoEncoder::Va => Plugin::Va,
            VideoEncoder::Openh264 => Plugin::Openh264,
        };
        Self::load_rows(plugin, encoders::selected(encoder), gpu)
    }

    /// Fails if the device has none of the codecs.
    fn load_rows(
        plugin: Plugin,
        rows: impl IntoIterator<Item = &'static Encoder>,
        gpu: Option<&str>,
    ) -> Result<Vec<Self>, MediaError> {
        let mut loaded = Vec::new();
        let mut missing = None;
        for row in rows {
            let factory = match plugin.find(row.codec.name(), "enc", gpu) {
                Ok(factory) => factory,
                Err(error) => {
                    missing.get_or_insert(error);
                    continue;
                }
            };
            let raw = gst::Caps::builder("video/x-raw")
                .field("format", (row.format)(false))
                .build();
            let element = create(&factory)?;
            let input = sink_template(&element).intersect(&raw);
            let selected = Self {
                has_legacy_presets: super::property::set(&element, "preset", "p4").is_err(),
                row: match plugin {
                    Plugin::Va => encoders::va::for_device(row, &element),
                    Plugin::Nvcodec | Plugin::Openh264 => row,
                },
                plugin,
                factory,
                input,
            };
            // Otherwise every render, and the self-test too, would use the default encoder.
            match selected.elements(&row.trial_settings()?) {
                Ok(_) => loaded.push(selected),
                Err(error) if row.codec == VideoCodec::H264 => return Err(error),
                Err(error) => missing = missing.or(Some(error)),
            }
        }
        match missing {
            Some(error) if loaded.is_empty() => Err(error),
            _ => Ok(loaded),
        }
    }

    /// The configured elements, or why the encoder does not support `settings`. The device is not opened, so the
    /// result is the same for every segment of a render, however busy the device is.
    pub(super) fn elements(
        &self,
        settings: &EncodeSettings,
    ) -> Result<Vec<gst::Element>, MediaError> {
        let (width, height) = (settings.width, settings.height);
        let size = with_size(gst::Caps::new_empty_simple("video/x-raw"), width, height);
        if !self.input.can_intersect(&size) {
            return Err(MediaError::Unsupported(format!(
                "`{}` (render.encoder) cannot encode {width}×{height}; it accepts {}",
                self.factory.name(),
                self.input
            )));
        }
        self.row.elements_with(create(&self.factory)?, settings)
    }

    /// Makes a pipeline error retryable. A busy device can surface as a format or negotiation error.
    pub(super) fn retryable(&self, error: MediaError) -> MediaError {
        let (MediaError::Engine(cause)
        | MediaError::Invalid(cause)
        | MediaError::Unsupported(cause)) = &error
        else {
            return error;
        };
        let advice = match self.plugin {
            Plugin::Nvcodec if self.has_legacy_presets => {
                "the GPU is out of encoder sessions, or its driver rejects the legacy presets of GStreamer 1.22 and needs 1.24"
            }
            Plugin::Nvcodec | Plugin::Va => {
                "the GPU may be out of encoder sessions or memory, so lower render.slots or render.slots_per_gpu"
            }
            Plugin::Openh264 => "a frame may be too noisy for it, so raise encoding.crf",
        };
        MediaError::Engine(format!(
            "`{}` (render.encoder) failed; {advice}: {cause}",
            self.factory.name()
        ))
    }

    /// Covers what the encoder accepts, but not the number of its device.
    pub(super) fn fingerprint(&self) -> String {
        let is_low_power = self.factory.name().ends_with("lpenc");
        // Before GStreamer 1.26, the plain name belongs to another implementation.
        let is_cuda = self.factory.name().starts_with("nvcuda");
        format!(
            "{} {} {} low-power={is_low_power} cuda={is_cuda} {}",
            self.row.element,
            version(self.plugin),
            self.row.revision,
            self.input
        )
    }
}

/// The decoder elements of this slot's device.
#[derive(Debug, Clone)]
pub(super) struct SelectedDecoder {
    pub(super) plugin: Plugin,
    pub(super) factories: Vec<(CodecUse, gst::ElementFactory)>,
}

impl SelectedDecoder {
    /// `None` for the default.
    pub(super) fn load(
        decoder: VideoDecoder,
        gpu: Option<&str>,
    ) -> Result<Option<Self>, MediaError> {
        let plugin = match decoder {
            VideoDecoder::Software => return Ok(None),
            VideoDecoder::Nvdec => Plugin::Nvcodec,
            VideoDecoder::Va => Plugin::Va,
            VideoDecoder::Openh264 => Plugin::Openh264,
        };
        let mut factories = vec![(CodecUse::DecodeH264, plugin.find("h264", "dec", gpu)?)];
        if let Ok(h265) = plugin.find("h265", "dec", gpu) {
            factories.push((CodecUse::DecodeH265, h265.clone()));
            factories.push((CodecUse::DecodeMain10, h265));
        }
        Ok(Some(Self { plugin, factories }))
    }

    /// Whether an operator expects it to decode `codec`.
    pub(super) fn covers(&self, codec: &Codec) -> bool {
        match codec {
            Codec::H264 | Codec::H264ByteStream => true,
            Codec::H265 | Codec::H265ByteStream => self.plugin != Plugin::Openh264,
            _ => false,
        }
    }

    /// A decoder for the stream that starts with `packet`, or why there is none. The codec is one that it covers.
    pub(super) fn decoder(
        &self,
        description: &Description,
        packet: &[u8],
    ) -> Result<Decoder, String> {
        let (codec, config) = (&description.codec, description.config.as_slice());
        let headers = bitstream::coded(codec, config, packet).ok_or("its SPS is unreadable")?;
        let crop = SpsCrop::of(codec, config, packet).unwrap_or_default();
        let obstacles = [
            (headers.chroma != Chroma::Yuv420, "it is not 4:2:0"),
            (headers.is_interlaced, "it is interlaced"),
            (headers.has_alpha, "it has alpha"),
            (description.encryption.is_some(), "it is encrypted"),
            // GStreamer's NVDEC elements always keep the top left corner.
            (
                crop.left > 0 || crop.top > 0,
                "its SPS crops the top or the left",
            ),
        ];
        if let Some((_, reason)) = obstacles.into_iter().find(|(applies, _)| *applies) {
            return Err(reason.to_owned());
        }
        let is_h264 = matches!(codec, Codec::H264 | Codec::H264ByteStream);
        let usage = match headers.depth {
            8 if is_h264 => CodecUse::DecodeH264,
            8 => CodecUse::DecodeH265,
            10 if !is_h264 => CodecUse::DecodeMain10,
            depth => return Err(format!("it has {depth} bits per sample")),
        };
        let Some((_, factory)) = self.factories.iter().find(|(loaded, _)| *loaded == usage) else {
            return Err(format!("{} in software on this node", usage.phrase()));
        };
        if is_h264 && !self.supports_h264(codec, config, packet) {
            return Err(
                "its H.264 profile is unsupported, or the GOP starts without an IDR frame"
                    .to_owned(),
            );
        }
        let element = create(factory).map_err(|error| error.to_string())?;
        // Caps are accepted only with every field of the template. The decoders read the real profile from the SPS.
        let mut caps = with_size(coded::caps(description), headers.width, headers.height);
        if usage == CodecUse::DecodeMain10 {
            caps.make_mut().set("profile", "main-10");
        }
        let mut caps = caps.intersect(&sink_template(&element));
        if caps.is_empty() {
            return Err(format!(
                "`{}` cannot decode {}×{}",
                factory.name(),
                headers.width,
                headers.height
            ));
        }
        caps.fixate();
        Ok(Decoder { element, caps })
    }

    fn supports_h264(&self, codec: &Codec, config: &[u8], packet: &[u8]) -> bool {
        const BASELINE: u32 = 66;
        const MAIN: u32 = 77;
        const HIGH: u32 = 100;
        const CONSTRAINT_SET1: u32 = 0x40;
        let has_profile = match bitstream::h264_profile(codec, config, packet) {
            Some((BASELINE, constraints)) => constraints & CONSTRAINT_SET1 != 0,
            // `openh264dec` accepts these, but its output is wrong if there are B-frames.
            Some((MAIN | HIGH, _)) => self.plugin != Plugin::Openh264,
            _ => false,
        };
        has_profile && bitstream::entry(codec, config, packet) == Entry::Closed
    }

    pub(super) fn fingerprint(&self) -> String {
        let uses: Vec<CodecUse> = self.factories.iter().map(|(usage, _)| *usage).collect();
        format!(
            "decoder {} {} {uses:?}",
            self.plugin.name(),
            version(self.plugin)
        )
    }
}

fn create(factory: &gst::ElementFactory) -> Result<gst::Element, MediaError> {
    factory.create().build().map_err(|error| {
        MediaError::Engine(format!("failed to create `{}`: {error}", factory.name()))
    })
}

/// The templates of a factory come from the registry cache; those of an element describe the present device.
fn sink_template(element: &gst::Element) -> gst::Caps {
    element
        .static_pad("sink")
        .map_or_else(gst::Caps::new_empty, |pad| pad.pad_template_caps())
}

fn with_size(mut caps: gst::Caps, width: u32, height: u32) -> gst::Caps {
    for (field, pixels) in [("width", width), ("height", height)] {
        caps.make_mut()
            .set(field, i32::try_from(pixels).unwrap_or(i32::MAX));
    }
    caps
}

fn version(plugin: Plugin) -> String {
    let loaded = gst::Registry::get().find_plugin(plugin.name());
    loaded
        .map(|plugin| plugin.version().to_string())
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `openh264enc` in the place of a hardware encoder.
    fn hardware() -> SelectedEncoder {
        crate::gst::init::ready().unwrap();
        SelectedEncoder {
            plugin: Plugin::Nvcodec,
            has_legacy_presets: false,
            input: "video/x-raw,width=[160,4096],height=[64,4096]"
                .parse()
                .unwrap(),
            ..SelectedEncoder::load(VideoEncoder::Openh264, None)
                .unwrap()
                .remove(0)
        }
    }

    #[test]
    fn the_caps_of_the_device_bound_the_frame_size() {
        let encoder = hardware();
        for (width, is_supported) in [(158, false), (160, true), (4096, true), (4098, false)] {
            let settings = EncodeSettings {
                width,
                ..encoder.row.trial_settings().unwrap()
            };
            assert_eq!(encoder.elements(&settings).is_ok(), is_supported, "{width}");
        }
    }

    #[test]
    fn i420_and_nv12_encode_to_the_same_bytes_whichever_the_encoder_takes() {
        use crate::gst::encode::SegmentWriter;
        use crate::{Frame, FrameSink as _};

        let stand_in = hardware();
        let settings = stand_in.row.trial_settings().unwrap();
        let mut row = encoders::of(settings.coding).unwrap().clone();
        row.format = |_| "NV12";
        let nv12_x264 = SelectedEncoder {
            row: Box::leak(Box::new(row)),
            factory: gst::ElementFactory::find("x264enc").unwrap(),
            ..stand_in
        };
        let mut i420 = Frame::grey(settings.width, settings.height);
        i420.planes[1].data = (16..201).cycle().take(i420.planes[1].data.len()).collect();
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("segment.mp4");
        let mut outputs = std::collections::BTreeSet::new();
        for selected in [None, Some(&nv12_x264)] {
            for frame in [&i420, &i420.to_nv12().unwrap()] {
                let timeout = std::time::Duration::from_secs(60);
                let mut sink = SegmentWriter::create(&settings, selected, &file, timeout).unwrap();
                assert_eq!(sink.takes_nv12(), selected.is_some());
                sink.push(frame).unwrap();
                Box::new(sink).finish().unwrap();
                outputs.insert(std::fs::read(&file).unwrap());
            }
        }
        assert_eq!(outputs.len(), 1);
    }

    #[test]
    fn nvenc_without_the_current_presets_names_them_as_a_cause() {
        let legacy = SelectedEncoder {
            plugin: Plugin::Nvcodec,
            ..SelectedEncoder::load(VideoEncoder::Openh264, None)
                .unwrap()
                .remove(0)
        };
        let error = legacy
            .retryable(MediaError::Unsupported("not negotiated".into()))
            .to_string();
        assert!(
            error.contains("legacy presets") && error.contains("sessions"),
            "{error}"
        );
    }

    #[test]
    fn a_busy_encoder_is_retryable_and_a_full_disk_stays_an_io_error() {
        let busy = hardware().retryable(MediaError::Unsupported("not negotiated".into()));
        assert!(matches!(busy, MediaError::Engine(text) if text.contains("slots_per_gpu")));
        let full = std::io::Error::from(std::io::ErrorKind::StorageFull);
        assert!(matches!(
            hardware().retryable(full.into()),
            MediaError::Io(_)
        ));
    }

    #[test]
    fn a_codec_that_the_device_lacks_is_left_to_software() {
        use crate::SelectedCodecs as _;

        let mut engine = crate::gst::GstEngine::new().unwrap();
        // This plugin stands in for a device without H.265.
        let h264 = &encoders::selected(VideoEncoder::Openh264)[0];
        let h265 = &encoders::selected(VideoEncoder::Va)[1];
        engine.encoders = SelectedEncoder::load_rows(Plugin::Openh264, [h264, h265], None).unwrap();
        assert_eq!(
            engine.software_fallbacks(VideoEncoder::Va),
            [VideoCodec::H265]
        );
        assert!(engine.selected(&h265.trial_settings().unwrap()).is_none());
        SelectedEncoder::load_rows(Plugin::Openh264, [h265], None).unwrap_err();
    }
}
