//! [`object!`], and the macros that it expands to.

/// Describes objects of the contract.
///
/// ```text
/// object! {
///     /// What it is.
///     Whole / Given = "name", tagged {
///         /// A sentence for documents.
///         field ["name in JSON, if it is another"]: Type, presence = kind, unsupported;
///     } derived {
///         /// A member without a field. It starts as its default, and validation or the timeline sets it.
///         member: Type;
///     } late {
///         /// A field without a member, which numbers replace once the sources are probed.
///         field = kind;
///     } including {
///         /// What a group of fields is about.
///         group: Type [changes];
///     }
/// }
/// ```
///
/// A `tagged` object is told from others by its name in the field `type`. `presence` is `required`, `optional` or `or "JSON"`, the value that absence means. With
/// `unsupported`, values other than the default are refused.
macro_rules! object {
    ($(
        $(#[doc = $about:literal])+
        $whole:ident / $given:ident = $name:literal $(, $tagged:ident)? {
            $(
                $(#[doc = $doc:expr])+
                $field:ident $([$json:literal])? : $type:ty, $presence:ident $($default:literal)?
                    = $kind:expr $(, $support:ident)? ;
            )*
        } $(derived {
            $( $(#[doc = $derived_doc:literal])+ $derived:ident : $derived_type:ty; )*
        })? $(late {
            $( $(#[doc = $late_doc:literal])+ $late:ident = $late_kind:expr; )*
        })? $(including {
            $(
                $(#[doc = $group_doc:literal])+
                $group:ident : $part:ty $([$($change:expr),* $(,)?])? ;
            )*
        })?
    )+) => { $(
        $(#[doc = $about])+
        #[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
        pub struct $whole {
            $( $(#[doc = $doc])+ pub $field: $crate::fields::object::member_type!($presence $type), )*
            $($( $(#[doc = $group_doc])+ pub $group: $part, )*)?
            $($( $(#[doc = $derived_doc])+ pub $derived: $derived_type, )*)?
        }

        /// The same while it is checked: what is wrong or left out is missing.
        #[derive(Debug, Clone, PartialEq)]
        pub(crate) struct $given {
            $( pub(crate) $field: Option<<$type as $crate::fields::object::Part>::Given>, )*
            $($( pub(crate) $derived: <$derived_type as $crate::fields::object::Part>::Given, )*)?
            $($( pub(crate) $group: <$part as $crate::fields::object::Part>::Given, )*)?
        }

        impl $crate::fields::object::Part for $whole {
            type Given = $given;

            fn build(given: $given) -> Option<Self> {
                use $crate::fields::object::Part;
                Some(Self {
                    $( $field: $crate::fields::object::member_value!(
                        $presence $type, given.$field
                    ), )*
                    $($( $group: <$part as Part>::build(given.$group)?, )*)?
                    $($( $derived: <$derived_type as Part>::build(given.$derived)?, )*)?
                })
            }
        }

        impl $crate::fields::object::Object for $whole {
            const TABLE: &'static $crate::fields::object::Table =
                &$crate::fields::object::Table {
                    name: $name,
                    tag: $crate::fields::object::tag!($name $($tagged)?),
                    fields: &[$( $crate::fields::object::Field {
                        name: $crate::fields::object::json_name!($field $($json)?),
                        doc: concat!($($doc),+),
                        presence: $crate::fields::object::presence!($presence $($default)?),
                        is_rendered: $crate::fields::object::support!($($support)?),
                        kind: $crate::fields::object::described::<$type, _>(&$kind),
                    }, )* $($( $crate::fields::object::Field {
                        name: stringify!($late),
                        doc: concat!($($late_doc),+),
                        presence: $crate::fields::object::Presence::Optional,
                        is_rendered: true,
                        kind: &$late_kind,
                    }, )*)?],
                    groups: &[$($( $crate::fields::object::Group {
                        table: <$part as $crate::fields::object::Object>::TABLE,
                        changes: &[$($($change),*)?],
                    }, )*)?],
                };

            fn read(
                reader: &mut $crate::fields::object::Reader<'_, '_, '_>,
            ) -> $given {
                let mut fields = Self::TABLE.fields.iter();
                $($( reader.late(stringify!($late), &$late_kind); )*)?
                $given {
                    $( $field: {
                        type Given = <$type as $crate::fields::object::Part>::Given;
                        static USUAL: std::sync::OnceLock<Option<Given>> = std::sync::OnceLock::new();
                        reader.next(&mut fields, &$kind, &USUAL)
                    }, )*
                    $($( $derived: Default::default(), )*)?
                    $($( $group: reader.group::<$part>(const { &[$($($change),*)?] }), )*)?
                }
            }
        }
    )+ };
}
pub(crate) use object;

/// The type of a member, which is optional if absence has a meaning of its own.
macro_rules! member_type {
    (optional $type:ty) => { Option<$type> };
    ($presence:ident $type:ty) => { $type };
}
pub(crate) use member_type;

/// The value of a member of an object that is built.
macro_rules! member_value {
    (optional $type:ty, $given:expr) => {
        match $given {
            Some(given) => Some(<$type as Part>::build(given)?),
            None => None,
        }
    };
    ($presence:ident $type:ty, $given:expr) => {
        <$type as Part>::build($given?)?
    };
}
pub(crate) use member_value;

macro_rules! json_name {
    ($field:ident) => {
        stringify!($field)
    };
    ($field:ident $json:literal) => {
        $json
    };
}
pub(crate) use json_name;

macro_rules! presence {
    (implied) => {
        $crate::fields::object::Presence::Optional
    };
    (required) => {
        $crate::fields::object::Presence::Required
    };
    (optional) => {
        $crate::fields::object::Presence::Optional
    };
    (or $default:literal) => {
        $crate::fields::object::Presence::Default($default)
    };
}
pub(crate) use presence;

macro_rules! tag {
    ($name:literal) => {
        None
    };
    ($name:literal tagged) => {
        Some(&$crate::fields::object::Field {
            name: "type",
            doc: concat!("Element type: always `", $name, "`."),
            presence: $crate::fields::object::Presence::Required,
            is_rendered: true,
            kind: &$crate::fields::object::Tag($name),
        })
    };
}
pub(crate) use tag;

macro_rules! support {
    () => {
        true
    };
    (unsupported) => {
        false
    };
}
pub(crate) use support;
