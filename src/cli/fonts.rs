//! `framelane fonts`: the families that compositions may name, and more of them.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, bail, ensure};
use clap::{Args, Subcommand};

use super::ConfigFlags;
use crate::render::text::{FaceInfo, FontPlaces, Library, bundled_faces, is_font};
use crate::roles::fonts::library;

/// `framelane fonts …`.
#[derive(Debug, Args)]
pub(super) struct FontsCall {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Download the standard families (Montserrat, Roboto, Poppins and others). Needs npm.
    Install {
        #[command(flatten)]
        flags: ConfigFlags,
    },
    /// List the installed font families with their weights and directories.
    List {
        /// Print JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        flags: ConfigFlags,
    },
    /// Install font files (TrueType, OpenType, WOFF or WOFF2). Restart running servers to load them.
    Add {
        /// Font files to install.
        #[arg(required = true)]
        files: Vec<PathBuf>,
        #[command(flatten)]
        flags: ConfigFlags,
    },
}

/// One family: its faces, and the directories that they are in; none: bundled.
#[derive(Debug, Default, serde::Serialize)]
struct Family {
    weights: Vec<String>,
    italic: bool,
    directories: Vec<PathBuf>,
}

pub(super) fn run(call: &FontsCall) -> anyhow::Result<ExitCode> {
    match &call.command {
        Command::List { json, flags } => list(*json, flags),
        Command::Install { flags } => install(flags),
        Command::Add { files, flags } => add(files, flags),
    }
}

fn list(as_json: bool, flags: &ConfigFlags) -> anyhow::Result<ExitCode> {
    let settings = flags.load()?;
    let library = library(&settings);
    let mut families: BTreeMap<String, Family> = BTreeMap::new();
    let bundled = bundled_faces();
    let bundled = bundled.iter().map(|face| (None, face));
    for (path, face) in bundled.chain(library.faces().map(|(path, face)| (Some(path), face))) {
        let family = families.entry(face.family.clone()).or_default();
        let weights = weights(face);
        if !family.weights.contains(&weights) {
            family.weights.push(weights);
        }
        family.italic |= face.italic;
        let directory = path.and_then(Path::parent).map(Path::to_owned);
        family.directories.extend(directory);
        family.directories.dedup();
    }
    if as_json {
        let unusable = &library.unusable;
        outln!(
            "{}",
            serde_json::json!({"families": families, "unusable": unusable})
        );
        return Ok(ExitCode::SUCCESS);
    }
    for (name, family) in &mut families {
        family.weights.sort();
        let italic = if family.italic { ", italic" } else { "" };
        let place = match family.directories.first() {
            Some(directory) => directory.display().to_string(),
            None => "bundled".to_owned(),
        };
        outln!("{name}: {}{italic} ({place})", family.weights.join(" "));
    }
    for (path, why) in &library.unusable {
        errln!("framelane: failed to load font `{}`: {why}", path.display());
    }
    Ok(ExitCode::SUCCESS)
}

fn weights(face: &FaceInfo) -> String {
    let (lightest, boldest) = face.weights;
    if lightest == boldest {
        lightest.to_string()
    } else {
        format!("{lightest}–{boldest}")
    }
}

/// The directory that new fonts go to.
fn directory(settings: &crate::settings::Settings) -> anyhow::Result<PathBuf> {
    let own = &settings.fonts.directory;
    let directory = if own.as_os_str().is_empty() {
        FontPlaces::of_user()
            .context("no home directory to install fonts in: set fonts.directory")?
    } else {
        own.clone()
    };
    Ok(directory)
}

fn install(flags: &ConfigFlags) -> anyhow::Result<ExitCode> {
    let settings = flags.load()?;
    let _handover = super::Handover::of(&settings);
    let directory = directory(&settings)?;
    let mut families = tempfile::tempfile()?;
    families.write_all(include_bytes!("../../config/fonts/families.txt"))?;
    families.rewind()?;
    let status = std::process::Command::new("bash")
        .args(["-c", include_str!("../../config/fonts/install.sh"), "fonts"])
        .arg(&directory)
        .stdin(families)
        .status()
        .context("failed to run bash")?;
    ensure!(status.success(), "failed to install the font families");
    outln!(
        "font families are in {}; restart running servers to load them",
        directory.display()
    );
    Ok(ExitCode::SUCCESS)
}

fn add(files: &[PathBuf], flags: &ConfigFlags) -> anyhow::Result<ExitCode> {
    let settings = flags.load()?;
    let _handover = super::Handover::of(&settings);
    let directory = directory(&settings)?;
    // All are checked before the first is copied.
    let mut added = Vec::new();
    for file in files {
        let shown = file.display();
        ensure!(
            is_font(file),
            "unsupported font file `{shown}`: expected .ttf, .otf, .ttc, .otc, .woff or .woff2"
        );
        let families = match Library::families_of(file) {
            Ok(families) => families,
            Err(why) => bail!("failed to load font `{shown}`: {why}"),
        };
        added.push((file, families));
    }
    fs::create_dir_all(&directory)
        .with_context(|| format!("failed to create `{}`", directory.display()))?;
    for (file, families) in added {
        let name = file.file_name().unwrap_or_default();
        let to = directory.join(name);
        // Copying a file onto itself would truncate it.
        if !super::render::is_same_file(file, &to) {
            super::render::check_place(&to, files)?;
            fs::copy(file, &to).with_context(|| format!("failed to write `{}`", to.display()))?;
        }
        outln!("{}: {}", families.join(", "), to.display());
    }
    outln!("restart running servers to load the new fonts");
    Ok(ExitCode::SUCCESS)
}
