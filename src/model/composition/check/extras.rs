//! Moves the values of `extra` fields, wherever in an element they are, into its [`Extras`].

use std::convert::identity;

use serde_json::json;

use crate::composition::contract::added::{Added, Property, Track};
use crate::composition::contract::{CompositionGiven, ElementGiven, PictureLookGiven};
use crate::composition::fields::nested::Items;
use crate::composition::fields::object::{Object, read};
use crate::composition::fields::report::Report;
use crate::composition::flex::{Extras, Position};
use crate::composition::{Keyframe, Keyframes, Length, Limits};

/// An element without such fields stays as it is.
pub(super) fn collect(composition: &mut CompositionGiven) {
    for (_, element) in composition.elements.iter_mut().flatten() {
        let added = added_to(element);
        if added != Added::default() {
            store(element, added);
        }
    }
}

fn added_to(element: &mut ElementGiven) -> Added {
    let mut tracks = Vec::new();
    if let Some(keys) = &element.common().keyframes {
        tracks.extend(
            [
                track(Property::FilterBlur, keys.filter_blur.as_ref(), Length::Px),
                track(
                    Property::BackdropBlur,
                    keys.backdrop_blur.as_ref(),
                    Length::Px,
                ),
                track(Property::ShadowBlur, keys.shadow_blur.as_ref(), identity),
                track(Property::ShadowX, keys.shadow_x.as_ref(), identity),
                track(Property::ShadowY, keys.shadow_y.as_ref(), identity),
            ]
            .into_iter()
            .flatten(),
        );
    }
    let effects = look_of(element).and_then(|look| look.effects.as_ref());
    for (index, effect) in effects.into_iter().flatten() {
        let keys = effect
            .keyframes
            .as_ref()
            .and_then(|keys| keys.intensity.as_ref());
        tracks.extend(track(Property::Intensity(*index), keys, Length::Px));
    }
    if let ElementGiven::Text(text) = element
        && let Some(counter) = &mut text.style.counter
        && let Some(keys) = counter
            .keyframes
            .as_ref()
            .and_then(|keys| keys.value.as_ref())
    {
        // The text is fitted for these.
        let values = keys.iter().map(|(_, key)| key.value);
        counter.from_value = values.clone().reduce(f64::min);
        counter.to_value = values.reduce(f64::max);
        tracks.extend(track(Property::CounterValue, Some(keys), Length::Px));
    }
    Added {
        filter_blur: element
            .visual()
            .and_then(|visual| visual.filter_blur)
            .unwrap_or(0.0),
        tracks,
    }
}

fn look_of(element: &ElementGiven) -> Option<&PictureLookGiven> {
    match element {
        ElementGiven::Scene(scene) => Some(&scene.look),
        _ => element.look(),
    }
}

fn track<T: Copy>(
    property: Property,
    keys: Option<&Items<Keyframe<T>>>,
    length: fn(T) -> Length,
) -> Option<Track> {
    let keys = keys?.iter().map(|(_, key)| Keyframe {
        at: key.at.clone(),
        value: length(key.value),
    });
    Some(Track {
        property,
        keys: keys.collect(),
    })
}

fn store(element: &mut ElementGiven, added: Added) -> Option<()> {
    element.visual()?;
    let keyframes = &mut element.common_mut().keyframes;
    if keyframes.is_none() && !added.tracks.is_empty() {
        // Everything that asks whether an element is animated looks there.
        *keyframes = defaults::<Keyframes>();
    }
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
