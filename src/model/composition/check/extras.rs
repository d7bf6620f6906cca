//! Moves the values of `extra` fields, wherever in an element they are, into its [`Extras`].

use std::convert::identity;

use serde_json::json;

use crate::composition::contract::added::{Added, Aim, AimedField, Property, Track};
use crate::composition::contract::target::{CENTRE, MIDDLE, Target};
use crate::composition::contract::{CompositionGiven, ElementGiven, PictureLookGiven};
use crate::composition::fields::nested::Items;
use crate::composition::fields::object::{Object, Part as _, read};
use crate::composition::fields::report::Report;
use crate::composition::flex::{Extras, Position};
use crate::composition::time::MediaTime;
use crate::composition::{Curve, CurveName, KeyTime, Keyframe, Keyframes, Length, Limits};

/// An element without such fields stays as it is.
pub(super) fn collect(composition: &mut CompositionGiven) {
    // By element. A scene precedes its elements.
    let mut exposures: Vec<Option<f64>> = Vec::new();
    for (_, element) in composition.elements.iter_mut().flatten() {
        let parent = element
            .common()
            .parent
            .and_then(|parent| *exposures.get(parent)?);
        let own = element.visual().and_then(|visual| visual.exposure);
        let exposure = own.or(parent).or(composition.exposure);
        exposures.push(exposure);
        let added = added_to(element, exposure.unwrap_or(0.0));
        if added != Added::default() {
            store(element, added);
        }
    }
}

fn added_to(element: &mut ElementGiven, exposure: f64) -> Added {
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
        exposure,
        tracks,
        aims: aims_of(element).unwrap_or_default(),
        removes_background: element
            .look()
            .is_some_and(|look| look.remove_background == Some(true)),
    }
}

/// Also makes a target in a field that field's only keyframe, unless keyframes replace the field.
fn aims_of(element: &mut ElementGiven) -> Option<Vec<Aim>> {
    let visual = element.visual()?;
    let focus = look_of(element).and_then(|look| look.focus_target.clone());
    let in_fields = [visual.x_target.clone(), visual.y_target.clone(), focus];
    let keys = &mut element.common_mut().keyframes;
    if keys.is_none() && in_fields.iter().any(Option::is_some) {
        *keys = defaults::<Keyframes>();
    }
    let keys = keys.as_mut()?;
    let mut aims = Vec::new();
    for (field, in_field) in AimedField::ALL.into_iter().zip(in_fields) {
        let in_track = match field {
            AimedField::X => keys.x_targets.take(),
            AimedField::Y => keys.y_targets.take(),
            AimedField::Focus => keys.focus_targets.take(),
        };
        let is_keyframe = in_track.is_some();
        for (key, target) in in_track.or(in_field).into_iter().flatten() {
            match field {
                _ if is_keyframe => {}
                AimedField::X => keys.x = Some(constant(MIDDLE)),
                AimedField::Y => keys.y = Some(constant(MIDDLE)),
                AimedField::Focus => keys.focus = Some(constant(CENTRE)),
            }
            let target = Target::build(target)?;
            aims.push(Aim {
                field,
                key,
                is_keyframe,
                target,
            });
        }
    }
    Some(aims)
}

fn constant<T>(value: T) -> Items<Keyframe<T>> {
    let at = KeyTime {
        time: MediaTime::ZERO,
        easing: Curve::Named(CurveName::Linear),
        fraction: None,
    };
    vec![(0, Keyframe { at, value })]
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
