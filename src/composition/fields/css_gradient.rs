//! CSS `linear-gradient()` and `radial-gradient()`, by <https://www.w3.org/TR/css-images-3/#gradients>.

use serde_json::{Value, json};

use super::notation;
use crate::{Length, RadialGeometry, RadialSize};

/// A gradient object, and what of the CSS that cannot express.
pub(super) struct CssGradient {
    pub(super) object: Value,
    pub(super) is_diagonal: bool,
    pub(super) radial: Option<RadialGeometry>,
}

/// Replaces each `var(--name, fallback)`, as Figma exports styles, by its fallback.
fn with_fallbacks(mut css: String) -> Option<String> {
    while let Some(start) = css.find("var(") {
        let mut depth = 0;
        let end = start
            + css[start..].find(|character| {
                depth += i32::from(character == '(') - i32::from(character == ')');
                character == ')' && depth == 0
            })?;
        let fallback = css[start..end].split_once(',')?.1.trim().to_owned();
        css.replace_range(start..=end, &fallback);
    }
    Some(css)
}

pub(super) fn parse(css: &str) -> Option<CssGradient> {
    let css = with_fallbacks(css.trim().trim_end_matches(';').to_ascii_lowercase())?;
    let css = ["background:", "background-image:"]
        .iter()
        .find_map(|property| css.strip_prefix(property))
        .unwrap_or(&css)
        .trim();
    let (function, arguments) = css.strip_suffix(')')?.split_once('(')?;
    let mut depth = 0;
    let is_separator = |character: char| {
        depth += i32::from(character == '(') - i32::from(character == ')');
        character == ',' && depth == 0
    };
    let arguments: Vec<&str> = arguments.split(is_separator).map(str::trim).collect();
    let (mut object, has_geometry, is_diagonal, radial) = match function {
        "linear-gradient" => {
            let direction = direction(arguments.first()?);
            let (angle, is_diagonal) = direction.unwrap_or((180.0, false));
            (
                json!({"angle": angle}),
                direction.is_some(),
                is_diagonal,
                None,
            )
        }
        "radial-gradient" => {
            let geometry = radial(arguments.first()?);
            (
                json!({"kind": "radial"}),
                geometry.is_some(),
                false,
                geometry.or(radial("")),
            )
        }
        _ => return None,
    };
    object["stops"] = stops(&arguments[usize::from(has_geometry)..])?.into();
    Some(CssGradient {
        object,
        is_diagonal,
        radial,
    })
}

fn length(word: &str) -> Option<Length> {
    notation::length(&json!(word)).ok()
}

fn radial(argument: &str) -> Option<RadialGeometry> {
    let words: Vec<&str> = argument.split_whitespace().collect();
    let mut parts = words.splitn(2, |word| *word == "at");
    let mut size = parts.next()?.to_vec();
    let is_circle = size.contains(&"circle");
    size.retain(|word| !matches!(*word, "circle" | "ellipse"));
    let radius = |word| length(word).filter(|radius| radius.number() >= 0.0);
    let reaching = |is_closest, is_corner| RadialSize::Reaching {
        is_circle,
        is_closest,
        is_corner,
    };
    let size = match size[..] {
        [] | ["farthest-corner"] => reaching(false, true),
        ["closest-corner"] => reaching(true, true),
        ["farthest-side"] => reaching(false, false),
        ["closest-side"] => reaching(true, false),
        [both] if !both.ends_with('%') => RadialSize::Radii(radius(both)?, radius(both)?),
        [x, y] if !is_circle => RadialSize::Radii(radius(x)?, radius(y)?),
        _ => return None,
    };
    let (x, y) = match *parts.next().unwrap_or(&["center"]) {
        [only] => (only, "center"),
        [x, y] => (x, y),
        _ => return None,
    };
    let is_swapped = matches!(x, "top" | "bottom") || matches!(y, "left" | "right");
    let (x, y) = if is_swapped { (y, x) } else { (x, y) };
    let position = |word, sides: [&str; 3]| {
        let side = sides
            .into_iter()
            .zip([0.0, 50.0, 100.0])
            .find(|(side, _)| *side == word);
        side.map(|(_, percent)| Length::Percent(percent))
            .or_else(|| length(word))
    };
    let center = (
        position(x, ["left", "center", "right"])?,
        position(y, ["top", "center", "bottom"])?,
    );
    Some(RadialGeometry { center, size })
}

fn direction(argument: &str) -> Option<(f64, bool)> {
    let Some(sides) = argument.strip_prefix("to ") else {
        let mut units = [("turn", 360.0), ("grad", 0.9), ("", 1.0)].into_iter();
        let (number, unit) =
            units.find_map(|(name, degrees)| Some((argument.strip_suffix(name)?, degrees)))?;
        return Some((notation::angle(&json!(number)).ok()? * unit, false));
    };
    let mut sides: Vec<&str> = sides.split_whitespace().collect();
    sides.sort_unstable();
    let angle = match sides[..] {
        ["top"] => 0.0,
        ["right", "top"] => 45.0,
        ["right"] => 90.0,
        ["bottom", "right"] => 135.0,
        ["bottom"] => 180.0,
        ["bottom", "left"] => 225.0,
        ["left"] => 270.0,
        ["left", "top"] => 315.0,
        _ => return None,
    };
    Some((angle, sides.len() == 2))
}

/// Colour stops, with missing and descending positions fixed up as in CSS Images 3.
fn stops(arguments: &[&str]) -> Option<Vec<Value>> {
    let mut stops: Vec<(&str, Option<f64>)> = Vec::new();
    for argument in arguments {
        let end = argument
            .rfind(')')
            .map(|at| at + 1)
            .or_else(|| argument.find(char::is_whitespace));
        let (color, positions) = argument.split_at(end.unwrap_or(argument.len()));
        notation::color(&json!(color)).ok()?;
        if positions.is_empty() {
            stops.push((color, None));
        }
        for position in positions.split_whitespace() {
            let percent = notation::percent(&json!(position)).ok()?;
            stops.push((color, Some(percent / 100.0)));
        }
    }
    stops.first_mut()?.1.get_or_insert(0.0);
    stops.last_mut()?.1.get_or_insert(1.0);
    let mut offset = stops.first()?.1?;
    let fixed = stops.iter().enumerate().map(|(index, (color, _))| {
        let (steps, next) = (1_u32..)
            .zip(&stops[index..])
            .find_map(|(steps, stop)| Some((steps, stop.1?)))?;
        offset = offset.max(next - (next - offset) * f64::from(steps - 1) / f64::from(steps));
        Some(json!({"offset": offset, "color": color}))
    });
    fixed.collect()
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn variables_stand_for_their_fallback() {
        let exported =
            "background: var(--Brand, linear-gradient(90deg, var(--A, rgb(1, 2, 3)) 0%, blue));";
        let object = |css| parse(css).map(|gradient| gradient.object);
        assert_eq!(
            object(exported).unwrap(),
            object("linear-gradient(90deg, rgb(1, 2, 3) 0%, blue)").unwrap()
        );
        assert_eq!(object("linear-gradient(var(--a), blue)"), None);
    }
}
