//! `"focus": "face"`: the sections of its source that an element plays, and its camera.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Warning, WarningCode};

use crate::Timeline;
use crate::data::layout;
use crate::evaluating::evaluate::{content_area, part_of};
use crate::evaluating::motions::KEN_BURNS_AMOUNT;
use crate::faces::camera::{Camera, View};
use crate::faces::{INTERVAL, Sample, Section};

impl Timeline {
    /// Plans the cameras of the elements that show `source`, from its `analysed` sections. Returns those that are missing.
    /// `progress` is called for each frame.
    pub fn reframe(
        &mut self,
        source: usize,
        analysed: &BTreeMap<Section, Vec<Sample>>,
        warnings: &mut Vec<Warning>,
        progress: impl Fn(),
    ) -> BTreeSet<Section> {
        let mut missing = BTreeSet::new();
        let mut cameras = Vec::new();
        for element in self.composition.reframed() {
            if self.element_sources[element.index] != Some(source) {
                continue;
            }
            let shown = self.shown_times(element, &progress).unwrap_or_default();
            let sections: BTreeSet<Section> = shown.keys().copied().map(Section::at).collect();
            let unknown: Vec<Section> = sections
                .iter()
                .copied()
                .filter(|section| !analysed.contains_key(section))
                .collect();
            let samples: Vec<&Sample> = sections
                .iter()
                .filter_map(|section| analysed.get(section))
                .flatten()
                .collect();
            let path = format!("{}.focus", element.path());
            if !unknown.is_empty() {
                let message = "the crop is centred until a render has analysed the source";
                warnings.push(Warning::of(path, WarningCode::FacesPending, message));
                missing.extend(unknown);
            } else if let Some(camera) = self.camera(element, &shown, &samples) {
                cameras.push((element.index, camera));
            } else if !shown.is_empty() {
                let message = "no face was found in what its trim and crops leave, so the crop is centred; set focus to a point";
                warnings.push(Warning::of(path, WarningCode::NoFaces, message));
            }
        }
        self.cameras.extend(cameras);
        missing
    }

    /// The times of the source's frames that an element shows, transitions included, each with an output frame that has it.
    fn shown_times(&self, element: &Element, progress: impl Fn()) -> Option<BTreeMap<i64, u64>> {
        let (mut first, mut last) = self.frames_of_element(element)?;
        if !self.source_of(element.index)?.1.moves() {
            let middle = first.midpoint(last);
            return Some([(self.source_time(element, self.time_of(middle))?, middle)].into());
        }
        for passage in &self.passages {
            let mut own = self.composition.ancestors(element).chain([element]);
            let frames = passage.frames;
            if own.any(|own| passage.touches(own.index))
                && frames.start <= last + 1
                && first <= frames.end
            {
                first = first.min(frames.start);
                last = last.max(frames.end - 1);
            }
        }
        let frames = (first..=last).inspect(|_| progress());
        Some(
            frames
                .filter_map(|frame| Some((self.source_time(element, self.time_of(frame))?, frame)))
                .collect(),
        )
    }

    fn camera(
        &self,
        element: &Element,
        shown: &BTreeMap<i64, u64>,
        samples: &[&Sample],
    ) -> Option<Camera> {
        let video = self.source_of(element.index)?.1.video.as_ref()?;
        let played = samples.iter().filter_map(|sample| {
            let (_, frame) = shown
                .range(sample.time.saturating_sub(INTERVAL)..=sample.time.saturating_add(INTERVAL))
                .next()?;
            Some((*sample, self.views(element, self.time_of(*frame))?))
        });
        Camera::plan(
            &played.collect::<Vec<_>>(),
            samples,
            f64::from(video.width) / f64::from(video.height),
        )
    }

    /// What an element shows of its source at `at`, across and down.
    fn views(&self, element: &Element, at: MediaTime) -> Option<[View; 2]> {
        let element = &*self.animated(element, at)?;
        let visual = element.visual()?;
        let natural = self.natural(element, 0.0)?;
        let size = layout::place(visual, self.canvas_at(element, Some(at)), natural).size;
        let area = content_area(element, size, natural)?;
        let part = part_of(element.look()?);
        let ken_burns = visual
            .motion
            .iter()
            .filter(|motion| motion.kind.name.starts_with("ken_burns"));
        let zoom = ken_burns
            .map(|motion| 1.0 + motion.amount.unwrap_or(KEN_BURNS_AMOUNT) / 100.0)
            .fold(1.0, f64::max);
        let view = |start: f64, extent: f64, visible: f64| View {
            part: (start, start + extent),
            window: extent * visible / zoom,
            widest: extent * visible,
        };
        Some([
            view(part.x, part.width, size.0 / area.width),
            view(part.y, part.height, size.1 / area.height),
        ])
    }
}
