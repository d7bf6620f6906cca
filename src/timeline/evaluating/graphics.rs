//! Shapes, waveforms and counters at one time.

use std::f64::consts::{FRAC_PI_2, TAU};

use framelane_composition::time::{FrameIndex, MediaTime};
use framelane_composition::{
    Counter, CounterFormat, Element, ElementKind, Fill, KeyTime, Keyframe, PathData, Primitive,
    Rgba, Shape, TrimKeyframe, Warning, WarningCode, Waveform,
};
use kurbo::Shape as _;
use shaders::catalogue::{Backdrop, Blend};

use crate::Timeline;
use crate::data::ramp::sample;
use crate::scene::{Decoration, Graphic, Layer, Stroke, TextOverrides, Wave};

/// Dashes of a primitive or polyline, whose length is unknown to validation. More are lengthened.
const MAX_DASHES: f64 = 10_000.0;

impl Timeline {
    /// `element` has its keyframes applied, and a box of `size`.
    pub(crate) fn graphic(
        &self,
        element: &Element,
        at: MediaTime,
        size: (f64, f64),
    ) -> Option<Box<Graphic>> {
        Some(Box::new(match &element.kind {
            ElementKind::Shape(shape) => of_shape(shape, at, size),
            ElementKind::Waveform(waveform) => Graphic {
                view_box: [0.0, 0.0, size.0, size.1],
                wave: Some(self.wave(waveform, at, size.0)),
                ..Graphic::rectangle(waveform.color.clone())
            },
            _ => return None,
        }))
    }

    fn wave(&self, waveform: &Waveform, at: MediaTime, width: f64) -> Wave {
        let silent = Wave {
            source: framelane_types::Digest([0; 32]),
            track: 0,
            position: 0,
            range: (0, 0),
            gain: 1.0,
            style: waveform.style,
            bars: waveform.bars,
            gap: waveform.gap.pixels(width / f64::from(waveform.bars)),
            smoothing: waveform.smoothing,
            stroke_width: waveform.stroke_width,
        };
        let playing = || {
            let element = self.composition.element(&waveform.audio_source)?;
            let (clip, (source, info)) = (element.clip()?, self.source_of(element.index)?);
            let start = element.common().time;
            let end = start + self.played_length(element, clip)?;
            let middle =
                at + MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate).times(0.5);
            let is_frozen =
                matches!(&element.kind, ElementKind::Video(video) if video.freeze_at.is_some());
            (!is_frozen
                && (start..self.scene_end(element).map_or(end, |cut| cut.min(end)))
                    .contains(&middle))
            .then_some(())?;
            let index = |time| i64::try_from(sample(time)).unwrap_or(i64::MAX);
            let in_point = self.in_point(element, clip);
            let out_point = self.uncut(element, self.out_point(element, clip)?);
            let position = self.uncut(
                element,
                in_point + self.position(element, clip, middle - start)?,
            );
            let (from, to) = self
                .allowed(element, position)
                .unwrap_or((in_point, out_point));
            Some(Wave {
                source: self.sources.get(source)?.digest,
                track: info.sound(clip.audio_track.as_ref())?.track,
                position: index(position),
                range: (index(from.max(in_point)), index(to.min(out_point))),
                gain: libm::exp10(clip.gain_db / 20.0),
                ..silent
            })
        };
        playing().unwrap_or(silent)
    }

    /// The start and the end of a count, and the last frame that shows it. A count that ends with its element, or
    /// outlasts it, ends on that frame. A clock and a stepped count keep their pace instead.
    fn count_span(
        &self,
        element: &Element,
        counter: &Counter,
    ) -> Option<(MediaTime, MediaTime, MediaTime)> {
        let rate = self.composition.frame_rate;
        let (begin, end) = self.own_span(element)?;
        let output_last = MediaTime::of_frame(FrameIndex(self.last_frame(element)), rate);
        let last = self.nearest_moment(element, end)?.min(output_last);
        let start = begin + counter.start_time;
        let available = end.min(output_last + MediaTime::of_frame(FrameIndex(2), rate))
            + MediaTime::rounding(rate);
        let keeps_pace = counter.stepped
            || counter.format != CounterFormat::Number
            || self.composition.is_hosted();
        let stop = match counter.length.map(|length| start + length) {
            Some(stop) if keeps_pace && stop > available => stop,
            Some(stop) => stop.min(last),
            None => last,
        };
        Some((start, stop.max(start), last))
    }

    /// A warning if the element is a counter whose last frame does not show the final value.
    pub(crate) fn unfinished_count(&self, element: &Element) -> Option<Warning> {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        // A keyframe that is never reached has its own warning.
        let counter = text.style.counter.as_ref();
        let counter = counter.filter(|counter| counter.track().is_none())?;
        let (start, end, last) = self.count_span(element, counter)?;
        let shown = self.text_overrides(element, last)?.text?;
        // Validation reports a count that starts after its element.
        (text.common.time <= last && start < self.span(element)?.1 && shown != counter.text(1.0)).then(|| {
            let message = format!(
                "the count ends at {end}, but its last frame is at {last} and shows {shown:?}; lower length or \
                 start_time, or raise duration"
            );
            Warning::of(format!("{}.counter", element.path()), WarningCode::CounterUnfinished, message)
        })
    }

    /// `element` has its keyframes applied.
    pub(crate) fn text_overrides(&self, element: &Element, at: MediaTime) -> Option<TextOverrides> {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        let style = &text.style;
        let number = style.counter.as_ref().and_then(|counter| {
            if let Some(value) = self.keyframed_count(element, counter, at) {
                return Some(counter.text_of(value));
            }
            let (start, end, _) = self.count_span(element, counter)?;
            let length = if counter.stepped {
                // The final value's share includes the last frame.
                let frame = MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate);
                counter.length.unwrap_or(end + frame - start)
            } else {
                end - start
            };
            let progress = if at < end {
                (at - start).as_f64() / length.as_f64()
            } else {
                1.0
            };
            Some(counter.text(progress))
        });
        (number.is_some() || element.is_animated()).then_some(TextOverrides {
            text: number,
            ..TextOverrides::of(style)
        })
    }
}

/// The layer that filters what is below the `layer` of an element with a backdrop filter, if that layer is a graphic.
/// `element` has its keyframes applied.
pub(crate) fn backdrop_mask(element: &Element, layer: &Layer) -> Option<Layer> {
    let (sigma, cell) = match &element.kind {
        ElementKind::Shape(shape) => (shape.backdrop_blur, shape.backdrop_pixelate),
        ElementKind::Scene(scene) => (scene.backdrop_blur, 0.0),
        _ => return None,
    };
    let graphic = layer
        .graphic
        .as_deref()
        .filter(|_| sigma > 0.0 || cell > 0.0)?;
    let scale = layer.transform.apply((1.0, 0.0));
    let (origin, below) = (
        layer.transform.apply((0.0, 0.0)),
        layer.transform.apply((0.0, 1.0)),
    );
    let scale = [scale, below]
        .map(|(x, y)| libm::hypot(x - origin.0, y - origin.1))
        .into_iter()
        .fold(0.0, f64::max);
    let white = Rgba {
        r: u8::MAX,
        g: u8::MAX,
        b: u8::MAX,
        a: u8::MAX,
    };
    Some(Layer {
        graphic: Some(Box::new(Graphic {
            fill: Fill::Solid(white),
            stroke: None,
            ..graphic.clone()
        })),
        decoration: layer.decoration.map(|decoration| Decoration {
            border: None,
            shadow: None,
            ..decoration
        }),
        backdrop: Some(Backdrop {
            sigma: sigma * scale,
            cell: cell * scale,
        }),
        blend: Blend::NONE,
        ..layer.clone()
    })
}

pub(crate) fn of_shape(shape: &Shape, at: MediaTime, (width, height): (f64, f64)) -> Graphic {
    let (mut path, mut view_box, mut dashes) = (
        Some(shape.path.clone()),
        shape.view(),
        shape.stroke_dash.clone(),
    );
    if let Some(primitive) = shape.primitive {
        let frame = kurbo::Rect::new(0.0, 0.0, width, height);
        let curves = match primitive {
            Primitive::Rectangle => frame.to_path(1.0),
            // From the top, where a trimmed ring starts.
            Primitive::Ellipse => {
                let arc = kurbo::Arc::new(
                    frame.center(),
                    (width / 2.0, height / 2.0),
                    -FRAC_PI_2,
                    TAU,
                    0.0,
                );
                let mut ring = arc.to_path(1e-5 * width.max(height));
                ring.close_path();
                ring
            }
            Primitive::Line => {
                kurbo::Line::new((0.0, height / 2.0), (width, height / 2.0)).to_path(1.0)
            }
        };
        (path, view_box) = (PathData::of(&curves), [0.0, 0.0, width, height]);
        limit_dashes(&mut dashes, 2.0 * (width + height));
    } else if let Some(fit) = shape.path_fit {
        path = shape.fitted_path((width, height));
        view_box = [0.0, 0.0, width, height];
        limit_dashes(&mut dashes, fit.max_length((width, height)));
    }
    let start = trim_at(shape, at, |key| key.start).unwrap_or(shape.trim.start);
    let end = trim_end(shape, at);
    let color = shape
        .stroke
        .filter(|_| shape.stroke_width > 0.0 && start < end);
    Graphic {
        white_area: shape.qr.as_ref().and(path.as_ref()).map(|path| path.bounds),
        path,
        view_box,
        wave: None,
        corner_radius: shape.corner_radius,
        fill: shape.fill.clone(),
        fill_rule: shape.fill_rule,
        stroke: color.map(|color| Stroke {
            color,
            width: shape.stroke_width,
            cap: shape.stroke_linecap,
            join: shape.stroke_linejoin,
            dashes,
            trim: (start, end),
        }),
    }
}

/// Lengthens `dashes` if a stroke of `length` would have too many.
fn limit_dashes(dashes: &mut [f64], length: f64) {
    let period: f64 = dashes.iter().sum();
    let excess = length / 2.0 * dashes.len() as f64 / period / MAX_DASHES;
    if period > 0.0 && excess > 1.0 {
        dashes.iter_mut().for_each(|dash| *dash *= excess);
    }
}

pub(crate) fn trim_end(shape: &Shape, at: MediaTime) -> f64 {
    trim_at(shape, at, |key| key.end).unwrap_or(shape.trim.end)
}

/// Interpolates between the keyframes that set `field`.
fn trim_at(shape: &Shape, at: MediaTime, field: fn(&TrimKeyframe) -> Option<f64>) -> Option<f64> {
    let track = shape.trim_keyframes.iter().flatten().filter_map(|key| {
        Some(Keyframe {
            at: KeyTime {
                time: key.time,
                easing: key.easing,
                fraction: None,
            },
            value: field(key)?,
        })
    });
    let track: Vec<Keyframe<f64>> = track.collect();
    Some(Keyframe::interpolate(&track, at.as_f64(), |value| value)?.clamp(0.0, 1.0))
}
