//! Times each request of `requests.txt` on the baseline and on the large server, alternately.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use reqwest::Method;
use serde_json::Value;

use super::seed::Seed;
use crate::api::{Api, list};
use crate::claim::findings::Findings;
use crate::claim::{Scale, median};
use crate::compositions::plain;
use crate::node::Node;

const PAGE: usize = 10;
const FACTOR: u32 = 2;
const MARGIN: Duration = Duration::from_millis(4);

struct Case {
    caller: &'static str,
    expected: &'static str,
    path: &'static str,
}

impl Case {
    fn parse(line: &'static str) -> Result<Self> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let [caller, expected, path] = words[..] else {
            bail!("requests.txt: `{line}` must have three columns");
        };
        Ok(Self {
            caller,
            expected,
            path,
        })
    }

    fn method(&self) -> Method {
        if self.expected == "202" {
            Method::POST
        } else {
            Method::GET
        }
    }
}

pub(super) async fn compare(
    seed: &Seed,
    baseline: &Node,
    large: &Node,
    scale: Scale,
    findings: &mut Findings,
) -> Result<()> {
    let lines = include_str!("requests.txt").lines();
    let cases = lines.filter(|line| !line.starts_with('#')).map(Case::parse);
    let cases = cases.collect::<Result<Vec<_>>>()?;
    let targets = [
        Target::new(seed, baseline).await?,
        Target::new(seed, large).await?,
    ];

    let document = targets[0].api.get("/openapi.json").await?.body;
    for (path, operations) in document["paths"].as_object().context("no OpenAPI paths")? {
        let is_read = path.contains("/v1/") && operations["get"].is_object();
        if is_read && !cases.iter().any(|case| route(case.path) == route(path)) {
            findings.fail(format!("requests.txt has no line for GET {path}"));
        }
    }

    for case in &cases {
        let name = format!("{}: {} {}", case.caller, case.method(), case.path);
        let measured = medians(&targets, case, scale.pick(1, 21)).await;
        let Some([baseline, large]) = findings.step(&name, measured) else {
            continue;
        };
        let times = format!("{large:.1?}; baseline {baseline:.1?}");
        let may_scan = case.path.contains("search=");
        if scale == Scale::Full && !may_scan && large > (baseline * FACTOR).max(baseline + MARGIN) {
            findings.fail(format!("{name}: {times}"));
        }
        findings.report(name, times);
    }
    Ok(())
}

/// The segments of a path, without its query and the names of its placeholders.
fn route(path: &str) -> Vec<&str> {
    let path = path.split_once('?').map_or(path, |(path, _)| path);
    path.split('/')
        .map(|segment| {
            if segment.starts_with('{') {
                "*"
            } else {
                segment
            }
        })
        .collect()
}

async fn medians(targets: &[Target<'_>; 2], case: &Case, pairs: usize) -> Result<[Duration; 2]> {
    let mut times: [Vec<Duration>; 2] = Default::default();
    for pair in 0..pairs {
        for side in [pair % 2, 1 - pair % 2] {
            times[side].push(targets[side].time(case).await?);
        }
    }
    let [baseline, large] = times;
    Ok([median(baseline)?, median(large)?])
}

/// A server, and the values of the placeholders on it.
struct Target<'a> {
    seed: &'a Seed,
    api: Api,
    values: Vec<(&'static str, String)>,
}

impl<'a> Target<'a> {
    async fn new(seed: &'a Seed, node: &Node) -> Result<Self> {
        let api = node.api()?;
        let films = seed.workspace("films")?.at(api.clone());
        let batches = films.call("GET", "/v1/batches?limit=30", None).await?.body;
        let old_batch = batches["data"][29]["id"]
            .as_str()
            .with_context(|| format!("too few batches: {batches}"))?;
        let usage = films.call("GET", "/v1/workspace/usage", None).await?.body;
        let date = |field: &str| {
            let time = usage[field]
                .as_str()
                .with_context(|| format!("no `{field}` in {usage}"))?;
            anyhow::Ok(format!("{time:.10}"))
        };
        let mut values = seed.ids.clone();
        values.extend([
            ("{old_batch}", old_batch.to_owned()),
            ("{name}", "films".to_owned()),
            ("{from}", date("from")?),
            ("{to}", date("to")?),
        ]);
        Ok(Self { seed, api, values })
    }

    /// The time until the response's last byte.
    async fn time(&self, case: &Case) -> Result<Duration> {
        let client = match case.caller {
            "admin" => &self.seed.admin,
            name => self.seed.workspace(name)?,
        };
        let items = match case.expected {
            "many" => Some(PAGE..PAGE + 1),
            "few" => Some(1..PAGE),
            "none" => Some(0..1),
            _ => None,
        };
        let mut path = case.path.to_owned();
        for (placeholder, value) in &self.values {
            path = path.replace(*placeholder, value);
        }
        if items.is_some() {
            let separator = if path.contains('?') { '&' } else { '?' };
            path = format!("{path}{separator}limit={PAGE}");
        }
        let mut request = client.at(self.api.clone()).request(case.method(), &path);
        if case.method() == Method::POST {
            request = request.json(&plain("new"));
        }

        let started = Instant::now();
        let response = request.send().await?;
        let status = response.status();
        let body = response.text().await?;
        let time = started.elapsed();

        let expected = if items.is_some() {
            "200"
        } else {
            case.expected
        };
        ensure!(status.as_str() == expected, "got {status}: {body:.300}");
        if let Some(items) = items {
            let page: Value = serde_json::from_str(&body)?;
            let count = list(&page["data"]).len();
            ensure!(
                items.contains(&count),
                "got {count} items, expected {}",
                case.expected
            );
        }
        Ok(time)
    }
}
