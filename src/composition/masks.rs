//! The relation between a masked element and its mask.

use super::{Composition, Element};

impl Element {
    /// The ID in its `mask`.
    pub fn mask_id(&self) -> Option<&str> {
        self.visual()?.mask.as_deref()
    }

    /// The index of the element whose mask it is.
    pub fn masked_element(&self) -> Option<usize> {
        self.visual()?.masked_element
    }

    /// Whether it is the mask of another element.
    pub fn is_mask(&self) -> bool {
        self.masked_element().is_some()
    }

    /// Whether it is a mask or has one.
    pub fn is_mask_or_masked(&self) -> bool {
        self.is_mask() || self.mask_id().is_some()
    }

    /// Whether it shows only within the bounds and time of a mask.
    pub fn is_confined_to_mask(&self) -> bool {
        self.visual()
            .is_some_and(|visual| visual.mask.is_some() && !visual.mask_mode.is_inverted())
    }
}

impl Composition {
    /// The mask of `element`.
    pub fn mask_of(&self, element: &Element) -> Option<&Element> {
        let mask = self.element(element.mask_id()?)?;
        // A worker writes plans, so the ID could name an ancestor or a shared mask.
        let is_own = mask.common().parent == element.common().parent
            && mask.masked_element() == Some(element.index);
        is_own.then_some(mask)
    }

    /// Whether an element is a mask or inside one, and so never on the canvas.
    pub fn is_part_of_mask(&self, element: &Element) -> bool {
        element.is_mask() || self.ancestors(element).any(Element::is_mask)
    }
}
