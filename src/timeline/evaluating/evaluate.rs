//! One element as a layer. A pure function of the timeline and the time.

use framelane_composition::time::MediaTime;
use framelane_composition::{Aspect, Element, ElementKind, Fit, PictureLook, Visual};
use framelane_types::{Digest, FrameIndex};
use shaders::pose::{Distortion, Pose, UnitPose};

use super::captions;
use super::drawn::drawn;
use super::filter_blur;
use super::groups::Inherited;
use super::keyframes;
use super::looks;
use super::motion_blur::Smeared;
use super::motions::{self, Moving};
use super::nesting::View;
use super::offset_path;
use super::poses;
use super::presets;
use super::redact;
use super::text_units;
use super::written::Written;
use crate::data::layout::{self, Natural};
use crate::scene::{
    Camera, Content, Decoration, Layer, Rect, Redactions, TextOverrides, TextSplit,
};
use crate::{Source, Timeline};

impl Timeline {
    /// An element's layer at `at`. Outside its span, it holds its first or last frame.
    pub(crate) fn layer(&self, element: &Element, at: MediaTime, view: View<'_>) -> Option<Layer> {
        Some(self.smeared_layer(element, at, view)?.layer)
    }

    /// The same for a stack, in which its motion blur may join that of its neighbours.
    pub(crate) fn smeared_layer(
        &self,
        element: &Element,
        at: MediaTime,
        view: View<'_>,
    ) -> Option<Smeared> {
        self.smeared(element, at, view, |layer, view| {
            self.completed(element, layer, at, view)
        })
    }

    /// `layer` with its nested content. `None`: it is off the canvas.
    fn completed(
        &self,
        element: &Element,
        layer: Layer,
        at: MediaTime,
        view: View<'_>,
    ) -> Option<Layer> {
        // Text, shapes and shadows may reach out of their box.
        let is_off = layer.is_clipped
            && layer
                .decoration
                .is_none_or(|decoration| decoration.reach() == 0.0)
            && layer.distortion.is_none()
            && layout::is_off_canvas(layer.size, &layer.transform, view.pixels());
        self.nest(element, (!is_off).then_some(layer)?, at, view)
    }

    /// A layer in layout units, even if it is off the canvas, and without nested content.
    pub(crate) fn unclipped_layer(&self, element: &Element, at: MediaTime) -> Option<Layer> {
        self.viewed_layer(element, at, self.layout_view())
    }

    pub(crate) fn viewed_layer(
        &self,
        element: &Element,
        at: MediaTime,
        view: View<'_>,
    ) -> Option<Layer> {
        let mut animated = self.animated(element, at)?;
        if super::slow_moves::is_keyframed_shape(element) {
            self.step_slow_move(element, animated.to_mut().visual_mut()?, at, view);
        }
        let face = self.face_focus(element, view.footage_time.unwrap_or(at));
        if let Some(focus) = face.or_else(|| self.aimed_focus(element, at)) {
            animated.to_mut().look_mut()?.focus = Some(focus);
        }
        let moved = view.moved(element);
        if let Some(moved) = moved {
            moved.resize(animated.to_mut().visual_mut()?);
        }
        let element = &*animated;
        let (visual, group) = (element.visual()?, self.inherited(element, at)?);
        if visual.opacity <= 0.0 || element.is_blank() && !element.shows_overflow() {
            return None;
        }
        let container = self.canvas_at(element, Some(at));
        let viewport = self.viewport(element, at);
        let canvas = viewport.size;
        let written = self.written(element, at);
        let lines = written.map_or(0.0, |written| written.height());
        let sampled = view
            .footage_time
            .filter(|_| element.look().is_some())
            .unwrap_or(at);
        let (content, natural) = (
            self.content(element, sampled)?,
            self.natural(element, lines)?,
        );
        let placement = layout::place_in(visual, container, canvas, natural);
        let (size, is_picture) = (placement.size, element.look().is_some());
        let mut decoration = looks::decoration(element, visual, size);
        let drawn = drawn(element, written, visual, size, decoration.as_ref());
        let area = content_area(element, size, natural)?;
        let (mut pose, mut units) = (Pose::REST, Vec::new());
        let mut splits = Vec::new();
        let resting = placement.within(&group.rest);
        if !visual.motion.is_empty() {
            let extent = self.with_overflow(element, at, drawn);
            let moving = Moving {
                focus: element
                    .look()
                    .and_then(|look| focus_in_box(look, area, size)),
                ..self.moving(element, visual, placement, &group.rest, viewport, extent)?
            };
            let at = self.nearest_in(moving.span, at);
            pose = moving.pose(at)?;
            if let Some(written) = written {
                let boundaries = self.text_boundaries.get(&element.index);
                (units, splits) = text_units::moved(written, boundaries, &moving, at)?;
            }
        }
        let mut light = None;
        for coming in self.comings(element, written, canvas) {
            let at = self.nearest_moment(element, at)?;
            units = presets::both(units, coming.units(at));
            light = coming.light(at).or(light);
            if !units.is_empty() && units.iter().all(|pose| pose.opacity <= 0.0) {
                return None;
            }
        }
        let opacity = visual.opacity * pose.opacity * group.opacity;
        if opacity <= 0.0 {
            return None;
        }
        pose = poses::zoom_as_scale(element, pose);
        if let Some(wipe) = pose.wipe {
            let flips = [visual.flip_horizontal, visual.flip_vertical];
            decoration.get_or_insert(Decoration::NONE).wipe = Some(wipe.before_flips(flips));
        }
        let distortion = std::mem::replace(&mut pose.distortion, Distortion::NONE);
        let distortion = [distortion, group.distortion]
            .into_iter()
            .filter(|own| *own != Distortion::NONE)
            .reduce(Distortion::and);
        let is_at_rest = Pose { wipe: None, ..pose } == Pose::REST;
        let transform = if is_at_rest {
            placement.transform
        } else {
            placement.moved(&pose, canvas)
        };
        let transform = moved.map_or(transform.then(&group.transform), |moved| moved.transform);
        let is_at_rest = is_at_rest && group.transform == group.rest && moved.is_none();
        let morph_detail = moved.map_or(1.0, |moved| moved.detail);
        let shown = (area.width.min(size.0), area.height.min(size.1));
        let mut settled = keyframes::settled(element, at);
        if let Some(settled) = settled.as_mut().filter(|_| !element.aims().is_empty()) {
            // One resting place for all frames, so that they share a raster.
            self.aim(element, settled, self.span(element)?.1);
        }
        let settled =
            offset_path::settled(self, element, settled.as_ref().unwrap_or(visual)).or(settled);
        let rest = match &settled {
            Some(settled) => Some(
                layout::place_in(settled, container, canvas, natural)
                    .within(&group.rest)
                    .transform,
            ),
            None => (!is_at_rest).then_some(resting.transform),
        };
        let sharp = settled.as_ref().unwrap_or(visual);
        let is_vector = self
            .source_of(element.index)
            .is_some_and(|(_, info)| info.is_vector());
        let own_detail;
        let detail = if is_picture && !is_vector && !element.is_plain_box() {
            let visual = if element.scene().is_some() {
                sharp
            } else {
                visual
            };
            own_detail = layout::detail(visual, group.scale, natural, drawn);
            (own_detail * view.scale)
                .min(layout::MOST_DETAIL * self.composition.render_scale.max(1.0))
        } else {
            // Like text, a shape or an SVG has no resolution of its own.
            let scale = self.raster_scale(visual, &pose, &units, &splits, &group);
            let scale = scale * morph_detail.max(1.0);
            own_detail = layout::detail(sharp, scale, Natural::Lines(lines), drawn);
            own_detail * view.scale
        };
        let mut text_overrides = self.text_overrides(element, at);
        if let Some(written) = written.filter(|_| !view.is_survey)
            && let Some(grid) = self.baseline_grid(element, &rest.unwrap_or(transform), own_detail)
        {
            let overrides = text_overrides.get_or_insert(TextOverrides::of(written.style));
            overrides.baseline_grid = Some(grid);
        }
        let blur = visual.filter_blur;
        let detail = filter_blur::reduced_detail(detail * morph_detail.min(1.0), blur);
        let setting = self.setting(element, at, size, shown, detail);
        let table = self.tables.get(element.index).copied().flatten();
        let table = table.and_then(|table| self.sources.get(table));
        let layer = view.of_layer(Layer {
            earlier: self.earlier(element, content, sampled),
            redactions: Redactions::default(),
            table: table.map(|table| table.digest),
            units,
            splits,
            light,
            marks: written.map_or_else(Vec::new, |written| {
                let style = TextOverrides::apply(text_overrides.as_ref(), written.style);
                captions::marks(&style, visual.shadow_color, at)
            }),
            text_overrides,
            graphic: self.graphic(element, at, size),
            passes: looks::passes(element, visual, &setting),
            decoration,
            distortion: distortion.map(|distortion| distortion.scaled(view.scale)),
            content,
            size,
            part: element.look().map_or(Rect::UNIT, part_of),
            area,
            camera: Camera {
                zoom: pose.zoom,
                pan: pose.pan,
            },
            is_clipped: is_picture && !element.shows_overflow(),
            transform,
            rest,
            detail,
            corners: match &element.kind {
                ElementKind::Text(text) if text.style.background => {
                    visual.border_radius.pixels(size.0.min(size.1))
                }
                _ => 0.0,
            },
            opacity,
            blend: motions::blend(visual),
            nested: None,
            backdrop: None,
            removes_background: element.removes_background(),
            close_up: None,
            is_resizing: (is_vector || element.removes_background())
                && (self.is_resizing(element, at) || moved.is_some_and(|moved| moved.is_resized)),
            is_fixed: is_vector
                && rest.is_none()
                && !element.removes_background()
                && !self.may_pan(element),
        });
        let layer = match self.source_of(element.index) {
            Some((_, source)) => redact::apply(layer, element.redactions(), source),
            None => layer,
        };
        Some(filter_blur::apply(layer, blur))
    }

    /// Whether keyframes of an image or of a scene around it may bring another part of it into view.
    fn may_pan(&self, image: &Element) -> bool {
        let aspects = [
            Aspect::Position,
            Aspect::Path,
            Aspect::Scale,
            Aspect::Rotation,
            Aspect::Focus,
        ];
        let is_animated = |element: &Element| element.common().animates(&aspects);
        is_animated(image) || self.composition.ancestors(image).any(is_animated)
    }

    /// The setting for the effects of an element with a box of `size`, whose image has the size `shown`.
    pub(crate) fn setting(
        &self,
        element: &Element,
        at: MediaTime,
        size: (f64, f64),
        shown: (f64, f64),
        detail: f64,
    ) -> looks::Setting {
        looks::Setting {
            canvas_height: self.canvas().1,
            size,
            shown,
            detail,
            time: at - element.common().time,
            frame_rate: 1.0 / self.time_of(1).as_f64(),
        }
    }

    /// The scale of groups and motions for which vector content is rasterised.
    fn raster_scale(
        &self,
        visual: &Visual,
        pose: &Pose,
        units: &[UnitPose],
        splits: &[TextSplit],
        group: &Inherited,
    ) -> f64 {
        let largest = |(x, y): (f64, f64)| x.abs().max(y.abs());
        let largest_of = |poses: &[UnitPose]| {
            let scales = poses.iter().map(|unit| largest(unit.scale));
            scales.fold(1.0, f64::max)
        };
        let of_splits = splits.iter().map(|split| largest_of(&split.poses));
        let characters = largest_of(units) * of_splits.product::<f64>();
        let peak = motions::peak_scale(&visual.motion, &self.composition.custom_animations);
        let animated =
            keyframes::raster_step(largest(pose.scale) * characters * group.animated_scale);
        group.scale * animated.min(peak * group.peak_scale)
    }

    /// What the element shows at the moments to which its effects look back, none of them before its own time.
    fn earlier(&self, element: &Element, now: Content, at: MediaTime) -> Vec<Content> {
        let ages = looks::ages(element).into_iter();
        let contents = ages.map(|age| {
            let before = at - MediaTime::new(i128::from(age), 1000);
            let first = element.common().time.min(at);
            self.content(element, before.max(first)).unwrap_or(now)
        });
        contents.collect()
    }

    /// `at`, or the first or last moment at which a frame shows the element if it is not there then.
    pub(crate) fn nearest_moment(&self, element: &Element, at: MediaTime) -> Option<MediaTime> {
        Some(self.nearest_in(self.span(element)?, at))
    }

    /// The same for a span.
    pub(crate) fn nearest_in(
        &self,
        (start, end): (MediaTime, MediaTime),
        at: MediaTime,
    ) -> MediaTime {
        // Only near the end is the costlier frame arithmetic needed.
        if at.as_f64() + 0.01 < end.as_f64() {
            return at.max(start);
        }
        let rate = self.composition.frame_rate;
        let after = end.next_frame(rate);
        let last = after - MediaTime::of_frame(FrameIndex(1), rate);
        if at < end.min(after) { at } else { last }.max(start)
    }

    /// What an element shows at `at`, without its `redact`, which applies to the whole layer.
    pub(crate) fn content(&self, element: &Element, at: MediaTime) -> Option<Content> {
        let source = || self.sources.get(self.source_of(element.index)?.0);
        Some(match &element.kind {
            ElementKind::Video(video) => {
                Content::video(source()?.digest, self.source_frame(element, video, at)?)
            }
            ElementKind::Image(image) if image.plays_once && source()?.info.moves() => {
                let frames = &source()?.info.video.as_ref()?.frames;
                Content::video(
                    source()?.digest,
                    frames.nearest(at - element.common().time)?,
                )
            }
            ElementKind::Image(_) => picture(source()?, at - element.common().time)?,
            ElementKind::Text(_) => {
                let Written { style, lines, .. } = self.written(element, at)?;
                let is_empty = style.text.as_deref() == Some("") && style.word_animation.is_none();
                (!is_empty).then_some(Content::Text { text: lines.digest })?
            }
            ElementKind::Shape(_) | ElementKind::Waveform(_) => Content::Shape,
            ElementKind::Scene(_) => Content::Scene {
                digest: Digest([0; 32]),
            },
            ElementKind::Audio(_) => return None,
        })
    }

    /// What the element asks of its box, which has `lines` of text of that height; `None` if there is nothing of it to
    /// see.
    pub(crate) fn natural(&self, element: &Element, lines: f64) -> Option<Natural> {
        match &element.kind {
            ElementKind::Video(_) | ElementKind::Image(_) => {
                let video = self.source_of(element.index)?.1.video.as_ref()?;
                let (width, height) = (f64::from(video.width), f64::from(video.height));
                let part = element.look().map_or(Rect::UNIT, part_of);
                Some(Natural::Picture(width * part.width, height * part.height))
            }
            ElementKind::Text(_) => Some(Natural::Lines(lines)),
            ElementKind::Shape(shape) => {
                let [_, _, width, height] = shape.view();
                Some(Natural::Picture(width, height))
            }
            ElementKind::Waveform(_) | ElementKind::Scene(_) => {
                let (width, height) = self.canvas_of(element);
                Some(Natural::Picture(width, height))
            }
            ElementKind::Audio(_) => None,
        }
    }
}

/// The content's rectangle in a box of `size`. `None`: the box is empty, and shows no overflow.
pub(crate) fn content_area(element: &Element, size: (f64, f64), natural: Natural) -> Option<Rect> {
    let Natural::Picture(width, height) = natural else {
        return Some(layout::content_rect(Fit::Fill, size, size));
    };
    let mut area = layout::content_rect(element.fit(), size, (width, height));
    if let Some((x, y)) = element
        .look()
        .and_then(focus)
        .filter(|_| element.fit() == Fit::Cover)
    {
        // As near the centre as the source allows.
        area.x = (size.0 / 2.0 - x * area.width)
            .max(size.0 - area.width)
            .min(0.0);
        area.y = (size.1 / 2.0 - y * area.height)
            .max(size.1 - area.height)
            .min(0.0);
    }
    // A scene is drawn magnified instead.
    if let Some(look) = element.look().filter(|_| element.scene().is_none()) {
        area = super::zoom::magnified(look, area, size);
    }
    (size.0 > 0.0 && size.1 > 0.0 || element.shows_overflow()).then_some(area)
}

/// The focus in fractions of the cropped source.
pub(crate) fn focus(look: &PictureLook) -> Option<(f64, f64)> {
    let ((x, y), part) = (look.focus?, part_of(look));
    Some(((x - part.x) / part.width, (y - part.y) / part.height))
}

/// The focus in fractions of the box.
fn focus_in_box(look: &PictureLook, area: Rect, size: (f64, f64)) -> Option<(f64, f64)> {
    let (x, y) = focus(look)?;
    Some((
        ((area.x + x * area.width) / size.0).clamp(0.0, 1.0),
        ((area.y + y * area.height) / size.1).clamp(0.0, 1.0),
    ))
}

/// What a picture file shows, `gone` after it began. An animation begins again at its end.
pub(crate) fn picture(source: &Source, gone: MediaTime) -> Option<Content> {
    let digest = source.digest;
    if !source.info.is_played() {
        return Some(Content::still(digest));
    }
    if !source.info.moves() {
        return Some(Content::video(digest, 0));
    }
    let frames = &source.info.video.as_ref()?.frames;
    let length = MediaTime::from_nanos(frames.end());
    let rounds = (gone.ratio() / length.ratio()).floor();
    let moment = MediaTime::from(gone.ratio() - rounds * length.ratio());
    let frame = frames.at(moment, (MediaTime::ZERO, length))?;
    Some(Content::video(digest, frame))
}

/// The part of a picture that its crops leave, from 0 to 1 on both axes.
pub(crate) fn part_of(look: &PictureLook) -> Rect {
    Rect {
        x: look.crop_left,
        y: look.crop_top,
        width: 1.0 - look.crop_left - look.crop_right,
        height: 1.0 - look.crop_top - look.crop_bottom,
    }
}

#[cfg(test)]
mod tests;
