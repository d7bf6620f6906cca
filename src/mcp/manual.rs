//! The guide and its reference sections, which are the manual's own pages.

use std::collections::BTreeMap;

use include_dir::{Dir, include_dir};

const SKILL: &str = include_str!("../../docs/skills/framelane/SKILL.md");
static ELEMENTS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../docs/elements");
/// The example compositions with their media and thumbnails.
pub static EXAMPLES: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../docs/examples");
/// The section that is `/v1/capabilities`.
pub(crate) const SERVER: &str = "server";

fn sections() -> BTreeMap<String, &'static str> {
    // The page is too long for one response.
    let codes = include_str!("../../docs/errors.md");
    let (errors, warnings) = codes.split_at(codes.find("### Composition").unwrap_or_default());
    let mut sections = BTreeMap::from([
        (
            "templates".to_owned(),
            include_str!("../../docs/templates.md"),
        ),
        (
            "components".to_owned(),
            include_str!("../../docs/components.md"),
        ),
        (
            "expressions".to_owned(),
            include_str!("../../docs/expressions.md"),
        ),
        (
            "projects".to_owned(),
            include_str!("../../docs/projects.md"),
        ),
        (
            "corrections".to_owned(),
            include_str!("../../docs/corrections.md"),
        ),
        ("exports".to_owned(), include_str!("../../docs/exports.md")),
        ("outputs".to_owned(), include_str!("../../docs/outputs.md")),
        ("speech".to_owned(), include_str!("../../docs/speech.md")),
        ("voices".to_owned(), include_str!("../../docs/voices.md")),
        ("faces".to_owned(), include_str!("../../docs/faces.md")),
        ("people".to_owned(), include_str!("../../docs/people.md")),
        ("models".to_owned(), include_str!("../../docs/models.md")),
        ("errors".to_owned(), errors),
        ("warnings".to_owned(), warnings),
    ]);
    for (directory, prefix, extension) in
        [(&ELEMENTS, "", ".md"), (&EXAMPLES, "examples/", ".json")]
    {
        sections.extend(directory.files().filter_map(|file| {
            let name = file
                .path()
                .to_str()?
                .strip_suffix(extension)?
                .replace("README", "composition");
            Some((format!("{prefix}{name}"), file.contents_utf8()?))
        }));
    }
    sections
}

fn index() -> String {
    Vec::from_iter(sections().into_keys()).join(", ") + ", " + SERVER
}

/// The skill without its front matter and its CLI commands.
pub(crate) fn guide(has_files: bool) -> String {
    let body = SKILL.splitn(3, "---\n").last().unwrap_or_default();
    let media = if has_files {
        "Media fields and `url` values take a URL, or a path inside the server's root directory. \
         `get_asset_preview` on a directory lists it."
    } else {
        "Media fields take a public URL, or the `source_url` from `create_upload` once the file is uploaded."
    };
    format!(
        "{}\n## Reference\n\n{media}\n\nSections for `get_capabilities`: {} (fonts, voices, limits, effects, motions and transitions). \
         Every element's fields for timing, position, size, colour and trimming are in `common`.",
        body.split("\n## With the CLI")
            .next()
            .unwrap_or_default()
            .trim_start(),
        index()
    )
}

/// A page without its images and comments. A link's target, such as `text.md#counters`, names its page too.
pub(crate) fn section(name: &str) -> anyhow::Result<String> {
    let key = name
        .split(['.', '#'])
        .next()
        .unwrap_or_default()
        .replace("README", "composition");
    let Some(page) = sections().remove(key.as_str()) else {
        anyhow::bail!("unknown section {name:?}; expected one of {}", index());
    };
    let lines = page
        .lines()
        .filter(|line| !line.starts_with("![") && !line.starts_with("<!--"));
    let without_image = |line: &str| match line.split_once("<br>![") {
        Some((before, after)) => {
            format!("{before}{}\n", after.split_once(')').unwrap_or_default().1)
        }
        None => format!("{line}\n"),
    };
    Ok(lines.map(without_image).collect())
}

#[cfg(test)]
mod tests {
    use super::{guide, section};

    const ELEMENT_TYPES: [&str; 9] = [
        "video", "image", "text", "audio", "shape", "waveform", "scene", "box", "media",
    ];

    #[test]
    fn released_section_names_resolve() {
        let others = [
            "composition",
            "animation",
            "catalogue",
            "templates",
            "outputs",
            "speech",
            "errors",
            "examples/audiogram",
            "examples/demo",
            "examples/gif",
            "examples/green-screen",
            "examples/lower-third",
            "examples/lut",
            "examples/narrated-slideshow",
            "examples/overlay",
            "examples/picture-in-picture",
            "examples/quiz",
            "examples/screen-demo",
            "examples/slideshow",
            "examples/title",
            "examples/vertical",
            "examples/year-in-review",
        ];
        for name in ELEMENT_TYPES.into_iter().chain(others) {
            assert!(section(name).is_ok(), "section {name}");
        }
    }

    #[test]
    fn the_guide_names_the_common_fields() {
        for has_files in [false, true] {
            assert!(guide(has_files).contains("`common`"));
        }
        let page = section("common").unwrap();
        for field in ["duration", "x", "effects", "in_point"] {
            assert!(page.contains(&format!("| `{field}` |")), "field {field}");
        }
    }

    #[test]
    fn links_from_elements_lead_to_their_common_fields() {
        for name in ELEMENT_TYPES {
            let page = section(name).unwrap();
            let links: Vec<_> = page
                .split(['(', ')'])
                .filter(|target| target.starts_with("common.md#"))
                .collect();
            assert!(!links.is_empty(), "section {name} has no link");
            for link in links {
                let anchor = link.trim_start_matches("common.md#");
                let heading = format!("\n## {}\n", anchor.replace('-', " "));
                let common = section(link).unwrap().to_lowercase();
                assert!(common.contains(&heading), "{link} in section {name}");
            }
        }
    }
}
