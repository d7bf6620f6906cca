//! Moves the values of `extra` fields, wherever in an element they are, into its [`Extras`].

use serde_json::json;

use crate::composition::Limits;
use crate::composition::contract::added::Added;
use crate::composition::contract::{CompositionGiven, ElementGiven};
use crate::composition::fields::object::{Object, read};
use crate::composition::fields::report::Report;
use crate::composition::flex::{Extras, Position};

/// An element without such fields stays as it is.
pub(super) fn collect(composition: &mut CompositionGiven) {
    for (_, element) in composition.elements.iter_mut().flatten() {
        let added = added_to(element);
        if added != Added::default() {
            store(element, added);
        }
    }
}

fn added_to(element: &ElementGiven) -> Added {
    let Some(visual) = element.visual() else {
        return Added::default();
    };
    Added {
        filter_blur: visual.filter_blur.unwrap_or(0.0),
    }
}

fn store(element: &mut ElementGiven, added: Added) -> Option<()> {
    let item = &mut element.visual_mut()?.item;
    if item.is_none() {
        let outside = item.insert(defaults::<Extras>()?);
        outside.position = Some(Position::Absolute);
        outside.is_outside_boxes = true;
    }
    item.as_mut()?.added = added;
    Some(())
}

fn defaults<T: Object>() -> Option<T::Given> {
    read::<T>(&json!({}), "", &mut Report::new(&Limits::none()))
}
