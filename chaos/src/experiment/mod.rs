//! Experiments: something is done to a cluster at work, again and again, and what clients saw is judged.
//! Each run is one line of a file, so that an experiment can go on where it was ended.

mod autoscaling;
mod bad_nodes;
mod batches;
mod busy_cluster;
mod clients;
mod connections;
mod coordinators;
mod kind;
mod load;
mod members;
mod mixed_faults;
mod narration;
mod operator;
mod partitions;
mod processes;
mod render_nodes;
mod results;
mod site;
mod store;
mod surroundings;
mod transfers;
mod undisturbed;
mod wire;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::{Error, Result, bail};
use rand::SeedableRng as _;
use rand::rngs::StdRng;

use self::busy_cluster::BusyCluster;
pub use self::busy_cluster::Intensity;
pub use self::kind::Experiment;
use self::kind::{Bound, Effect};
use self::results::{Outcome, Results, Run};
use crate::claim::{Bench, Figure, Figures};
use crate::latencies::Latencies;

/// How long clients took to send a hundred submits, where they were slowest.
const HUNDRED_SUBMITS: &str = "for a hundred submits of clients";
/// The longest that it may take under full load: ten submits a second.
const HUNDRED_LIMIT: Duration = Duration::from_secs(10);

/// Runs an experiment until the file at `results` has `runs` lines with `seed`, and sums them up.
///
/// # Errors
/// When a run shows that something does not hold; its line says what.
pub async fn run(
    experiment: Experiment,
    bench: &Bench,
    intensity: Intensity,
    runs: usize,
    seed: u64,
    results: &Path,
) -> Result<Figures> {
    // Small runs are part of `make test`, which must pass on a slow machine.
    let bounds = match intensity {
        Intensity::Full => experiment.bounds(),
        Intensity::Low => Vec::new(),
    };
    let launcher = intensity.render_node_launcher();
    let intensity = experiment.intensity(intensity);
    let mut results = Results::open(results, experiment, intensity, seed, bench)?;
    results.ensure_none_failed()?;
    // A run without effect is made up for by another one, if there are not too many.
    while results.held() < runs && results.count() < 2 * runs {
        if experiment == Experiment::Autoscaling {
            autoscaling::run(bench, &mut results).await?;
            continue;
        }
        if experiment == Experiment::ProviderFails {
            Box::pin(narration::run(bench, intensity, &mut results)).await?;
            continue;
        }
        if experiment == Experiment::Operator {
            let random = random_of_run(seed, results.count());
            Box::pin(operator::run(bench, intensity, random, &mut results)).await?;
            continue;
        }
        let count = experiment.runs_per_cluster().min(runs - results.held());
        let surroundings = experiment.surroundings();
        let mut busy = BusyCluster::start(bench, intensity, surroundings, &launcher).await?;
        let tried = try_runs(experiment, &mut busy, &results, seed, count).await;
        let mut problem = tried.problem;
        match busy.judge().await {
            Ok(judged) => {
                let renders = judged.renders / tried.effects.len().max(1);
                let is_full = intensity == Intensity::Full;
                let slowest = is_full.then_some(judged.slowest_hundred);
                for (way, effect) in tried.effects {
                    let run = recorded(effect, slowest);
                    results.push(Run {
                        way,
                        renders,
                        ..run
                    })?;
                }
            }
            // Of two problems the first counts: the other one may follow from it.
            Err(error) => problem = problem.or(Some(error)),
        }
        if let Some(error) = problem {
            let logs = results.logs(results.count());
            busy.save_logs(&logs)?;
            results.push(Run::new(Outcome::Failed(format!("{error:#}"))))?;
            return Err(error.context(format!("logs are in {}", logs.display())));
        }
    }
    summary(&bounds, &results, runs)
}

/// A run is the same whether those before it were carried out by this process or not.
fn random_of_run(seed: u64, number: usize) -> StdRng {
    StdRng::seed_from_u64(seed.wrapping_mul(1 << 32) + number as u64)
}

/// Runs on one cluster.
struct TriedRuns {
    /// The way and the effect of each run that came to its end.
    effects: Vec<(usize, Effect)>,
    /// What ended the run after them, if one did not come to its end.
    problem: Option<Error>,
}

/// Carries out `count` runs that follow those in `results`.
async fn try_runs(
    experiment: Experiment,
    busy: &mut BusyCluster,
    results: &Results,
    seed: u64,
    count: usize,
) -> TriedRuns {
    let (mut effects, mut ways) = (Vec::new(), Vec::new());
    for number in results.count()..results.count() + count {
        let mut random = random_of_run(seed, number);
        let way = match experiment.ways() {
            Some(all) => results.next_way(all, &ways),
            None => number,
        };
        ways.push(way);
        match experiment.once(busy, way, &mut random).await {
            Ok(effect) => effects.push((way, effect)),
            Err(error) => {
                let problem = Some(error.context(format!("run {number}")));
                return TriedRuns { effects, problem };
            }
        }
    }
    TriedRuns {
        effects,
        problem: None,
    }
}

/// Records a failed run with the logs of its `processes`, and returns its error.
fn failed<'a>(
    results: &mut Results,
    error: Error,
    processes: impl Iterator<Item = &'a crate::node::Node>,
) -> Result<()> {
    let logs = results.logs(results.count());
    std::fs::create_dir_all(&logs)?;
    for (number, process) in processes.enumerate() {
        std::fs::write(logs.join(format!("process-{number}.log")), process.log())?;
    }
    results.push(Run::new(Outcome::Failed(format!("{error:#}"))))?;
    Err(error.context(format!("logs are in {}", logs.display())))
}

/// A run on a cluster with which everything is right. `slowest` is the longest that clients took for a hundred
/// submits, if they were to be that many.
fn recorded(effect: Effect, slowest: Option<Duration>) -> Run {
    let mut measured = match effect {
        Effect::Done(measured) => measured,
        Effect::NotRun(reason) => return Run::new(Outcome::NotRun(reason)),
    };
    if let Some(slowest) = slowest {
        if slowest > HUNDRED_LIMIT {
            let reason = format!("too little load: a hundred submits took {slowest:.1?}");
            return Run::new(Outcome::NotRun(reason));
        }
        measured.insert(HUNDRED_SUBMITS, slowest);
    }
    let millis = measured.into_iter();
    let millis = millis.map(|(what, time)| (what.to_owned(), whole_millis(time)));
    Run {
        millis: millis.collect(),
        ..Run::new(Outcome::Held)
    }
}

fn whole_millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn summary(bounds: &[Bound], results: &Results, runs: usize) -> Result<Figures> {
    let mut times = BTreeMap::<&str, Vec<Duration>>::new();
    let (mut held, mut renders, mut not_run) = (0, 0, Vec::new());
    for run in results.runs() {
        match &run.outcome {
            Outcome::Held => held += 1,
            Outcome::NotRun(reason) => not_run.push(reason.as_str()),
            Outcome::Failed(_) => {}
        }
        renders += run.renders;
        for (what, millis) in &run.millis {
            let time = Duration::from_millis(*millis);
            times.entry(what).or_default().push(time);
        }
    }
    let mut figures = vec![Figure::new(
        format!("{held} runs under {renders} renders"),
        "nothing lost, doubled, failed, stale or different",
    )];
    if !not_run.is_empty() {
        figures.push(Figure::new(
            format!("{} had no effect", not_run.len()),
            not_run.join("; "),
        ));
    }
    let mut exceeded = Vec::new();
    for (what, times) in times {
        let times: Latencies = times.into_iter().collect();
        let is_exceeded = |bound: &&Bound| {
            bound.what == what && (times.p95() > bound.p95 || times.longest() > bound.longest)
        };
        if bounds.iter().any(|bound| is_exceeded(&bound)) {
            exceeded.push(what);
        }
        figures.push(Figure::new(what, times.to_string()));
    }
    if !exceeded.is_empty() || held < runs {
        bail!(
            "takes too long or had no effect: {}",
            Figure::line(&figures)
        );
    }
    Ok(figures)
}
