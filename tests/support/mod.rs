//! What the tests stand on.

pub(crate) mod backends;
#[cfg(feature = "gst")]
pub(crate) mod clips;
pub(crate) mod golden;
#[cfg(feature = "gst")]
pub(crate) mod server;
pub(crate) mod zip;
