//! Runs of a text to layers: which glyphs and bars have which colour, and which of them share an outline.

use std::collections::HashSet;
use std::sync::Arc;

use super::coverage;
use super::edge::{self, Contour};
use super::fonts::Fonts;
use super::glyph_cache::{FigureKey, GlyphCache, Key};
use super::layers::{Layer, Layers};
use super::layout::Glyph;
use super::magnified_rows::MagnifiedRows;
use super::paint::{Paint, Slab, pixel};
use super::raster::{self, Bounds, PlacedGlyph, Stamp};
use super::soften::Picture;
use framelane_composition::Rgba;
use framelane_timeline::scene::Mark;

/// An outline of more pixels is cut to the window. A smaller one stays cached when the window changes.
const MAX_UNCUT_PIXELS: u64 = 1 << 18;

/// Draws the glyphs of one text.
pub(super) struct Rasteriser<'a> {
    pub(super) fonts: &'a Fonts,
    pub(super) cache: &'a mut GlyphCache,
    /// Where the text's first line begins, in pixels.
    pub(super) origin: (f64, f64),
    /// Pixels for each unit of the box.
    pub(super) detail: f64,
    pub(super) rows: Option<MagnifiedRows>,
    /// What is drawn.
    pub(super) window: Bounds,
}

/// Glyphs with one size and opacity. Only those of an outlined text are faded here.
pub(super) struct Run {
    pub(super) glyphs: Vec<Glyph>,
    pub(super) paint: Paint,
    pub(super) opacity: u8,
}

/// What has one colour in a run.
struct Group<'a> {
    glyphs: Vec<&'a Glyph>,
    bars: &'a [Slab],
    /// `None`: the text's.
    color: Option<Rgba>,
}

/// What an outline goes round.
#[derive(Clone, Copy)]
struct Figure {
    shape: Shape,
    bounds: Bounds,
    /// Half of the outline's width, in pixels.
    radius: f32,
}

#[derive(Clone, Copy)]
enum Shape {
    Glyph(PlacedGlyph),
    Bar(Slab),
}

impl Run {
    /// Bottom first.
    fn groups(&self) -> Vec<Group<'_>> {
        let paint = &self.paint;
        let is_of = |glyph: &Glyph, mark: &Mark| glyph.word.is_some_and(|word| mark.holds(word));
        let is_marked = |glyph: &Glyph| paint.words.iter().any(|(mark, _)| is_of(glyph, mark));
        let letters = |color, holds: &dyn Fn(&Glyph) -> bool| Group {
            glyphs: self.glyphs.iter().filter(|glyph| holds(glyph)).collect(),
            bars: &[],
            color,
        };
        let is_plain =
            |glyph: &Glyph| !is_marked(glyph) && (glyph.color.is_none() || paint.colors.is_empty());
        let mut groups = vec![Group {
            bars: &paint.bars,
            ..letters(None, &is_plain)
        }];
        for color in paint.colors.iter().copied().map(Some) {
            groups.push(letters(color, &|glyph| {
                glyph.color == color && !is_marked(glyph)
            }));
        }
        for (bar, color) in &paint.decorations {
            groups.push(Group {
                glyphs: Vec::new(),
                bars: std::slice::from_ref(bar),
                color: *color,
            });
        }
        for (mark, color) in &paint.words {
            groups.push(letters(Some(*color), &|glyph| is_of(glyph, mark)));
        }
        groups
    }
}

impl Rasteriser<'_> {
    /// Premultiplied RGBA with its place, or `None` when there is no ink.
    pub(super) fn draw(&mut self, glyphs: &[Glyph], paint: Paint) -> Option<Picture> {
        let run = Run {
            glyphs: glyphs.to_vec(),
            paint,
            opacity: u8::MAX,
        };
        self.layers(vec![run]).whole()
    }

    /// Rasterises runs of one text together, so that no outline covers a neighbour's letter.
    pub(super) fn layers(&mut self, mut runs: Vec<Run>) -> Layers {
        runs.sort_by_key(|run| run.opacity);
        if runs.len() > 1 {
            overlap_bars(&mut runs);
        }
        let fill = runs.first().and_then(|run| run.paint.fill);
        let mut layers = Layers {
            plates: Vec::new(),
            outlines: Vec::new(),
            letters: Vec::new(),
            fill: fill.map(|color| color.a),
            edge: None,
            window: self.window,
        };
        // The figures of each outline's colour and opacity.
        let mut outlined: Vec<((Rgba, u8), Vec<Figure>)> = Vec::new();
        for run in &runs {
            let (paint, opacity) = (&run.paint, run.opacity);
            for (slabs, color) in &paint.plates {
                layers.plates.push(Layer {
                    stamps: slabs.iter().filter_map(|slab| self.slab(slab)).collect(),
                    color: Some(*color),
                    opacity,
                });
            }
            for group in run.groups() {
                let (stamps, figures) = self.filled(&group, paint);
                layers.letters.push(Layer {
                    stamps,
                    color: fill.map(|fill| group.color.unwrap_or(fill)),
                    opacity,
                });
                let Some((_, color)) = paint.stroke.filter(|_| !figures.is_empty()) else {
                    continue;
                };
                // The outline of filled letters keeps its colour.
                let own = group.color.filter(|_| fill.is_none());
                let look = (own.unwrap_or(color), opacity);
                match outlined.last_mut() {
                    Some((last, others)) if *last == look => others.extend(figures),
                    _ => outlined.push((look, figures)),
                }
            }
        }
        if fill.is_none() && !outlined.is_empty() {
            let figures = outlined.iter().flat_map(|(_, figures)| figures);
            let joined = joined(figures.copied().collect());
            let edges = joined
                .iter()
                .filter_map(|run| self.outline(run, Edges::United));
            layers.edge = Some(edges.collect());
        }
        let is_uniform = outlined.len() <= 1;
        for ((color, opacity), figures) in outlined {
            let stamps = layers.edge.take_if(|_| is_uniform).unwrap_or_else(|| {
                let singles = figures.chunks(1);
                singles
                    .filter_map(|one| self.outline(one, Edges::All))
                    .collect()
            });
            layers.outlines.push(Layer {
                stamps,
                color: Some(color),
                opacity,
            });
        }
        layers
    }

    /// The stamps of a group, and its figures if it is outlined.
    fn filled(&mut self, group: &Group<'_>, paint: &Paint) -> (Vec<Arc<Stamp>>, Vec<Figure>) {
        let radius = paint.stroke.map(|(width, _)| width / 2.0);
        let reach = self.window.grown(reach(radius.unwrap_or(0.0)));
        let figure = |shape, bounds| {
            Some(Figure {
                shape,
                bounds,
                radius: radius?,
            })
        };
        let (mut stamps, mut figures) = (Vec::new(), Vec::new());
        for glyph in &group.glyphs {
            let glyph = match self.rows {
                Some(rows) => rows.place(glyph),
                None => glyph.enlarged(self.detail),
            };
            let Some(glyph) = PlacedGlyph::near(reach, glyph, self.origin) else {
                continue;
            };
            let Some(stamp) =
                raster::stamp(self.fonts, self.cache, &glyph, paint.fill, self.window)
            else {
                continue;
            };
            // A bitmap has no outline.
            if matches!(*stamp, Stamp::Mask(..)) || glyph.font(self.fonts).has_colr() {
                figures.extend(figure(Shape::Glyph(glyph), stamp.bounds()));
            }
            stamps.push(stamp);
        }
        for bar in group.bars {
            stamps.extend(self.slab(bar));
            let bounds = bar.bounds().cut(reach);
            figures.extend(bounds.and_then(|bounds| figure(Shape::Bar(*bar), bounds)));
        }
        (stamps, figures)
    }

    fn slab(&self, slab: &Slab) -> Option<Arc<Stamp>> {
        let bounds = slab.bounds().cut(self.window)?;
        Some(Arc::new(Stamp::Mask(bounds, slab.mask(bounds))))
    }

    /// The line along the edges of `figures`, as wide as the widest of theirs.
    fn outline(&mut self, figures: &[Figure], edges: Edges) -> Option<Arc<Stamp>> {
        let radius = figures.iter().map(|one| one.radius).reduce(f32::max)?;
        let bounds = figures.iter().map(|one| one.bounds).reduce(Bounds::union)?;
        let mut bounds = bounds.grown(reach(radius));
        let length = |from: i32, to: i32| u64::from(from.abs_diff(to));
        if length(bounds.left, bounds.right) * length(bounds.top, bounds.bottom) > MAX_UNCUT_PIXELS
        {
            bounds = bounds.cut(self.window)?;
        }
        let keys = figures.iter().map(|one| match &one.shape {
            Shape::Glyph(glyph) => FigureKey::Glyph(glyph.key()),
            Shape::Bar(bar) => FigureKey::Bar(bar.edges().map(f64::to_bits)),
        });
        let key = Key::Outline {
            figures: keys.collect(),
            radius: radius.to_bits(),
            is_united: edges == Edges::United,
            bounds,
        };
        let fonts = self.fonts;
        self.cache.get(key, |scaler| {
            let shapes = figures.iter().map(|one| match &one.shape {
                Shape::Glyph(glyph) => glyph.contours(fonts, scaler).unwrap_or_default(),
                Shape::Bar(bar) => {
                    let [left, top, right, bottom] = bar.edges();
                    vec![vec![
                        [left, top],
                        [right, top],
                        [right, bottom],
                        [left, bottom],
                    ]]
                }
            });
            let contours: Vec<Contour> = match edges {
                Edges::United => edge::united(shapes.collect()),
                Edges::All => shapes.flatten().collect(),
            };
            coverage::filled(&edge::stroked(&contours, radius.into()), bounds)
        })
    }
}

/// Which edges an outline follows.
#[derive(Clone, Copy, PartialEq)]
enum Edges {
    /// Also those inside another figure, where a fill replaces the line.
    All,
    /// Those of the union.
    United,
}

/// The whole pixels that hold an outline.
fn reach(radius: f32) -> i32 {
    pixel(f64::from(radius).ceil() + 1.0)
}

/// The sets of figures whose bounds touch. Each is united and cached by itself.
fn joined(mut figures: Vec<Figure>) -> Vec<Vec<Figure>> {
    fn root(parents: &mut [usize], mut index: usize) -> usize {
        while parents[index] != index {
            parents[index] = parents[parents[index]];
            index = parents[index];
        }
        index
    }
    figures.sort_by_key(|figure| (figure.bounds.left, figure.bounds.top));
    let mut parents: Vec<usize> = (0..figures.len()).collect();
    for (index, Figure { bounds, .. }) in figures.iter().enumerate() {
        let later = figures.iter().map(|other| other.bounds).enumerate();
        let later = later.skip(index + 1);
        for (other, beside) in later.take_while(|(_, beside)| beside.left <= bounds.right) {
            if beside.top <= bounds.bottom && bounds.top <= beside.bottom {
                let other = root(&mut parents, other);
                parents[other] = root(&mut parents, index);
            }
        }
    }
    let mut sets = vec![Vec::new(); figures.len()];
    for (index, figure) in figures.into_iter().enumerate() {
        sets[root(&mut parents, index)].push(figure);
    }
    sets.retain(|set| !set.is_empty());
    sets
}

/// Extends the bars of runs to whole pixels where they meet, or else the outline would show in that column.
fn overlap_bars(runs: &mut [Run]) {
    let point = |x: f64, y: f64| [x, y].map(|at| pixel((at * 16.0).round()));
    let ends = |bar: &Slab| {
        let [left, top, right, _] = bar.edges();
        (point(left, top), point(right, top))
    };
    let bars = runs.iter().flat_map(|run| &run.paint.bars);
    let (starts, stops): (HashSet<_>, HashSet<_>) = bars.map(ends).unzip();
    for bar in runs.iter_mut().flat_map(|run| &mut run.paint.bars) {
        let (start, stop) = ends(bar);
        if stops.contains(&start) {
            bar.left = bar.left.floor();
        }
        if starts.contains(&stop) {
            bar.right = bar.right.ceil();
        }
    }
}
