//! Which claims of a worker the node accepts and which it refuses.

use std::path::PathBuf;

use cluster::model::{Digest, ObjectKey, ObjectRef, PlanFacts};
use serde_json::json;

mod busy_previews;
mod fetched;
mod joins;
mod transfers;

use super::accept;
use crate::composition::{Composition, Json, Limits, validate};
use crate::order::PrepareOrder;
use crate::plan::{self, CutSettings, Findings, Plan};
use crate::render::text::TextEngine;
use crate::timeline::Timeline;

fn composition(text: &str) -> Composition {
    let json = json!({
        "width": 64, "height": 64, "duration": 2,
        "elements": [{"type": "text", "text": text, "duration": 2}],
    });
    let json = Json::parse(json.to_string().as_bytes()).unwrap();
    validate(&json, &Limits::default()).unwrap().0
}

/// Cuts by the output's length alone.
fn by_length() -> CutSettings {
    CutSettings {
        segment_frames: 0,
        segment_pixels: u64::MAX,
        encoder_threads: 0,
        parallel_audio: false,
    }
}

/// What an honest worker makes of an order.
struct Made {
    order: PrepareOrder,
    plan: Plan,
    findings: Findings,
    facts: PlanFacts,
}

impl Made {
    fn honestly() -> Self {
        let limits = Limits::default();
        let order = PrepareOrder {
            is_transcription: false,
            composition: composition("one"),
            sources: Vec::new(),
            cuts: by_length(),
            max_duration: limits.duration,
            max_render_pixels: limits.render_pixels,
            out: PathBuf::new(),
        };
        let engine = TextEngine::new();
        let (timeline, _) =
            Timeline::resolve(order.composition.clone(), Vec::new(), &[], &engine, &limits)
                .unwrap();
        let rate = timeline.composition.frame_rate;
        let segments = plan::cut(timeline.frames, 64 * 64, rate, None, by_length());
        let facts = PlanFacts {
            frames: timeline.frames,
            rate,
            segments: segments.clone(),
            has_audio: false,
        };
        let plan = Plan {
            timeline,
            sources: Vec::new(),
            fonts: Vec::new(),
            segments,
            encoder_threads: 0,
            parallel_audio: false,
            reuse: plan::Reuse::default(),
        };
        let findings = Findings {
            version: plan::VERSION,
            frames: facts.frames,
            width: 64,
            height: 64,
            frames_copied: 0,
            removed: Vec::new(),
            frame_digests: Vec::new(),
            warnings: Vec::new(),
        };
        Self {
            order,
            plan,
            findings,
            facts,
        }
    }

    fn is_accepted(&self) -> bool {
        accept::plan(&self.order, &self.plan, &self.findings, &self.facts).is_ok()
    }
}

#[tokio::test]
async fn a_parsed_plan_is_dropped_when_it_is_idle() {
    let world = transfers::World::new(std::collections::BTreeMap::new());
    let shared = &world.host.shared;
    let bytes = Made::honestly().plan.to_bytes().unwrap();
    let object = world
        .store
        .put(ObjectKey("plan".into()), bytes.into())
        .await
        .unwrap();
    let plan =
        std::sync::Arc::downgrade(&super::segment_cache::plan(shared, &object).await.unwrap());
    for (seconds, is_kept) in [(1, true), (20, false)] {
        shared
            .plans
            .evict_idle(std::time::Instant::now() + std::time::Duration::from_secs(seconds));
        assert_eq!(plan.strong_count() > 0, is_kept);
    }
}

#[test]
fn laying_out_text_counts_as_progress() {
    let (run, engine) = (
        crate::child::Run::collecting(std::sync::Arc::default()),
        TextEngine::new(),
    );
    let counted = crate::prepare::Counted {
        engine: &engine,
        cache: crate::timeline::LayoutCache::default(),
        run: &run,
    };
    Timeline::resolve(
        composition("one"),
        Vec::new(),
        &[],
        &counted,
        &Limits::default(),
    )
    .unwrap();
    assert!(format!("{run:?}").contains("units: 1"), "{run:?}");
}

#[test]
fn a_plan_is_taken_only_if_it_is_of_the_order_and_described_as_it_is() {
    assert!(Made::honestly().is_accepted());
    type Lie = fn(&mut Made);
    let lies: [(&str, Lie); 8] = [
        ("another source's digest", |made| {
            made.plan.timeline.sources.push(crate::timeline::Source {
                digest: crate::store::digest(b"other"),
                info: crate::media::MediaInfo::of_table(),
            });
        }),
        ("another's object", |made| {
            made.plan.sources.push(ObjectRef {
                key: ObjectKey("jobs/another/output.mp4".to_owned()),
                sha256: Digest([1; 32]),
                size: 1,
            });
        }),
        ("another composition", |made| {
            made.plan.timeline.composition = composition("two");
        }),
        ("endless", |made| {
            made.plan.timeline.frames = u64::MAX;
            made.facts.frames = u64::MAX;
            made.findings.frames = u64::MAX;
        }),
        ("nothing", |made| {
            made.plan.timeline.frames = 0;
            made.facts.frames = 0;
            made.findings.frames = 0;
        }),
        ("other facts", |made| made.facts.frames += 1),
        ("other cuts", |made| made.facts.segments.clear()),
        ("another size", |made| made.findings.width = 4096),
    ];
    for (what, lie) in lies {
        let mut made = Made::honestly();
        lie(&mut made);
        assert!(!made.is_accepted(), "{what}");
    }
}
