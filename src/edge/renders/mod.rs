//! `/v1/renders`: submit, read, follow, list, cancel, download, purge. One operation a file.

mod admit;
mod adopt;
mod as_of;
mod cancel;
mod download;
mod events;
mod list;
mod log;
mod purge;
mod read;
mod redeliver;
mod submit;

pub(super) use admit::{Checked, admit};
pub(super) use adopt::adopt_renders;
pub(super) use as_of::as_of;
pub(super) use cancel::{__path_cancel, cancel, end};
pub(super) use download::{
    __path_download, LinkForm, converted, download, download_job, expired, output_expired,
};
pub(super) use events::{__path_events, events};
pub(super) use list::{__path_list, list};
pub use purge::purge_render;
pub(super) use purge::{__path_purge, finish_purge, purge, purge_job};
pub(super) use read::{__path_read, read, read_job};
pub(super) use redeliver::redeliver;
pub(super) use submit::{__path_submit, respond, submit, submit_again};
