//! framelane: a self-hosted video render cluster. This library is the map; the binary is
//! [`cli::run`].
//!
//! # Layout
//! Each module may use those above it, never those below. This crate has [`settings`], [`roles`],
//! [`app`] and [`cli`]; the others are re-exported from the workspace crates in `src`.
//! - [`file_kind`]: what a file is, by its first bytes.
//! - [`output`]: the kinds of files that renders become.
//! - [`composition`]: what clients send: parsing, validation, identity.
//! - [`scene`]: what one frame shows, as data.
//! - [`timeline`], [`plan`]: which pictures and sounds each frame needs, and the cuts. Pure.
//! - [`media`], [`render`], [`store`]: GStreamer, the compositors and the object store, each
//!   behind a trait. `render` depends on `media`; `store` depends on neither.
//! - [`worker`]: the tasks: the child process that does them, and the node's side of it.
//! - [`webhook`]: how webhooks are signed and sent.
//! - [`internal`]: how the processes of a cluster call one another, and prove who they are.
//! - [`edge`]: the HTTP API. [`telemetry`]: logs and metrics. [`settings`]: what is set.
//! - [`roles`]: what a process needs for each of its roles. [`app`]: the only place that wires them
//!   together. [`cli`]: the commands.

pub mod app;
pub mod cli;
pub mod roles;
pub mod settings;

pub use framelane_composition::{self as composition, output};
pub use framelane_edge as edge;
pub use framelane_internal as internal;
pub use framelane_media as media;
pub use framelane_render as render;
pub use framelane_store as store;
pub use framelane_telemetry as telemetry;
pub use framelane_timeline::{self as timeline, plan, scene};
pub use framelane_types::file_kind;
pub use framelane_webhook as webhook;
pub use framelane_worker as worker;
