//! The grid on which a text in a moving scene has its baselines.

use framelane_composition::{Aspect, Element, Motion};

use crate::Timeline;
use crate::scene::{BaselineGrid, Homography};

impl Timeline {
    /// The grid of a text that rests at `resting` in its parent, with `detail` pixels per unit at 100 %. `None`: no scene
    /// around it moves.
    pub(crate) fn baseline_grid(
        &self,
        text: &Element,
        resting: &Homography,
        detail: f64,
    ) -> Option<BaselineGrid> {
        let ancestors = || self.composition.ancestors(text);
        let depth = ancestors().position(|scene| self.moves_content(scene))?;
        let scale = self.output_view().scale;
        let is_upright = resting.is_affine() && (resting.b, resting.c) == (0.0, 0.0);
        let is_aligned = is_upright && (resting.d - detail).abs() < 1e-9;
        let between = ancestors().take(depth);
        let offsets = between.filter_map(|scene| Some(self.placement(scene)?.transform.f));
        // A reflow also moves the text within its box, so its grid is that of the first layout.
        let first = self.composition.elements.get(text.index)?;
        let own = match self.placement(first).filter(|_| text.is_reflowed()) {
            Some(placement) => placement.transform.f,
            None => resting.f,
        };
        let top = (own + offsets.sum::<f64>()) * scale;
        let phase = if is_aligned { top - top.floor() } else { 0.0 };
        Some(BaselineGrid::new(detail * scale, phase))
    }

    /// Whether the transform, height, layout, `zoom` or `focus` of a scene or box is animated.
    fn moves_content(&self, scene: &Element) -> bool {
        let aspects = [
            Aspect::Position,
            Aspect::Height,
            Aspect::Scale,
            Aspect::Zoom,
            Aspect::Focus,
        ];
        let motions = scene.visual().map_or(&[][..], |visual| &visual.motion);
        scene.common().animates(&aspects)
            || scene.is_reflowed()
            || motions.iter().any(moves)
            || scene.offset_path().is_some()
            || self.composition.is_grouped(scene)
    }
}

fn moves(motion: &Motion) -> bool {
    let name = motion.kind.name;
    motion.custom.is_some() || !(name == "fade" || name.starts_with("wipe_"))
}
