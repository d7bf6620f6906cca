//! Bundles the console and the playground into `OUT_DIR`. Without npm the bundles are empty, unless
//! `FRAMELANE_REQUIRE_CONSOLE` makes that an error.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

const SOURCE: &str = "../console";
const MANIFESTS: [&str; 2] = ["package.json", "package-lock.json"];
const PAGES: [&str; 2] = ["admin", "play"];
const REQUIRE: &str = "FRAMELANE_REQUIRE_CONSOLE";

fn main() -> io::Result<()> {
    for input in MANIFESTS
        .into_iter()
        .chain(PAGES)
        .chain(["shared", "tsconfig.json"])
    {
        println!("cargo::rerun-if-changed={SOURCE}/{input}");
    }
    // The edge embeds this directory, and `include_dir!` does not notice a new file.
    println!("cargo::rerun-if-changed=../../docs/pictures/catalogue");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets OUT_DIR"));
    match install(&out) {
        Ok(()) => bundle(&out),
        Err(error) if env::var_os(REQUIRE).is_some() => Err(error),
        Err(error) => {
            println!("cargo::rerun-if-env-changed={REQUIRE}");
            println!("cargo::warning=building without the console and the playground: {error}");
            PAGES.into_iter().try_for_each(|page| {
                fs::write(out.join(format!("{page}.js")), "")?;
                fs::write(out.join(format!("{page}.css")), "")
            })
        }
    }
}

fn install(out: &Path) -> io::Result<()> {
    for name in MANIFESTS {
        fs::copy(Path::new(SOURCE).join(name), out.join(name))?;
    }
    run(Command::new("npm")
        .args([
            "ci",
            "--omit=dev",
            "--ignore-scripts",
            "--prefer-offline",
            "--no-audit",
        ])
        .current_dir(out))
}

fn bundle(out: &Path) -> io::Result<()> {
    let modules = out.join("node_modules");
    run(Command::new(modules.join(".bin/esbuild"))
        .args(PAGES.map(|page| format!("{page}={page}/main.tsx")))
        .args(["--bundle", "--minify", "--format=esm"])
        .arg(format!("--outdir={}", out.display()))
        .env("NODE_PATH", modules)
        .current_dir(SOURCE))
}

fn run(command: &mut Command) -> io::Result<()> {
    let cause = match command.status() {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    Err(io::Error::other(format!(
        "failed to run {}: {cause}",
        command.get_program().display()
    )))
}
