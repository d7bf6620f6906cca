//! What the tests stand on.

pub(crate) mod backends;
pub(crate) mod binary;
#[cfg(feature = "gst")]
pub(crate) mod clips;
pub(crate) mod golden;
#[cfg(feature = "gst")]
pub(crate) mod server;
#[cfg(any(feature = "gpu", feature = "gst"))]
pub(crate) mod skip;
pub(crate) mod zip;
