//! Element properties. Their names, types and ranges differ between GStreamer versions, and the setters of
//! the bindings panic on any mismatch.

use std::fmt::Display;

use gstreamer::prelude::*;
use gstreamer::{self as gst, glib};

use crate::MediaError;

/// Reads a property; `None` if it is missing, unset or of another type.
pub(super) fn get<T: for<'a> glib::value::FromValue<'a>>(
    element: &gst::Element,
    name: &str,
) -> Option<T> {
    element.find_property(name)?;
    element.property_value(name).get().ok()
}

/// Sets a property, converting `value` to its type. Enum values and flags are given by nickname.
pub(super) fn set(
    element: &gst::Element,
    name: &str,
    value: impl Display,
) -> Result<(), MediaError> {
    set_any(element, &[name], &[&value.to_string()])
}

/// Sets the first of `names` that the element has to the first of `values` that it accepts.
pub(super) fn set_any(
    element: &gst::Element,
    names: &[&str],
    values: &[&str],
) -> Result<(), MediaError> {
    let error = |problem: String| {
        let name = element
            .factory()
            .map_or_else(|| element.name(), |factory| factory.name());
        MediaError::Engine(format!(
            "element `{name}` of {} {problem}; use GStreamer 1.22 to 1.26, or another codec",
            gst::version_string()
        ))
    };
    let spec = names
        .iter()
        .filter_map(|name| element.find_property(name))
        .find(is_writable)
        .ok_or_else(|| {
            error(format!(
                "has no writable property `{}`",
                names.join("` or `")
            ))
        })?;
    let value = values
        .iter()
        .find_map(|text| parse(&spec, text))
        .ok_or_else(|| {
            error(format!(
                "does not accept `{}` for `{}`",
                values.join("` or `"),
                spec.name()
            ))
        })?;
    element.set_property_from_value(spec.name(), &value);
    Ok(())
}

fn is_writable(spec: &glib::ParamSpec) -> bool {
    spec.flags().contains(glib::ParamFlags::WRITABLE)
        && !spec.flags().contains(glib::ParamFlags::CONSTRUCT_ONLY)
}

fn parse(spec: &glib::ParamSpec, text: &str) -> Option<glib::Value> {
    macro_rules! numbers {
        ($($kind:ident: $number:ty),*) => {$(
            if let Some(range) = spec.downcast_ref::<glib::$kind>() {
                let number: $number = text.parse().ok()?;
                return (range.minimum()..=range.maximum()).contains(&number).then(|| number.to_value());
            }
        )*};
    }
    numbers!(ParamSpecInt: i32, ParamSpecUInt: u32, ParamSpecInt64: i64, ParamSpecUInt64: u64);
    let kind = spec.value_type();
    if kind == glib::Type::STRING {
        Some(text.to_value())
    } else if kind == glib::Type::BOOL {
        Some(text.parse::<bool>().ok()?.to_value())
    } else if kind == gst::Caps::static_type() {
        Some(text.parse::<gst::Caps>().ok()?.to_value())
    } else if let Some(flags) = glib::FlagsClass::with_type(kind) {
        flags.to_value_by_nick(text)
    } else {
        glib::EnumClass::with_type(kind)?.to_value_by_nick(text)
    }
}

#[cfg(test)]
mod tests {
    use super::super::init;
    use super::*;

    fn x264() -> gst::Element {
        init::ready().unwrap();
        init::element("x264enc").unwrap()
    }

    #[test]
    fn a_mismatch_is_an_error_that_names_the_element_and_the_property() {
        for (name, value) in [
            ("usage-profile", "realtime"),
            ("pass", "false"),
            ("quantizer", "999"),
            ("quantizer", "-1"),
            ("cabac", "auto"),
        ] {
            let error = set(&x264(), name, value).unwrap_err().to_string();
            assert!(
                error.contains("`x264enc`") && error.contains(name),
                "{error}"
            );
        }
    }

    #[test]
    fn the_first_supported_alternative_is_set() {
        let encoder = x264();
        set_any(&encoder, &["b-frames", "bframes"], &["999", "2", "1"]).unwrap();
        assert_eq!(encoder.property::<u32>("bframes"), 2);
    }
}
