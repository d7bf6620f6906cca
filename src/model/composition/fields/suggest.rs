//! The name a client probably meant.

/// Slips that every client makes sooner or later, whatever their distance.
const SLIPS: &[(&str, &str)] = &[
    ("color", "text_color"),
    ("color", "fill"),
    ("color", "background_color"),
    ("background", "background_color"),
    ("background_color", "fill"),
    ("fill", "color"),
    ("radius", "border_radius"),
    ("rotation", "z_rotation"),
    ("rotate", "z_rotation"),
    ("blur", "backdrop_blur"),
    ("pixelate", "backdrop_pixelate"),
    ("direction", "flex_direction"),
    ("flex", "flex_grow"),
    ("overflow", "clip"),
    ("children", "elements"),
    ("start", "time"),
    ("length", "duration"),
    ("lenght", "duration"),
    ("src", "source_url"),
    ("url", "source_url"),
    ("fontsize", "font_size"),
    ("speed", "rate"),
    ("speech", "audio"),
    ("fps", "frame_rate"),
    ("letter_spacing", "tracking"),
    ("preset", "speed"),
    ("line_height", "leading"),
    ("object_position", "focus"),
    ("object_fit", "fit"),
    ("fade_in", "fade"),
    ("fade_out", "fade"),
    ("crossfade", "cross_dissolve"),
    ("circle", "ellipse"),
];

/// The message for an unsupported field or value, with the alternative from the field's description.
pub(super) fn unsupported(what: &str, description: &str) -> String {
    let alternative = description.trim().strip_prefix("Not supported: ");
    let advice = alternative.map_or("see GET /v1/capabilities", |text| {
        text.trim_end_matches('.')
    });
    format!("{what} is not supported; {advice}")
}

/// No longer name is compared with anything.
const LONGEST: usize = 64;

/// The one of `names` that `given` probably stands for.
pub(crate) fn nearest<'a>(
    given: &str,
    names: impl Iterator<Item = &'a str> + Clone,
) -> Option<&'a str> {
    if given.len() > LONGEST {
        return None;
    }
    let given = given
        .to_ascii_lowercase()
        .replace(['-', ' '], "_")
        .replace("colour", "color");
    let is_meant =
        |(slip, meant): &&(&str, &str)| *slip == given && names.clone().any(|name| name == *meant);
    if let Some((_, meant)) = SLIPS.iter().find(is_meant) {
        return Some(meant);
    }
    let allowed = (given.chars().count() / 3).max(1);
    let alike = names
        .clone()
        .map(|name| (strsim::osa_distance(&given, name), name))
        .filter(|&(distance, _)| distance <= allowed)
        .min_by_key(|&(distance, _)| distance);
    alike
        .map(|(_, name)| name)
        .or_else(|| longer(&given, names))
}

/// The name with the words of `given` in any order, as animation libraries spell them: `easeOutExpo` is `expo_out`.
pub(super) fn reordered<'a>(
    given: &str,
    mut names: impl Iterator<Item = &'a str>,
) -> Option<&'a str> {
    let wanted = sorted_words(given);
    names.find(|name| sorted_words(name) == wanted)
}

fn sorted_words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    for character in name.chars().take(LONGEST) {
        if character.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(character);
    }
    let mut words = Vec::from_iter(spaced.split([' ', '_', '-', '.']).map(str::to_lowercase));
    words.retain(|word| word != "ease");
    words.sort();
    words
}

/// The three names that share most pairs of letters with `given`.
pub(super) fn most_similar<'a>(given: &str, names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let given = format!("{given:.LONGEST$}").to_lowercase();
    let mut scored = Vec::from_iter(names.map(|name| (strsim::sorensen_dice(&given, name), name)));
    scored.sort_by(|one, other| other.0.total_cmp(&one.0));
    scored.into_iter().take(3).map(|(_, name)| name).collect()
}

/// Like [`nearest`], but never the field of an accessory for a property of the element: `blur` is not `shadow_blur`.
pub(crate) fn field_for(
    given: &str,
    names: impl Iterator<Item = &'static str> + Clone,
) -> Option<&'static str> {
    const ACCESSORIES: [&str; 7] = [
        "shadow",
        "border",
        "background",
        "stroke",
        "crop",
        "lut",
        "fade",
    ];
    let meant = nearest(given, names)?;
    let is_slip = SLIPS.contains(&(given, meant));
    let is_accessory = meant
        .split_once('_')
        .is_some_and(|(first, rest)| ACCESSORIES.contains(&first) && rest == given);
    (is_slip || !is_accessory).then_some(meant)
}

/// The shortest of `names` that `given` is a part of: `format` stands for `output_format`, `fadeOut` for
/// `fade_out_duration`.
fn longer<'a>(given: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    /// Shorter parts are in many names.
    const SHORTEST: usize = 4;
    let together = |name: &str| name.replace('_', "");
    let given = together(given);
    let mut found = names.filter(|name| given.len() >= SHORTEST && together(name).contains(&given));
    let first = found.next()?;
    Some(found.fold(
        first,
        |best, name| if name.len() < best.len() { name } else { best },
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [&str; 6] = [
        "text_color",
        "time",
        "duration",
        "width",
        "font_size",
        "text",
    ];

    #[test]
    fn slips_and_misspellings_find_their_name() {
        for (given, meant) in [
            ("color", Some("text_color")),
            ("fontSi", Some("font_size")),
            ("tColo", Some("text_color")),
            ("start", Some("time")),
            ("length", Some("duration")),
            ("lenght", Some("duration")),
            ("fontsize", Some("font_size")),
            ("widht", Some("width")),
            ("Text-Color", Some("text_color")),
            ("durations", Some("duration")),
            ("tetx", Some("text")),
            ("zzzzzz", None),
            ("", None),
        ] {
            assert_eq!(nearest(given, NAMES.into_iter()), meant, "{given}");
        }
        assert_eq!(nearest(&"w".repeat(100_000), NAMES.into_iter()), None);
    }

    #[test]
    fn a_slip_is_not_corrected_to_a_field_the_object_lacks() {
        assert_eq!(nearest("url", ["text", "time"].into_iter()), None);
    }

    #[test]
    fn a_long_list_names_what_is_nearest() {
        use crate::composition::{Json, Limits, validate};

        for (motion, expected) in [
            (
                r#""fade", "easing": "easeOutExpo""#,
                "did you mean expo_out?",
            ),
            (
                r#""fade", "easing": "ease-in-out-back""#,
                "did you mean back_in_out?",
            ),
            (
                r#""fade", "easing": "expo.inOut""#,
                "did you mean expo_in_out?",
            ),
            (r#""slow ken burns effect""#, "such as ken_burns"),
        ] {
            let body = format!(
                r#"{{"elements": [{{"type": "text", "text": "a", "duration": 1, "motion": [{{"type": {motion}}}]}}]}}"#
            );
            let violations =
                validate(&Json::parse(body.as_bytes()).unwrap(), &Limits::default()).unwrap_err();
            assert!(violations[0].message.contains(expected), "{violations:?}");
        }
    }
}
