//! Who may ask, how often, and for how much: keys, open mode, rate limits, quotas. Keys live
//! in applied state, so a key made or revoked anywhere counts here with its commit; rate
//! buckets live in Redis or in this process, and may be lost.

mod backlog;
mod breaker;
mod bucket;
mod caller;
mod cost;
mod current;
mod hold;
mod holdings;
mod keys;
mod limiter;
mod meter;
mod open;
mod quota;
mod reservations;
mod reserve;
mod shared_buckets;
mod standing;
mod token;
mod usage;

pub(super) use backlog::{awaits_provider, awaits_stage, will_call_provider};
pub(super) use caller::{Client, client, operator};
pub(super) use cost::Cost;
pub(super) use current::{APPLIED_INDEX, current, latest, with_applied_index};
pub(super) use hold::{NO_CONNECTION, hold};
pub(super) use holdings::{ComingAsset, reserve_asset, reserve_body, within_bytes};
pub(super) use limiter::Limiter;
pub(super) use meter::{charge, meter};
pub(super) use quota::within_minutes;
pub use quota::{Quota, WorkspaceQuota};
pub(super) use reservations::Reservations;
pub(super) use reserve::{ComingRender, reserve, strict_rejection, would_admit};
pub use shared_buckets::{RedisAddress, RedisError};
pub(super) use standing::Standing;
pub use token::{DrawnKey, draw_key};
pub(super) use usage::{__path_usage, usage};
