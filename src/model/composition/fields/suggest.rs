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
}
