//! What spoken words of a text look like at one moment.

use framelane_composition::time::MediaTime;
use framelane_composition::{Rgba, TextStyle, Word, WordAnimation, WordStyle};
use shaders::curves::{back, back_slope, settle, smoothstep};

use crate::scene::{Mark, Plate, WordLook};

/// The colour of words, and of boxes, that have none of their own.
const COLOR: Rgba = Rgba {
    r: 0xff,
    g: 0xd6,
    b: 0x0a,
    a: 0xff,
};
const BOX: Rgba = Rgba {
    r: 0x7c,
    g: 0x3a,
    b: 0xed,
    a: 0xff,
};

/// A word stays marked over a pause of so many seconds to the next one, and a microsecond for sums of decimals.
const PAUSE: f64 = 0.150_001;
/// Seconds over which words take and lose their colour.
const COLORING: f64 = 0.08;
/// Seconds over which a box appears, grows and disappears.
const APPEARING: f64 = 0.06;
const GROWING: f64 = 0.14;
const DISAPPEARING: f64 = 0.08;
/// How small a box is at first.
const SMALLEST: f64 = 0.88;
/// Opacity of words that do not glow yet.
const DIM: f64 = 0.4;
/// Seconds over which words begin to glow, and over which their light goes out.
const LIGHTING: f64 = 0.1;
const FADING: f64 = 0.16;
/// Seconds over which words pop up, glide up and fly in.
const POPPING: f64 = 0.2;
const GLIDING: f64 = 0.26;
const FLYING: f64 = 0.28;
/// Seconds over which a movement blurs.
const SHUTTER: f64 = 1.0 / 60.0;

/// The words that look different from the others at `at`, on the output's timeline. `light` is the colour of glowing
/// words, if it is not that of their letters.
pub(crate) fn marks(style: &TextStyle, light: Option<Rgba>, at: MediaTime) -> Vec<Mark> {
    let Some(animation) = &style.word_animation else {
        return Vec::new();
    };
    let at = at.as_f64();
    let mut marks: Vec<Mark> = Vec::new();
    for (number, word) in animation.words.iter().enumerate() {
        let next = animation.words.get(number + 1);
        let spoken = Spoken::new(word, next, at);
        let look = look(style, animation, light, &spoken);
        if look == WordLook::PLAIN {
            continue;
        }
        match marks.last_mut() {
            Some(last) if last.words.1 == number && last.look == look => last.words.1 += 1,
            _ => marks.push(Mark {
                words: (number, number + 1),
                look,
            }),
        }
    }
    marks
}

fn look(
    style: &TextStyle,
    animation: &WordAnimation,
    light: Option<Rgba>,
    word: &Spoken,
) -> WordLook {
    let unused_background = style.background_color.filter(|_| !style.background);
    let color = animation.color.or(unused_background);
    let em = style.font_size;
    match animation.style {
        WordStyle::Color => {
            let part = word.rise(COLORING) * (1.0 - word.fall(COLORING));
            let outline = style.stroke_color.filter(|_| style.stroke);
            let own = outline.unwrap_or(style.text_color);
            let fill = mixed(own, color.unwrap_or(COLOR), part);
            WordLook {
                fill: (fill != own).then_some(fill),
                ..WordLook::PLAIN
            }
        }
        WordStyle::Box => {
            let part = word.rise(APPEARING) * (1.0 - word.fall(DISAPPEARING));
            let color = color.unwrap_or(BOX);
            let a = byte(f64::from(color.a) * part * style.background_opacity);
            let plate = Plate {
                color: Rgba { a, ..color },
                scale: SMALLEST + (1.0 - SMALLEST) * settle(word.rise(GROWING)),
            };
            WordLook {
                plate: (a > 0).then_some(plate),
                ..WordLook::PLAIN
            }
        }
        WordStyle::Glow => {
            let lit = word.rise(LIGHTING);
            let color = animation.color.or(light).unwrap_or(style.text_color);
            let a = byte(f64::from(color.a) * lit * (1.0 - word.fall(FADING)));
            WordLook {
                glow: (a > 0).then_some(Rgba { a, ..color }),
                opacity: DIM + (1.0 - DIM) * lit,
                ..WordLook::PLAIN
            }
        }
        WordStyle::ScalePop => word.coming(POPPING, |part| WordLook {
            scale: 0.4 + 0.6 * back(part, 1.701_58),
            opacity: (3.0 * part).min(1.0),
            ..WordLook::PLAIN
        }),
        WordStyle::SlideUp => word.coming(GLIDING, |part| WordLook {
            shift: (0.0, 0.55 * em * (1.0 - settle(part))),
            opacity: smoothstep(0.0, 0.6, part),
            ..WordLook::PLAIN
        }),
        WordStyle::FlyIn => word.coming(FLYING, |part| {
            let way = 3.2 * em;
            let speed = way * back_slope(part, 1.2).abs() / word.held(FLYING);
            WordLook {
                shift: (way * (1.0 - back(part, 1.2)), 0.0),
                opacity: (4.0 * part).min(1.0),
                smear: (speed * SHUTTER).min(0.6 * em),
                ..WordLook::PLAIN
            }
        }),
    }
}

/// How far a word is.
struct Spoken {
    /// Seconds since it began; negative: it has not yet.
    begun: f64,
    /// Seconds since it ended.
    ended: f64,
    /// Seconds that it takes.
    length: f64,
}

impl Spoken {
    fn new(word: &Word, next: Option<&Word>, at: f64) -> Self {
        let (start, mut end) = (word.start.as_f64(), word.end.as_f64());
        if let Some(next) = next.map(|next| next.start.as_f64())
            && start < end
            && (end..=end + PAUSE).contains(&next)
        {
            end = next;
        }
        Self {
            begun: at - start,
            ended: at - end,
            length: end - start,
        }
    }

    /// `duration`, which is half of the word at most.
    fn held(&self, duration: f64) -> f64 {
        duration.min(self.length / 2.0)
    }

    /// How far it has come in after `duration`.
    fn rise(&self, duration: f64) -> f64 {
        part(self.begun, self.held(duration))
    }

    fn fall(&self, duration: f64) -> f64 {
        part(self.ended, self.held(duration))
    }

    /// What a word looks like that is not there before it is spoken, and takes `duration` to come.
    fn coming(&self, duration: f64, way: impl Fn(f64) -> WordLook) -> WordLook {
        let part = self.rise(duration);
        if part >= 1.0 {
            return WordLook::PLAIN;
        }
        let look = way(part);
        if part > 0.0 && look.opacity > 0.0 {
            look
        } else {
            WordLook::HIDDEN
        }
    }
}

fn part(gone: f64, duration: f64) -> f64 {
    if duration > 0.0 {
        (gone / duration).clamp(0.0, 1.0)
    } else {
        f64::from(u8::from(gone >= 0.0))
    }
}

fn mixed(from: Rgba, to: Rgba, part: f64) -> Rgba {
    let channel =
        |from: u8, to: u8| byte(f64::from(from) + (f64::from(to) - f64::from(from)) * part);
    Rgba {
        r: channel(from.r, to.r),
        g: channel(from.g, to.g),
        b: channel(from.b, to.b),
        a: channel(from.a, to.a),
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "held to a byte before the cast"
)]
fn byte(value: f64) -> u8 {
    value.round().clamp(0.0, 255.0) as u8
}

#[cfg(test)]
mod tests {
    use framelane_composition::example;
    use serde_json::json;

    use super::*;

    #[test]
    fn words_take_their_colour_while_they_are_spoken() {
        let style: TextStyle = example(
            &json!({"text": "a b c", "word_animation": {"style": "color", "words": [
                {"text": "a", "start": 1, "end": 1.5}, {"text": "b", "start": 1.6, "end": 2}, {"text": "c", "start": 3, "end": 4},
            ]}}),
        );
        let fill = |millis: i128| {
            let marks = marks(&style, None, MediaTime::new(millis, 1000));
            let fills = marks
                .into_iter()
                .map(|mark| (mark.words.0, mark.look.fill.unwrap().b));
            fills.collect::<Vec<_>>()
        };
        assert_eq!(fill(999), []);
        // White to #ffd60a: a quarter of the way after 20 ms.
        assert_eq!(fill(1020), [(0, 194)]);
        assert_eq!(fill(1300), [(0, 10)]);
        // The pause is too short to let go of it.
        assert_eq!(fill(1560), [(0, 10)]);
        assert_eq!(fill(1620), [(0, 71), (1, 194)]);
        assert_eq!(fill(2020), [(1, 71)]);
        assert_eq!(fill(2100), []);
        // 2.3 and 0.15 make a little less than 2.45.
        let style: TextStyle = example(
            &json!({"text": "a b", "word_animation": {"style": "color", "words": [
                {"text": "a", "start": 2, "end": 2.3}, {"text": "b", "start": 2.45, "end": 3},
            ]}}),
        );
        assert_eq!(marks(&style, None, MediaTime::new(24, 10)).len(), 1);
    }
}
