//! Hardware codecs that the machine has and the settings do not select.

use super::{Finding, found};
use crate::media::gst::GstEngine;
use crate::media::{CodecSelection, VideoDecoder, VideoEncoder};

const ADVICE: &str = "`auto` uses software codecs, because framelane is untested with hardware ones; \
    to test them, run `framelane doctor --qualify report.json`";

pub(super) fn check(selected: CodecSelection) -> Option<Finding> {
    let engine = GstEngine::new().ok()?;
    unused(selected, |codecs| {
        engine.clone().with_codecs(codecs, None).is_ok()
    })
}

fn unused(selected: CodecSelection, loads: impl Fn(CodecSelection) -> bool) -> Option<Finding> {
    let software = CodecSelection::default();
    let encoders = [VideoEncoder::Nvenc, VideoEncoder::Va]
        .into_iter()
        .filter(|&encoder| {
            encoder != selected.encoder
                && loads(CodecSelection {
                    encoder,
                    ..software
                })
        })
        .map(|encoder| format!("render.encoder = \"{}\"", encoder.name()));
    let decoders = [VideoDecoder::Nvdec, VideoDecoder::Va]
        .into_iter()
        .filter(|&decoder| {
            decoder != selected.decoder
                && loads(CodecSelection {
                    decoder,
                    ..software
                })
        })
        .map(|decoder| format!("render.decoder = \"{}\"", decoder.name()));
    let settings = encoders.chain(decoders).collect::<Vec<_>>().join(", ");
    (!settings.is_empty()).then(|| Finding {
        advice: Some(ADVICE),
        ..found(
            "hardware codecs",
            format!("found, but not used: {settings}"),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hardware_codecs_are_mentioned_if_they_load_and_are_not_selected() {
        let nvidia = |codecs: CodecSelection| {
            codecs.encoder != VideoEncoder::Va && codecs.decoder != VideoDecoder::Va
        };
        let mut selected = CodecSelection::default();
        assert!(unused(selected, |_| false).is_none());

        let finding = unused(selected, nvidia).unwrap();
        assert!(finding.ok && !finding.warning);
        assert_eq!(
            finding.detail,
            r#"found, but not used: render.encoder = "nvenc", render.decoder = "nvdec""#
        );

        selected.encoder = VideoEncoder::Nvenc;
        selected.decoder = VideoDecoder::Nvdec;
        assert!(unused(selected, nvidia).is_none());
    }
}
