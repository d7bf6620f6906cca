//! The code that the test programs share. Each imports [`support`] at its root, and names it `crate::support`.

#[path = "mod.rs"]
pub mod support;
