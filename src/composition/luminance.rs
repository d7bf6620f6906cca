//! Luminance and contrast by WCAG 2.

/// The term that the contrast ratio adds to both luminances.
const FLARE: f64 = 0.05;

/// <https://www.w3.org/TR/WCAG22/#dfn-relative-luminance> of sRGB levels from 0 to 255.
pub fn relative_luminance(levels: [f64; 3]) -> f64 {
    let [red, green, blue] = levels.map(|level| {
        let encoded = level / 255.0;
        if encoded <= 0.04045 {
            encoded / 12.92
        } else {
            libm::pow((encoded + 0.055) / 1.055, 2.4)
        }
    });
    0.2126 * red + 0.7152 * green + 0.0722 * blue
}

/// <https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio> of two relative luminances, from 1 to 21.
pub fn contrast_ratio(a: f64, b: f64) -> f64 {
    (a.max(b) + FLARE) / (a.min(b) + FLARE)
}
