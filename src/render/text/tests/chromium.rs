//! Chromium lays the same texts out alike. `chromium.py` writes down where it puts them.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::*;

#[derive(Deserialize)]
struct Texts {
    size: f64,
    texts: Vec<Text>,
}

#[derive(Deserialize)]
struct Text {
    text: String,
    width: f64,
    lines: Vec<Line>,
}

#[derive(Deserialize)]
struct Line {
    width: f64,
    /// The number of each character that can be seen, and its left edge, from left to right.
    characters: Vec<(usize, f64)>,
}

/// Left and right edges of what begins at each character, line by line.
fn edges(text: &str, style: &TextStyle, width: f64) -> Vec<BTreeMap<usize, (f64, f64)>> {
    let (mut fonts, mut plans) = (Fonts::new(&FontFiles::default()), Plans::new());
    let font = fonts.resolve(&style.font_family, None);
    let choices = fonts.choices(&font, None);
    let paragraph = shape::Paragraph::new(
        &mut fonts,
        &mut plans,
        text,
        &choices,
        style,
        style.text_direction,
        |_| None,
    );
    let (widths, hyphen) = paragraph.widths(&fonts);
    let limit = layout::narrow(width / style.font_size);
    let lines = lines::broken(text, &widths, hyphen, limit);
    let lines = lines.iter().map(|line| {
        let mut edges = BTreeMap::new();
        let mut x = 0.0;
        for glyph in paragraph.line(&fonts, &mut plans, line) {
            let from = x;
            x += f64::from(glyph.advance) * style.font_size;
            if !text[glyph.start..].starts_with(char::is_whitespace) {
                let character = text[..glyph.start].chars().count();
                let edge = edges.entry(character).or_insert((from, x));
                *edge = (edge.0.min(from), edge.1.max(x));
            }
        }
        edges
    });
    lines.collect()
}

#[test]
fn lines_order_and_widths_are_those_of_a_browser() {
    let texts: Texts = serde_json::from_str(include_str!("chromium.json")).unwrap();
    let mut differences = Vec::new();
    for Text { text, width, lines } in &texts.texts {
        let style = TextStyle {
            font_size: texts.size,
            ..style(text)
        };
        let ours = edges(text, &style, *width);
        if ours.len() != lines.len() {
            differences.push(format!("{text}: {} lines, not {}", ours.len(), lines.len()));
            continue;
        }
        for (number, (ours, theirs)) in ours.iter().zip(lines).enumerate() {
            let left = ours
                .values()
                .map(|edge| edge.0)
                .fold(f64::INFINITY, f64::min);
            let right = ours.values().map(|edge| edge.1).fold(0.0, f64::max);
            let near = |a: f64, b: f64| (a - b).abs() <= theirs.width / 100.0;
            if !near(right - left, theirs.width) {
                let ours = right - left;
                differences.push(format!(
                    "{text}, line {number}: {ours} wide, not {}",
                    theirs.width
                ));
            }
            // Some of what a browser lets be selected is drawn as one.
            let known = theirs.characters.iter();
            let known: Vec<_> = known.filter(|(n, _)| ours.contains_key(n)).collect();
            if known.len() < ours.len() {
                differences.push(format!("{text}, line {number}: other characters"));
            }
            let is_seen = |number| theirs.characters.iter().any(|(n, _)| *n == number);
            // A browser splits what is drawn as one evenly.
            let is_whole = |number| !is_seen(number + 1) || ours.contains_key(&(number + 1));
            for (character, at) in known.into_iter().filter(|(n, _)| is_whole(*n)) {
                let ours = ours[character].0 - left;
                if !near(ours, *at) {
                    let seen = text.chars().nth(*character);
                    differences.push(format!(
                        "{text}, line {number}: {seen:?} at {ours}, not {at}"
                    ));
                }
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
