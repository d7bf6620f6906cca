//! What the tests stand on.

pub mod backends;
pub mod binary;
pub mod clips;
pub mod footage;
pub mod golden;
pub mod server;
pub mod skip;
pub mod workbooks;
pub mod zip;

/// The root of the repository.
const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
