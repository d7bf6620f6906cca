//! The colour filters against integer arithmetic and the CSS parser's own conversions.

use framelane_composition::luminance::{contrast_ratio, relative_luminance};
use proptest::prelude::*;
use serde_json::json;

use super::tests::outcome;

fn css(rgb: [u8; 3]) -> String {
    format!("#{}", hex::encode(rgb))
}

fn mixed(one: [u8; 3], other: [u8; 3], hundredths: u32) -> [u8; 3] {
    std::array::from_fn(|channel| {
        let sum =
            u32::from(one[channel]) * (100 - hundredths) + u32::from(other[channel]) * hundredths;
        u8::try_from((sum + 50) / 100).unwrap()
    })
}

fn contrast(one: [u8; 3], other: [u8; 3]) -> f64 {
    let [one, other] = [one, other].map(|rgb| relative_luminance(rgb.map(f64::from)));
    contrast_ratio(one, other)
}

proptest! {
    #[test]
    fn mix_rounds_halves_up(one: [u8; 3], other: [u8; 3], hundredths in 0..=100_u32) {
        let text = format!("{{{{ '{}'|mix('{}', {hundredths} / 100) }}}}", css(one), css(other));
        prop_assert_eq!(outcome("en", "text_color", &text), Ok(json!(css(mixed(one, other, hundredths)))));
    }

    #[test]
    fn hue_is_that_of_hsl(rgb: [u8; 3]) {
        let hue = outcome("en", "x", &format!("{{{{ '{}'|hue }}}}", css(rgb))).unwrap();
        let expected = csscolorparser::parse(&css(rgb)).unwrap().to_hsla()[0];
        prop_assert!((hue.as_f64().unwrap() - f64::from(expected)).abs() < 0.01, "{hue} {expected}");
    }

    #[test]
    fn readable_on_takes_the_first_mix_that_suffices(color: [u8; 3], background: [u8; 3], tenths in 11..=120_u8) {
        let ratio = f64::from(tenths) / 10.0;
        let is_light = contrast(background, [0; 3]) > contrast(background, [255; 3]);
        let target = if is_light { [0; 3] } else { [255; 3] };
        let mut mixes = (0..=100).map(|hundredths| mixed(color, target, hundredths));
        let expected = mixes.find(|mix| contrast(*mix, background) >= ratio).unwrap_or(target);
        let text = format!("{{{{ '{}'|readable_on('{}', {ratio}) }}}}", css(color), css(background));
        prop_assert_eq!(outcome("en", "text_color", &text), Ok(json!(css(expected))));
    }
}
