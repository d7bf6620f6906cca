//! Reads plain Rust types from JSON with the contract's rules and messages, for requests that have no table of fields.

use std::fmt;

use serde::de::value::SeqDeserializer;
use serde::de::{self, Deserializer, IntoDeserializer, Visitor};
use serde_json::Value;

use super::misfit::Misfit;
use super::numbers::whole;
use crate::ViolationCode;

/// A JSON value as a deserialiser.
#[derive(Debug)]
pub struct Typed<'a>(pub &'a Value);

impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Misfit {}

impl de::Error for Misfit {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self {
            code: ViolationCode::Type,
            message: message.to_string(),
            suggestion: None,
        }
    }
}

impl<'de> IntoDeserializer<'de, Misfit> for Typed<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

macro_rules! integers {
    ($($method:ident: $type:ty, $visit:ident;)*) => { $(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Misfit> {
            // `whole` reads through a float, which would round the largest integers.
            let exact = self.0.as_u64().and_then(|number| number.try_into().ok());
            visitor.$visit(exact.map_or_else(|| whole(self.0, <$type>::MIN, <$type>::MAX), Ok)?)
        }
    )* };
}

macro_rules! checked {
    ($($method:ident: $is_right:ident, $wanted:literal;)*) => { $(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Misfit> {
            if !self.0.$is_right() {
                return Err(Misfit::of_type($wanted, self.0));
            }
            self.deserialize_any(visitor)
        }
    )* };
}

impl<'de> Deserializer<'de> for Typed<'de> {
    type Error = Misfit;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Misfit> {
        match self.0 {
            Value::Array(items) => {
                SeqDeserializer::new(items.iter().map(Typed)).deserialize_any(visitor)
            }
            other => other.deserialize_any(visitor).map_err(de::Error::custom),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Misfit> {
        if self.0.is_null() {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Misfit> {
        self.0
            .deserialize_newtype_struct(name, visitor)
            .map_err(de::Error::custom)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Misfit> {
        self.0
            .deserialize_enum(name, variants, visitor)
            .map_err(de::Error::custom)
    }

    integers! {
        deserialize_i8: i8, visit_i8;
        deserialize_i32: i32, visit_i32;
        deserialize_u8: u8, visit_u8;
        deserialize_u16: u16, visit_u16;
        deserialize_u32: u32, visit_u32;
        deserialize_u64: u64, visit_u64;
    }

    checked! {
        deserialize_bool: is_boolean, "true or false";
        deserialize_f64: is_number, "a number";
        deserialize_string: is_string, "a string";
        deserialize_seq: is_array, "an array";
        deserialize_map: is_object, "an object";
    }

    serde::forward_to_deserialize_any! {
        i16 i64 i128 u128 f32 char str bytes byte_buf unit unit_struct tuple tuple_struct struct identifier ignored_any
    }
}
