//! A number that a placeholder puts beside a currency sign.

use super::notation::Written;

/// The signs and codes of the currencies without a minor unit, and of those with a thousandth.
const WHOLE: &str = "JPY 円 KRW ₩ ￦ 원 VND ₫ CLP ISK PYG ₲ UGX XAF XOF";
const THOUSANDTHS: &str = "BHD IQD JOD KWD LYD OMR TND";
/// The abbreviations of thousands and beyond, and the starts of such words.
const MAGNITUDES: &str = "k m b t mm mn bn tn cr mio mrd mln mld tsd md mi bi \
    mil mill mille mila bil tril trill";
const MAGNITUDE_WORDS: &str = "milli millo milló millar milio milió milia miliá milja miljo milh mily \
    billi billo billó bili bilj bilh trilli trillo trilló trili trilj trilh trily \
    thousand tausend lakh crore 万 萬 億 亿 млн млрд тыс";

/// The decimals of an amount in a currency.
pub(super) fn minor_digits(sign: &str) -> usize {
    let is_among = |signs: &str| signs.split(' ').any(|one| one == sign);
    match (is_among(WHOLE), is_among(THOUSANDTHS)) {
        (true, _) => 0,
        (_, true) => 3,
        _ => 2,
    }
}

/// Whether the text after a number multiplies it, as in `$1.5M`.
pub(super) fn starts_with_magnitude(text: &str) -> bool {
    let text = text.trim_start_matches([' ', '\u{a0}']);
    let word = text.split(|one: char| !one.is_alphabetic()).next();
    let word = format!("{:.16}", word.unwrap_or_default()).to_lowercase();
    MAGNITUDES.split(' ').any(|one| one == word)
        || MAGNITUDE_WORDS
            .split(' ')
            .any(|start| word.starts_with(start))
}

/// A number beside a currency sign.
pub(super) struct Price<'a> {
    pub(super) amount: f64,
    pub(super) written: Written,
    pub(super) sign: &'a str,
    /// Whether it is a product or a quotient.
    pub(super) is_scaled: bool,
    /// Whether a magnitude follows, or a placeholder that may be one.
    pub(super) has_magnitude: bool,
}

impl Price<'_> {
    /// With the decimals of its currency. `None`: it is printed as any number is.
    pub(super) fn text(&self) -> Option<String> {
        if self.written == Written::Cents {
            return Some(format!("{:.2}", self.amount));
        }
        let digits = minor_digits(self.sign);
        let units = (0..digits).fold(1.0, |units, _| units * 10.0);
        // Halves round up although their float is slightly less.
        let rounded = (self.amount * units * (1.0 + 4.0 * f64::EPSILON)).round() / units;
        let is_near = |other: f64| (other - self.amount).abs() <= self.amount.abs() * 1e-11;
        // A unit price below the smallest coin keeps its digits.
        let applies = !self.has_magnitude
            && !is_near(self.amount.round())
            && (is_near(rounded) || self.is_scaled && rounded != 0.0);
        applies.then(|| format!("{rounded:.digits$}"))
    }
}
