//! The box element: a scene whose elements are laid out as CSS flexbox.

use super::{Common, Composition, Element, SceneElement, Visual};
use crate::fields::adapters::{Replaceable, Synonym};
use crate::fields::css::{Hyphenated, Shorthand};
use crate::fields::names::{Choice, names};
use crate::fields::numbers::Number;
use crate::fields::object::{Change, Group, Object as _, Table, object, tag};
use crate::fields::spelled::{DISTANCE, EXTENT, MARGIN};
use crate::{Length, RelativeDuration, Size};

const FLEX_FACTOR: Number = Number {
    min: 0.0,
    max: 1e15,
    above: false,
};

pub(super) const UNTIL_END: Change = Change::default("duration", "\"end\"");
pub(super) const AUTO_WIDTH: Change = Change::default("width", "\"auto\"");
pub(super) const AUTO_HEIGHT: Change = Change::default("height", "\"auto\"");

pub(super) const BOX: &Table = &Table {
    name: "box",
    tag: tag!("box" tagged),
    fields: SceneElement::TABLE.fields,
    groups: &[
        Group {
            table: FlexContainer::TABLE,
            changes: &[],
        },
        Group {
            table: Common::TABLE,
            changes: &[UNTIL_END],
        },
        Group {
            table: Visual::TABLE,
            changes: &[AUTO_WIDTH, AUTO_HEIGHT, Change::default("z_index", "1")],
        },
        // Its colour correction and effects.
        SceneElement::TABLE.groups[2],
        // What its texts inherit.
        SceneElement::TABLE.groups[3],
    ],
};

names! {
    /// The main axis of a box.
    FlexDirection {
        /// CSS `row`.
        Row = "row";
        /// CSS `column`.
        Column = "column";
        /// CSS `row-reverse`.
        RowReverse = "row_reverse";
        /// CSS `column-reverse`.
        ColumnReverse = "column_reverse";
    }

    /// Whether children wrap into several lines.
    FlexWrap {
        /// CSS `nowrap`.
        Nowrap = "nowrap";
        /// CSS `wrap`.
        Wrap = "wrap";
    }

    /// The distribution of free space.
    Distribution {
        /// CSS `stretch`.
        Stretch = "stretch";
        /// CSS `flex-start`.
        FlexStart = "flex_start";
        /// CSS `flex-end`.
        FlexEnd = "flex_end";
        /// CSS `start`.
        Start = "start";
        /// CSS `end`.
        End = "end";
        /// CSS `center`.
        Center = "center";
        /// CSS `space-between`.
        SpaceBetween = "space_between";
        /// CSS `space-around`.
        SpaceAround = "space_around";
        /// CSS `space-evenly`.
        SpaceEvenly = "space_evenly";
    }

    /// Alignment on the cross axis.
    Alignment {
        /// CSS `stretch`.
        Stretch = "stretch";
        /// CSS `flex-start`.
        FlexStart = "flex_start";
        /// CSS `flex-end`.
        FlexEnd = "flex_end";
        /// CSS `start`.
        Start = "start";
        /// CSS `end`.
        End = "end";
        /// CSS `center`.
        Center = "center";
        /// CSS `baseline`.
        Baseline = "baseline";
    }

    /// Whether a box shows what its children paint outside it.
    Overflow {
        /// Only while it is not isolated.
        Auto = "auto";
        /// CSS `visible`.
        Visible = "visible";
    }

    /// Whether a box lays out a child.
    Position {
        /// CSS `static`.
        Static = "static";
        /// CSS `absolute`.
        Absolute = "absolute";
    }
}

// Child fields have no default in the schema: generated clients would send it outside boxes too.
object! {
    /// The layout of a box's children.
    FlexContainer / FlexContainerGiven = "flex_container" {
        /// Main axis.
        flex_direction: FlexDirection, or "\"row\"" = Hyphenated(Choice::<FlexDirection>::NEW);
        /// Whether children wrap into several lines.
        flex_wrap: FlexWrap, or "\"nowrap\"" = Choice::<FlexWrap>::NEW;
        /// Distribution of the children along the main axis.
        justify_content: Distribution, or "\"flex_start\"" = Hyphenated(Choice::<Distribution>::NEW);
        /// Alignment of the children on the cross axis.
        align_items: Alignment, or "\"stretch\"" = Hyphenated(Choice::<Alignment>::NEW);
        /// Distribution of wrapped lines on the cross axis.
        align_content: Distribution, or "\"stretch\"" = Hyphenated(Choice::<Distribution>::NEW);
        /// Space inside the border: one to four lengths, as in `"8px 16px"`.
        padding: [Length; 4], or "0" = Shorthand::<_, 4>(DISTANCE);
        /// Space between children: one length, or that between rows and that between columns.
        gap: [Length; 2], or "0" = Shorthand::<_, 2>(DISTANCE);
        /// Children take space only from their start to their end, and each change eases over this many seconds, 0 to 10.
        reflow: f64, optional = Number { min: 0.0, max: 10.0, above: false };
        /// `visible` shows what children paint outside the box even if a motion, opacity or effect isolates it.
        overflow: Overflow, or "\"auto\"" = Choice::<Overflow>::NEW;
    }

    /// The layout of a box or of a child of one.
    FlexItem / FlexItemGiven = "flex_item" {
        /// In a box: `absolute` is placed and sized as in a scene, and takes no space.
        position: Position, implied = Replaceable(Choice::<Position>::NEW, || Some(Position::Static));
        /// In a box: share of the free space on the main axis. Defaults to 0.
        flex_grow: f64, implied = Replaceable(FLEX_FACTOR, || Some(0.0));
        /// In a box: weight for shrinking when space is short. Defaults to 1, or 0 for a QR code.
        flex_shrink: f64, implied = Replaceable(FLEX_FACTOR, || Some(1.0));
        /// In a box: length on the main axis before growing or shrinking.
        flex_basis: Size, optional = EXTENT;
        /// In a box: replaces its `align_items`.
        align_self: Alignment, optional =
            Synonym { kind: Hyphenated(Choice::<Alignment>::NEW), spelling: "auto", meaning: None };
        /// In a box: one to four lengths around the element, which may be negative or `auto`.
        margin: [Size; 4], optional = Shorthand::<_, 4>(MARGIN);
        /// Of or in a box: minimum width. In a row it defaults to that of the content.
        min_width: Length, optional = DISTANCE;
        /// Of or in a box: maximum width.
        max_width: Length, optional = DISTANCE;
        /// Of or in a box: minimum height. In a column it defaults to that of the content.
        min_height: Length, optional = DISTANCE;
        /// Of or in a box: maximum height.
        max_height: Length, optional = DISTANCE;
    } derived {
        /// Whether a `reflow` in its tree of boxes may move it.
        is_reflowed: bool;
    }
}

impl Visual {
    /// Whether a box decides its position.
    pub fn is_in_flow(&self) -> bool {
        self.item
            .as_ref()
            .is_some_and(|item| item.position == Position::Static)
    }
}

impl Element {
    /// The layout of its children, if it is a box.
    pub fn flex(&self) -> Option<&FlexContainer> {
        self.scene()?.flex.as_ref()
    }

    /// Its properties as the child of a box.
    pub fn flex_item(&self) -> Option<&FlexItem> {
        self.visual()?.item.as_ref()
    }

    /// Whether a box decides its position.
    pub fn is_in_flow(&self) -> bool {
        self.visual().is_some_and(Visual::is_in_flow)
    }

    /// Whether a `reflow` in its tree of boxes may move it.
    pub fn is_reflowed(&self) -> bool {
        self.flex_item().is_some_and(|item| item.is_reflowed)
    }

    /// Whether it is a box that is drawn directly on its parent's canvas.
    pub fn is_plain_box(&self) -> bool {
        self.scene()
            .is_some_and(|scene| scene.is_plain && scene.flex.is_some())
    }

    /// Whether it is a box that does not clip its children when it is isolated.
    pub fn shows_overflow(&self) -> bool {
        self.flex()
            .is_some_and(|flex| flex.overflow == Overflow::Visible)
            && !self.asks_to_clip()
    }

    /// Whether it is a scene or box with a field whose purpose is to crop its content.
    pub fn asks_to_clip(&self) -> bool {
        self.scene().is_some_and(|scene| {
            let keys = scene.common.keyframes.as_ref();
            let mut motions = scene.visual.motion.iter();
            scene.visual.clip
                || scene.visual.mask_shape.is_some()
                || scene.look.zoom != 1.0
                || keys.is_some_and(|keys| keys.zoom.is_some())
                || motions.any(|motion| motion.kind.name.starts_with("ken_burns"))
        })
    }

    /// Whether it is a box that ends with its parent, until that is resolved. Its children then extend the parent.
    pub fn is_open_box(&self) -> bool {
        self.flex().is_some() && self.common().relative_duration == Some(RelativeDuration::End)
    }
}

impl Composition {
    /// Each outermost box, followed by the visible elements that are laid out with it.
    pub fn flex_trees(&self) -> Vec<Vec<usize>> {
        let mut trees: Vec<Vec<usize>> = Vec::new();
        let mut tree_of = vec![None; self.elements.len()];
        for element in self.elements.iter().filter(|element| element.is_visible()) {
            if element.is_in_flow() {
                tree_of[element.index] = self
                    .parent(element)
                    .and_then(|parent| tree_of[parent.index]);
            } else if element.flex().is_some() {
                tree_of[element.index] = Some(trees.len());
                trees.push(Vec::new());
            }
            if let Some(tree) = tree_of[element.index] {
                trees[tree].push(element.index);
            }
        }
        trees
    }
}
