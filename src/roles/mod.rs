//! The roles that a process may run, each with all that it needs. `app` puts them together.

pub(crate) mod clock_jumps;
pub mod coordinator;
mod coordinator_list;
pub(crate) mod drift;
pub mod edge;
pub mod fonts;
mod health;
mod log;
pub(crate) mod ownership;
mod previews;
mod processes;
pub mod render;
pub(crate) mod resources;
pub(crate) mod speech;
pub mod storage;
mod store_time;
pub(crate) mod voices;

pub(crate) use coordinator_list::CoordinatorList;
pub(crate) use health::GroupHealth;
pub use log::ClusterLog;
pub(crate) use previews::{OwnPreviews, PreviewSource, RelayedPreviews, draw_for_others};
pub(crate) use processes::{
    LeaderRoute, OwnProcess, Processes, all as all_processes, run as report_to_leader,
};

use crate::composition;
use crate::composition::time::MediaTime;
use crate::settings::Settings;

/// What validation needs of the limits.
pub fn composition_limits(settings: &Settings) -> composition::Limits {
    let limits = &settings.limits;
    composition::Limits {
        elements: usize::try_from(limits.elements).unwrap_or(usize::MAX),
        duration: MediaTime::new(i128::from(limits.duration.as_secs()), 1),
        pixels: limits.pixels,
        render_pixels: limits.render_pixels,
        text_chars: usize::try_from(limits.text_chars).unwrap_or(usize::MAX),
        destinations: Some(settings.destinations.keys().cloned().collect()),
        ..composition::Limits::default()
    }
}

/// This machine's name.
pub fn machine_name() -> String {
    let name = rustix::system::uname();
    name.nodename().to_string_lossy().into_owned()
}
