use proptest::prelude::*;
use shaders::cpu::simd::with_baseline;

use super::*;

fn picture(width: u32, height: u32, pixels: &[[u8; 4]]) -> Frame {
    let data = pixels.concat();
    assert_eq!(data.len(), (width * height * 4) as usize);
    Frame {
        width,
        height,
        format: PixelFormat::Rgba,
        planes: vec![Plane {
            data: data.into(),
            stride: width as usize * 4,
        }],
    }
}

fn wide(plane: &Plane) -> Vec<u16> {
    let pairs = plane.data.as_chunks::<2>().0.iter();
    pairs.map(|pair| u16::from_le_bytes(*pair)).collect()
}

#[test]
fn half_transparent_red_keeps_its_colour_and_its_opacity() {
    let red = picture(2, 2, &[[128, 0, 0, 128]; 4]);
    let planes = ten_bit_4444(&red).unwrap();
    let codes: Vec<u16> = planes.iter().map(|plane| wide(plane)[0]).collect();
    assert_eq!(codes, [250, 409, 960, 514]);
    let [color, opacity] = parted(&red).unwrap();
    let codes: Vec<u8> = color.planes.iter().map(|plane| plane.data[0]).collect();
    assert_eq!(codes, [63, 102, 240]);
    assert_eq!(opacity.planes[0].data[..], [128; 4]);
}

#[test]
fn without_transparency_black_lies_under_it() {
    let planes = ten_bit_422(&picture(3, 1, &[[128, 128, 128, 128]; 3])).unwrap();
    assert_eq!(wide(&planes[0]), [504; 3]);
    assert_eq!(wide(&planes[1]), [512; 2]);
}

#[test]
fn what_is_not_seen_has_the_colour_beside_it() {
    let row = [[0; 4], [0, 0, 255, 255], [0; 4], [0; 4]];
    let [color, opacity] = parted(&picture(4, 1, &row)).unwrap();
    assert_eq!(color.planes[0].data[..], [32; 4]);
    assert_eq!(color.planes[1].data[..], [240; 2]);
    assert_eq!(opacity.planes[0].data[..], [0, 255, 0, 0]);
}

/// Straight Y, U and V in 8-bit steps, of a weighted sum of premultiplied pixels. `None`: it is transparent.
fn yuv([r, g, b, opacity]: [f64; 4]) -> Option<[f64; 3]> {
    let luma = 0.2126 * r + 0.7152 * g + 0.0722 * b;
    (opacity > 0.0).then(|| {
        [
            16.0 + 219.0 * luma / opacity,
            128.0 + 224.0 * (b - luma) / 1.8556 / opacity,
            128.0 + 224.0 * (r - luma) / 1.5748 / opacity,
        ]
    })
}

/// The mean of `rows` under a chroma sample at column `x`.
fn filtered(rows: [&[Pixel]; 2], x: usize) -> [f64; 4] {
    let columns = [x.saturating_sub(1), x, x, (x + 1).min(rows[0].len() - 1)];
    [0, 1, 2, 3].map(|channel| {
        let taps = rows.iter().flat_map(|row| columns.map(|x| row[x][channel]));
        taps.map(f64::from).sum::<f64>() / 8.0
    })
}

/// Every plane of the three conversions, unrounded, pixel by pixel.
fn by_formula(rows: &[&[Pixel]]) -> [Vec<f64>; 11] {
    let black = BLACK.map(f64::from);
    let mut planes = [const { Vec::new() }; 11];
    let mut push = |first: usize, samples: &[f64]| {
        for (plane, sample) in planes[first..].iter_mut().zip(samples) {
            plane.push(*sample);
        }
    };
    let over_black = |[r, g, b, _]: [f64; 4]| yuv([r, g, b, 255.0]).unwrap().map(|code| code * 4.0);
    for (y, row) in rows.iter().enumerate() {
        let pixels = row.iter().map(|pixel| pixel.map(f64::from));
        let mut last = pixels.clone().find_map(yuv).unwrap_or(black);
        let mut last_chroma = black;
        for (x, pixel) in pixels.enumerate() {
            last = yuv(pixel).unwrap_or(last);
            push(0, &last[..1]);
            push(3, &pixel[3..]);
            push(4, &yuv(pixel).unwrap_or(black).map(|code| code * 4.0));
            push(7, &[pixel[3] * 1023.0 / 255.0]);
            push(8, &over_black(pixel)[..1]);
            if x % 2 == 0 {
                push(9, &over_black(filtered([row; 2], x))[1..]);
            }
            if x % 2 == 0 && y % 2 == 0 {
                let below = rows.get(y + 1).unwrap_or(row);
                last_chroma = yuv(filtered([row, below], x)).unwrap_or(last_chroma);
                push(1, &last_chroma[1..]);
            }
        }
    }
    planes
}

fn converted(frame: &Frame) -> Vec<Vec<u16>> {
    let [color, opacity] = parted(frame).unwrap();
    let narrow = color.planes.iter().chain(&opacity.planes[..1]);
    let narrow = narrow.map(|plane| plane.data.iter().copied().map(u16::from).collect());
    let deep = [ten_bit_4444(frame).unwrap(), ten_bit_422(frame).unwrap()].concat();
    narrow.chain(deep.iter().map(wide)).collect()
}

/// Runs of transparent, opaque and translucent pixels.
fn runs() -> impl Strategy<Value = Vec<Pixel>> {
    let opacity = prop_oneof![2 => Just(0_u8), 1 => Just(255), 1 => any::<u8>()];
    let length = prop_oneof![1_usize..4, 1_usize..150];
    let run = (any::<[u8; 3]>(), opacity, length).prop_map(|([r, g, b], opacity, length)| {
        vec![[r, g, b, 255].map(|channel| channel.min(opacity)); length]
    });
    prop::collection::vec(run, 1..24).prop_map(|runs| runs.concat())
}

proptest! {
    #[test]
    fn every_sample_follows_the_formula(
        pixels in runs(),
        width in prop_oneof![1_u32..5, 1_u32..200],
        height in 1_u32..6,
    ) {
        let pixels = Vec::from_iter(pixels.into_iter().cycle().take((width * height) as usize));
        let frame = picture(width, height, &pixels);
        let planes = converted(&frame);
        prop_assert_eq!(&planes, &with_baseline(|| converted(&frame)));
        let expected = by_formula(&Vec::from_iter(pixels.chunks(width as usize)));
        for (index, (plane, expected)) in planes.iter().zip(expected).enumerate() {
            prop_assert_eq!(plane.len(), expected.len());
            for (code, exact) in plane.iter().zip(expected) {
                prop_assert!((f64::from(*code) - exact).abs() < 0.501, "plane {index}: {code} for {exact}");
            }
        }
    }
}
