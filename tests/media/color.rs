//! HDR and wide-gamut sources. Expected values come from BT.2408 and from zimg.

use framelane::media::{Access, MediaEngine, PixelFormat};

use crate::media::engine;
use crate::support::clips::ffmpeg;

/// Encodes a flat frame from a lavfi graph with the given tags, and decodes it to RGB.
fn decoded(graph: &str, primaries: &str, transfer: &str) -> [u8; 3] {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("flat.mp4");
    let arguments = format!(
        "-f lavfi -i {graph} -frames:v 2 -c:v libx264 -qp 1 -colorspace bt709 -color_range tv \
         -color_primaries {primaries} -color_trc {transfer}"
    );
    ffmpeg(&arguments.split(' ').collect::<Vec<_>>(), &[], &file);
    let video = engine().probe(&file).unwrap().video.unwrap();
    assert!(!video.plain);
    let frame = engine()
        .open(&file, &video, 0, Access::Sequential)
        .unwrap()
        .frame(0)
        .unwrap();
    assert_eq!(frame.format, PixelFormat::Rgba);
    frame.planes[0].data[..3].try_into().unwrap()
}

#[test]
fn hdr_reference_white_is_bright_and_highlights_roll_off() {
    // 18% grey, reference white, a highlight, and 1000 cd/m².
    for (transfer, signals) in [
        ("arib-std-b67", [0.38, 0.75, 0.88, 1.0]),
        ("smpte2084", [0.38, 0.58, 0.66, 0.752]),
    ] {
        let [grey, white, highlight, peak] = signals.map(|signal| {
            let graph =
                format!("color=s=64x64,format=yuv420p10le,geq=lum=64+876*{signal}:cb=512:cr=512");
            decoded(&graph, "bt2020", transfer)[1]
        });
        assert!((100..=120).contains(&grey), "{transfer}: {grey}");
        assert!((215..=235).contains(&white), "{transfer}: {white}");
        assert!(
            white + 5 < highlight && highlight < peak - 5 && peak >= 254,
            "{transfer}: {highlight}, {peak}"
        );
    }
}

#[test]
fn wide_gamut_primaries_are_converted() {
    for (primaries, format) in [("smpte432", "yuv420p"), ("bt2020", "yuv420p10le")] {
        for expected @ [r, g, b] in [[230, 50, 40], [60, 200, 80], [128, 128, 128]] {
            let graph = format!(
                "color=s=64x64,format=gbrp,geq=r={r}:g={g}:b={b},\
                 zscale=pin=709:tin=iec61966-2-1:t=iec61966-2-1:p={primaries}:m=709:r=tv,format={format}"
            );
            let found = decoded(&graph, primaries, "iec61966-2-1");
            assert!(
                found
                    .iter()
                    .zip(expected)
                    .all(|(found, expected)| found.abs_diff(expected) <= 4),
                "{primaries}: {found:?}"
            );
        }
    }
}
