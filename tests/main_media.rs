//! The test program of the media engine and the object stores.

#[cfg(feature = "gst")]
mod media;
mod store;

#[cfg(feature = "gst")]
use test_support::support;
