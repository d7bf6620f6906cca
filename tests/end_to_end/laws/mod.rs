//! The three laws of corrections, and the rules of holds, judged by marker colours in rendered frames.
//!
//! `samples.json` is a table of [cases](Case), and each law's file has the [rules](grammar) of a random one.
//! `FRAMELANE_CASES` sets the number of cases for each law, and `FRAMELANE_SEED` selects them.

mod grammar;
mod markers;

use anyhow::{Context as _, Result, ensure};
use chaos::api::Api;
use chaos::claim::Bench;
use chaos::fixture;
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::{Map, Value};

use self::grammar::Grammar;
use self::markers::{Check, Video};
use super::observe::TIMEOUT;
use crate::support::server::{node, shared_turn};

/// Relative to the package, which is a test's working directory.
const DIRECTORY: &str = "tests/end_to_end/laws";
const DEFAULT_CASES: u64 = 16;
/// A failed test prints this many cases.
const MAX_REPORTED: usize = 20;

/// A request, and what its output must show.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    request: Value,
    /// The output's duration.
    seconds: Option<f64>,
    #[serde(default)]
    checks: Vec<Check>,
    /// The request must fail, with this text in its error.
    fails: Option<String>,
    /// The request may fail, with this text in its error.
    may_fail: Option<String>,
}

/// How a case has passed.
#[derive(Debug)]
enum Outcome {
    Rendered,
    Failed,
}

fn read_object(name: &str) -> Result<Map<String, Value>> {
    let path = format!("{DIRECTORY}/{name}.json");
    let text = std::fs::read_to_string(&path).with_context(|| format!("failed to read {path}"))?;
    serde_json::from_str(&text).with_context(|| format!("failed to parse {path}"))
}

fn variable(name: &str, default: u64) -> Result<u64> {
    std::env::var(name).map_or(Ok(default), |value| {
        value.parse().with_context(|| format!("{name}={value}"))
    })
}

/// Writes the files that `request` names and that do not exist yet. `sources` has ffmpeg's arguments for each.
async fn write_sources(bench: &Bench, sources: &Map<String, Value>, request: &Value) -> Result<()> {
    let request = request.to_string();
    for (name, arguments) in sources {
        let file = bench.file(name);
        if request.contains(&format!("/{name}\"")) && !file.try_exists()? {
            let arguments = format!("-v error {}", arguments.as_str().context("no arguments")?);
            fixture::write(arguments.split_whitespace().chain(file.to_str())).await?;
        }
    }
    Ok(())
}

async fn judge(bench: &Bench, api: &Api, case: &Case) -> Result<Outcome> {
    let response = api.post(&case.request).await?;
    let result = if response.status == 202 {
        api.terminal(&response.id()?, TIMEOUT).await?
    } else {
        response.body.clone()
    };
    if result["status"] != "completed" {
        let error = result["error"].to_string();
        let expected = case.fails.as_deref().or(case.may_fail.as_deref());
        ensure!(expected.is_some_and(|text| error.contains(text)), "{error}");
        return Ok(Outcome::Failed);
    }
    let rendered = bench.collected(api, &response.id()?).await?;
    let video = Video::decode(&rendered).await?;
    for check in &case.checks {
        video.verify(check)?;
    }
    if let Some(seconds) = case.seconds {
        video.verify_duration(seconds)?;
    }
    ensure!(case.fails.is_none(), "the request should have failed");
    Ok(Outcome::Rendered)
}

/// Expands and judges each named case on one server, and returns how many were rendered.
async fn judge_all(
    mut rules: Map<String, Value>,
    cases: Map<String, Value>,
    seed: u64,
) -> Result<usize> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().slots(1).start().await?;
    let api = server.api()?;
    let sources = read_object("sources")?;
    rules.extend(read_object("common")?);
    let urls = sources.keys().map(|name| {
        let url = Value::from(origin.url(name));
        (name.clone(), url)
    });
    rules.extend(urls);
    let grammar = Grammar::new(rules);
    let mut rng = StdRng::seed_from_u64(seed);
    let mut rendered = 0;
    let mut faults = Vec::new();
    for (name, template) in cases {
        let expanded = grammar.expand(&template, &Map::new(), &mut rng)?;
        let case: Case = serde_json::from_value(expanded).with_context(|| name.clone())?;
        write_sources(bench, &sources, &case.request).await?;
        match judge(bench, &api, &case).await {
            Ok(Outcome::Rendered) => rendered += 1,
            Ok(Outcome::Failed) => {}
            Err(error) => faults.push(format!("{name}: {error:#}\n{}", case.request)),
        }
    }
    let count = faults.len();
    faults.truncate(MAX_REPORTED);
    ensure!(
        count == 0,
        "{count} cases are wrong with FRAMELANE_SEED={seed}\n\n{}",
        faults.join("\n\n")
    );
    Ok(rendered)
}

/// Judges random expansions of the rule `case` in the law's file.
async fn check_law(file: &str) -> Result<()> {
    let count = variable("FRAMELANE_CASES", DEFAULT_CASES)?;
    let seed = variable("FRAMELANE_SEED", 1)?;
    let cases = (0..count).map(|index| (format!("case {index}"), Value::from("$case")));
    let rendered = judge_all(read_object(file)?, cases.collect(), seed).await?;
    ensure!(
        2 * u64::try_from(rendered)? > count,
        "only {rendered} of {count} cases render"
    );
    Ok(())
}

#[tokio::test]
async fn nothing_is_revealed() -> Result<()> {
    check_law("revealed").await
}

#[tokio::test]
async fn nothing_is_hidden() -> Result<()> {
    check_law("hidden").await
}

#[tokio::test]
async fn a_stated_end_or_width_stands() -> Result<()> {
    check_law("stated").await
}

#[tokio::test]
async fn each_sample_shows_what_the_laws_require() -> Result<()> {
    judge_all(Map::new(), read_object("samples")?, 0).await?;
    Ok(())
}
