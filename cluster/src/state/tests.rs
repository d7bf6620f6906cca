//! What each command family does, as tables and short histories.

mod access;
mod assets;
mod deleting;
mod delivering;
mod delivery_order;
mod destinations;
mod ending;
mod failing;
mod fetching;
mod indexing;
mod leasing;
mod levels;
mod readers;
mod rendering;
mod setbacks;
mod stages;
mod submitting;
mod workspaces;
pub(in crate::state) mod world;
