//! The name a client probably meant.

const FOREIGN_NAMES: &str = include_str!("foreign_names.txt");

/// A name without the differences between `fontSize`, `font-size` and `font_size`.
fn letters(name: &str) -> impl Iterator<Item = u8> {
    name.bytes()
        .filter(|byte| !b"_- ".contains(byte))
        .map(|byte| byte.to_ascii_lowercase())
}

/// The lines of [`FOREIGN_NAMES`]: their names, our names and the advice.
fn foreign_names() -> impl Iterator<Item = (&'static str, &'static str, Option<&'static str>)> {
    FOREIGN_NAMES
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| {
            let mut columns = line.split('|').map(str::trim);
            Some((columns.next()?, columns.next()?, columns.next()))
        })
}

/// The one of `names` that another tool calls `given`, with advice.
fn translated<'a>(
    given: &str,
    names: &(impl Iterator<Item = &'a str> + Clone),
) -> Option<(&'static str, Option<&'static str>)> {
    let has_all = |ours: &&str| {
        ours.split('+')
            .all(|one| names.clone().any(|name| name == one))
    };
    foreign_names()
        .filter(|(theirs, ..)| {
            theirs
                .split(' ')
                .any(|name| letters(name).eq(letters(given)))
        })
        .find_map(|(_, ours, advice)| {
            Some((ours.split(' ').find(has_all)?.split('+').next()?, advice))
        })
}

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
pub fn nearest<'a>(given: &str, names: impl Iterator<Item = &'a str> + Clone) -> Option<&'a str> {
    if given.len() > LONGEST {
        return None;
    }
    nearest_among(given, &Vec::from_iter(names))
}

/// Not generic, because [`nearest`] has dozens of callers.
fn nearest_among<'a>(given: &str, names: &[&'a str]) -> Option<&'a str> {
    let names = names.iter().copied();
    let given = given
        .to_ascii_lowercase()
        .replace(['-', ' '], "_")
        .replace("colour", "color");
    if let Some(name) = names.clone().find(|name| letters(name).eq(letters(&given))) {
        return Some(name);
    }
    if let Some((meant, None)) = translated(&given, &names) {
        return Some(meant);
    }
    // A name with nothing in common, such as `a` for `2`, is no misspelling.
    let length = given.chars().count();
    let allowed = (length / 3).max(1).min(length.saturating_sub(1));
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
    const CURVES: [(&str, &str); 7] = [
        ("quadratic", "quad"),
        ("quartic", "quart"),
        ("quintic", "quint"),
        ("sinusoid", "sine"),
        ("sinusoidal", "sine"),
        ("exponential", "expo"),
        ("circular", "circ"),
    ];
    let mut spaced = String::new();
    for character in name.chars().take(LONGEST) {
        if character.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(character);
    }
    let mut words = Vec::from_iter(spaced.split([' ', '_', '-', '.']).map(str::to_lowercase));
    words.retain(|word| word != "ease");
    for word in &mut words {
        if let Some((_, short)) = CURVES.iter().find(|(long, _)| long == word) {
            *word = (*short).to_owned();
        }
    }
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

/// Like [`nearest`], with advice, but never the field of an accessory for a property of the element: `blur` is not `shadow_blur`.
pub(crate) fn field_for(
    given: &str,
    names: impl Iterator<Item = &'static str> + Clone,
) -> Option<(&'static str, Option<&'static str>)> {
    const ACCESSORIES: [&str; 7] = [
        "shadow",
        "border",
        "background",
        "stroke",
        "crop",
        "lut",
        "fade",
    ];
    if given.len() > LONGEST {
        return None;
    }
    let is_respelled = names.clone().any(|name| letters(name).eq(letters(given)));
    if !is_respelled && let Some(found) = translated(given, &names) {
        return Some(found);
    }
    let meant = nearest(given, names)?;
    let is_accessory = meant
        .split_once('_')
        .is_some_and(|(first, rest)| ACCESSORIES.contains(&first) && rest == given);
    (!is_accessory).then_some((meant, None))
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
    fn a_single_character_is_no_misspelling_of_another() {
        assert_eq!(nearest("2", ["a", "b"].into_iter()), None);
        assert_eq!(nearest("B", ["a", "b"].into_iter()), Some("b"));
    }

    #[test]
    fn the_table_suggests_only_names_that_exist() {
        let schema = crate::json_schema().to_string();
        for name in foreign_names().flat_map(|(_, ours, _)| ours.split([' ', '+'])) {
            assert!(schema.contains(&format!("\"{name}\"")), "{name}");
        }
    }

    #[test]
    fn the_names_of_other_tools_lead_to_ours() {
        use crate::{Json, Limits, validate};

        for (kind, given, expected) in [
            ("text", "font", "font_family?"),
            ("text", "align", "text_align?"),
            ("text", "fill_color", "text_color?"),
            ("text", "size", "font_size?"),
            ("text", "line-height", "leading?"),
            ("box", "align", "align_items?"),
            ("shape", "fillColor", "fill?"),
            ("video", "trim_start", "in_point?"),
            ("video", "cutTo", "out_point?"),
            ("video", "fade_in", "motion? Write"),
            ("video", "fadeInDuration", "fade_in_duration?"),
            ("audio", "fade_in", "fade_in_duration?"),
            (
                "",
                "soundtrack",
                "elements? Add an element of the type audio",
            ),
            ("", "fill_color", "background_color?"),
            ("", "size", "width?"),
        ] {
            let body = match kind {
                "" => serde_json::json!({given: 1}),
                _ => serde_json::json!({"elements": [{"type": kind, given: 1}]}),
            };
            let violations = validate(&Json::new(body), &Limits::default()).unwrap_err();
            let hint = format!("did you mean {expected}");
            assert!(
                violations.iter().any(|one| one.message.contains(&hint)),
                "{violations:?}"
            );
        }
    }

    #[test]
    fn a_long_list_names_what_is_nearest() {
        use crate::{Json, Limits, validate};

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

    #[test]
    fn the_spellings_of_other_tools_get_ours() {
        for (fields, meant) in [
            (serde_json::json!({"font_size": "9 vmin"}), "9vmin"),
            (
                serde_json::json!({"motion": [{"type": "fade", "easing": "quadratic-out"}]}),
                "quad_out",
            ),
            (serde_json::json!({"background_x_padding": 9}), "x_padding"),
        ] {
            let mut text = fields.clone();
            for (name, value) in [
                ("type", "text".into()),
                ("text", "A".into()),
                ("duration", 1.into()),
            ] {
                text[name] = value;
            }
            let request = crate::Json::new(serde_json::json!({"elements": [text]}));
            let found = crate::validate(&request, &crate::Limits::default()).unwrap_err();
            assert_eq!(found[0].suggestion.as_deref(), Some(meant), "{fields}");
        }
    }
}
