//! `framelane new`: lists the templates of the manual's index, and copies one.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use framelane_mcp::EXAMPLES;
use serde_json::Value;

const INDEX: &str = "README.md";
const TEMPLATE: &str = "template.json";
const ROWS: &str = "rows.csv";

#[derive(Debug, Args)]
pub(super) struct NewCall {
    /// Template name. Without it, the templates are listed.
    name: Option<String>,
    /// Directory for template.json, rows.csv and the media. Default: the template's name.
    #[arg(value_name = "DIR")]
    directory: Option<PathBuf>,
}

/// A row of the index that links a CSV file.
struct Entry {
    name: &'static str,
    summary: &'static str,
}

impl Entry {
    fn parse(row: &'static str) -> Option<Self> {
        let (cells, name) = row.strip_suffix(".csv) |")?.rsplit_once(" | [CSV](")?;
        let (_, summary) = cells.rsplit_once(" | ")?;
        Some(Self { name, summary })
    }

    /// The template, its rows, the media that either names and the credits, by relative path.
    fn files(&self) -> anyhow::Result<Vec<(&'static Path, &'static [u8])>> {
        let template = text(&format!("{}.json", self.name))?;
        let rows = text(&format!("{}.csv", self.name))?;
        let (_, credits) = text(INDEX)?
            .split_once("## Credits\n\n")
            .context("the built-in examples have no credits")?;
        let media = EXAMPLES
            .get_dir("media")
            .context("the built-in examples have no media")?;
        let mut files = vec![
            (Path::new(TEMPLATE), template.as_bytes()),
            (Path::new(ROWS), rows.as_bytes()),
            (Path::new("media/CREDITS.md"), credits.as_bytes()),
        ];
        for file in media.files() {
            let path = file.path().to_string_lossy();
            if template.contains(&*path) || rows.contains(&*path) {
                files.push((file.path(), file.contents()));
            }
        }
        Ok(files)
    }
}

pub(super) fn run(call: &NewCall) -> anyhow::Result<ExitCode> {
    let entries: Vec<_> = text(INDEX)?.lines().filter_map(Entry::parse).collect();
    let Some(name) = call.name.as_deref() else {
        for entry in &entries {
            outln!("{:18}{}", entry.name, entry.summary);
        }
        errln!("\nCopy one with `framelane new NAME DIR`.");
        return Ok(ExitCode::SUCCESS);
    };
    let Some(entry) = entries.iter().find(|entry| entry.name == name) else {
        let names: Vec<_> = entries.iter().map(|entry| entry.name).collect();
        bail!(
            "unknown template {name:?}; expected one of {}",
            names.join(", ")
        );
    };
    let directory = call.directory.as_deref().unwrap_or(Path::new(name));
    write(directory, &entry.files()?)?;

    let [template, rows, videos] =
        [TEMPLATE, ROWS, "videos"].map(|file| shell_word(&directory.join(file)));
    outln!("Wrote {template}, {rows} and their media. A row may have these columns:");
    let composition: Value = serde_json::from_str(text(&format!("{name}.json"))?)?;
    print_columns("", &composition["variables"]);
    outln!("To render each row:");
    for span in entry.summary.split('`') {
        if span == "make speech" {
            outln!("  {span}   # in the checkout, unless you use the package or the image");
        } else if span.starts_with("framelane models pull ") {
            outln!("  {span}");
        }
    }
    outln!("  framelane batch {template} {rows} -o {videos}");
    Ok(ExitCode::SUCCESS)
}

/// Lists variables by their names in a CSV header.
fn print_columns(prefix: &str, variables: &Value) {
    for (name, variable) in variables.as_object().into_iter().flatten() {
        let column = format!("{prefix}{name}");
        // A list inside a list is one column of JSON.
        match variable.get("fields").filter(|_| prefix.is_empty()) {
            Some(fields) => print_columns(&format!("{column}.1."), fields),
            None => outln!(
                "  {column:20}{}",
                variable["description"].as_str().unwrap_or_default()
            ),
        }
    }
}

fn text(name: &str) -> anyhow::Result<&'static str> {
    let file = EXAMPLES
        .get_file(name)
        .with_context(|| format!("the built-in examples have no `{name}`"))?;
    Ok(std::str::from_utf8(file.contents())?)
}

/// Writes nothing if one of the files exists.
fn write(directory: &Path, files: &[(&Path, &[u8])]) -> anyhow::Result<()> {
    for (name, _) in files {
        let path = directory.join(name);
        ensure!(
            path.symlink_metadata().is_err(),
            "`{}` already exists; choose another directory",
            path.display()
        );
    }
    let media = directory.join("media");
    std::fs::create_dir_all(&media)
        .with_context(|| format!("failed to create `{}`", media.display()))?;
    for (name, contents) in files {
        let path = directory.join(name);
        std::fs::write(&path, contents)
            .with_context(|| format!("failed to write `{}`", path.display()))?;
    }
    Ok(())
}

/// The path as one argument of a POSIX shell.
fn shell_word(path: &Path) -> String {
    let word = path.to_string_lossy();
    if word
        .chars()
        .all(|one| one.is_alphanumeric() || "/._-".contains(one))
    {
        word.into_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
