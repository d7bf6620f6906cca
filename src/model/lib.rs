//! The pure model of a render: no I/O, no pixels. Each module may use those above it.
//!
//! - [`steps`]: counts work, and stops it.
//! - [`output`]: output containers and codecs.
//! - [`composition`]: the client's JSON: parsing, validation, identity.
//! - [`template`]: variables, project ops and batch rows, which all become compositions.
//! - [`scene`]: the content of one frame, as data.
//! - [`timeline`]: a composition resolved against its sources, evaluated to scenes.
//! - [`speech`]: speech regions, chunks, words, transcripts and synthesis requests.
//! - [`faces`]: faces, cuts and the camera that follows them.
//! - [`capability`]: the models and voices that a composition needs.
//! - [`plan`]: a timeline cut into segments.
//! - [`preview`]: a request for single frames, and its result.

pub mod capability;
pub mod charset;
pub mod composition;
pub mod faces;
pub mod output;
pub mod plan;
pub mod preview;
pub mod scene;
pub mod speech;
pub mod steps;
pub mod template;
pub mod timeline;
