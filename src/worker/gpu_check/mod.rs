//! Compares a GPU's frames with the CPU backend's. A driver can accept every command and still draw nothing.

pub(crate) mod cases;
mod sources;

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, anyhow, ensure};
use cluster::model::{Failure, FrameIndex};

use self::cases::{Case, Format};
use crate::composition::Limits;
use crate::difference::Difference;
use crate::golden;
use crate::media::Frame;
use crate::render::planar::PlanarCompositor;
use crate::render::{Backend, Compositor, Graph, NestedScene, Picture, Stage};
use crate::timeline::{Evaluated, Timeline};
use crate::tools::Tools;

/// The start of the error of [`run`] for wrong frames.
pub(crate) const FAILURE: &str = "it renders incorrectly";

/// The startup check. It rejects only gross errors, because the tolerances come from software drivers.
pub(crate) fn run(tools: &mut Tools, directory: &Path) -> anyhow::Result<()> {
    for case in cases::pipelines() {
        let difference = compare(tools, &case, directory)
            .with_context(|| format!("failed to draw `{}`", case.name))?;
        ensure!(
            !difference.is_gross(),
            "{FAILURE}: `{}` differs from the CPU backend by {difference}; run `framelane doctor --qualify report.json`",
            case.name
        );
    }
    Ok(())
}

/// Draws `case` with the compositor of `tools` and on the CPU.
pub(crate) fn compare(
    tools: &mut Tools,
    case: &Case,
    directory: &Path,
) -> anyhow::Result<Difference> {
    let error = |failure: Failure| anyhow!(failure.message);
    let composition = golden::composition(&case.composition.to_string()).map_err(error)?;
    let used = composition.source_urls();
    let sources = (0_u8..)
        .zip(&used)
        .map(|(number, used)| sources::describe(number, used.kind));
    let text = tools.text(&[]).map_err(error)?;
    let (timeline, _) = Timeline::resolve(
        composition,
        sources.collect(),
        &[],
        text.as_ref(),
        &Limits::default(),
    )
    .map_err(|error| anyhow!("{error:?}"))?;
    // Only the LUT is read from a file.
    let lut = directory.join("lut.cube");
    std::fs::write(&lut, sources::LUT)?;
    let mut stage = Stage::new(text, &timeline, &vec![lut; used.len()], u64::MAX);
    let shown = timeline.evaluate(FrameIndex(cases::FRAME));
    let (graph, pictures) = compile(&mut stage, &timeline, &shown, case.format)?;

    let actual = draw(tools.compositor()?, &graph, &pictures, case.format)?;
    let flat = PlanarCompositor::new(u64::MAX).flatten(&graph, &pictures)?;
    let mut cpu = Backend::Cpu.open("auto", u64::MAX)?;
    let expected = draw(cpu.as_mut(), &graph, &flat, case.format)?;
    Difference::of(&actual, &expected)
}

fn compile(
    stage: &mut Stage,
    timeline: &Timeline,
    shown: &Evaluated,
    format: Format,
) -> anyhow::Result<(Graph, Vec<Picture>)> {
    let mut pictures: Vec<Picture> = Vec::new();
    for (layer, element) in shown.scene.layers().zip(&shown.elements) {
        let mut nested: Option<Arc<NestedScene>> = None;
        if let Some(inner) = &layer.nested {
            let (graph, pictures) = compile(stage, timeline, inner, format)?;
            nested = Some(Arc::new(NestedScene::new(graph, pictures)));
        }
        let decode = |index: u64| -> anyhow::Result<Frame> {
            if let Some(scene) = &nested {
                return Ok(scene.placeholder(timeline.composition.coding()));
            }
            let source = element.and_then(|element| timeline.source_of(element));
            let (source, _) = source.context("a layer has no source")?;
            Ok(sources::frame(source, index, format)?)
        };
        let picture = stage.picture(&shown.scene, layer, decode)?;
        pictures.push(Picture { nested, ..picture });
    }
    Ok((Graph::whole(&shown.scene, &pictures), pictures))
}

fn draw(
    compositor: &mut dyn Compositor,
    graph: &Graph,
    pictures: &[Picture],
    format: Format,
) -> anyhow::Result<Frame> {
    let finish = match format {
        Format::I420 => compositor.begin_i420(graph, pictures),
        Format::Nv12 => compositor.begin_nv12(graph, pictures),
        Format::Rgba => compositor.begin_rgba(graph, pictures),
    }?;
    let frame = finish()?;
    // The next case has the same source digests.
    compositor.clear_caches();
    Ok(frame.deinterleaved()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::WorkerSettings;

    #[test]
    fn every_case_is_a_valid_composition_that_can_be_drawn() {
        let directory = tempfile::tempdir().unwrap();
        let mut tools = Tools::new(&WorkerSettings {
            backend: Backend::Cpu,
            ..WorkerSettings::default()
        });
        // The GPU tests draw these, two of which have inputs that only a GPU reads.
        let startup: Vec<_> = cases::pipelines()
            .into_iter()
            .map(|case| case.name)
            .collect();
        for case in cases::all()
            .iter()
            .filter(|case| !startup.contains(&case.name))
        {
            let result = compare(&mut tools, case, directory.path());
            assert!(result.is_ok(), "{}: {result:?}", case.name);
        }
    }
}
