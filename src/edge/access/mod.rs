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
mod key_use;
mod keys;
mod limiter;
mod meter;
mod open;
mod plan_check;
mod quota;
mod reservations;
mod reserve;
mod scope;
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
pub(super) use key_use::UsedKeys;
pub use key_use::record_key_use;
pub(super) use keys::Creator;
pub(super) use limiter::Limiter;
pub(super) use meter::{charge, meter};
pub(super) use plan_check::check_plans;
pub(super) use quota::{
    DAYS as QUOTA_DAYS, artifacts_before, first_day, spoken_characters, within_minutes,
};
pub use quota::{Quota, WorkspaceQuota};
pub(super) use reservations::Reservations;
pub(super) use reserve::{ComingRender, reserve, strict_rejection, would_admit};
pub(super) use scope::{ScopeName, required_scope, scoped};
pub use shared_buckets::{RedisAddress, RedisError};
pub(super) use standing::{Standing, ensure_active};
pub use token::{DrawnKey, draw_key};
pub(super) use usage::{__path_usage, DEFAULT_DAYS, MAX_DAYS, minutes, usage};
