//! The HTTP edge: /v1 for clients, /admin for operators, over one axum router. It validates,
//! stores and proposes; what became of a render it reads from applied state. It owns nothing
//! that cannot be lost, and never touches media.

mod accepted;
mod access;
mod acts;
mod admin;
mod api_keys;
mod asset_expiry;
mod asset_pages;
mod assets;
mod batches;
mod body;
mod body_memory;
mod capabilities;
mod changes;
mod config;
mod console;
mod context;
mod cors;
mod creation;
mod cursor;
mod deleting;
mod demand;
mod describe;
mod destinations;
mod details;
mod envelope;
mod error;
mod event_body;
mod extract;
mod files;
mod forgetting;
mod held_body;
mod high_water;
mod imports;
mod mcp;
mod memory;
mod offers;
mod openapi;
mod ops;
mod own_files;
mod pages;
mod params;
mod passwords;
mod places;
mod pool;
mod ports;
mod preview;
mod probes;
mod projects;
mod range;
mod ready_assets;
mod renders;
mod request_log;
mod router;
mod serve;
mod shares;
mod signing;
mod sources;
mod status;
mod tasks;
mod timestamp;
mod unread;
mod uploads;
mod webhooks;
mod workbooks;
mod workspace;
mod write_probe;

use framelane_media as media;
use framelane_model::{composition, output, plan, template, timeline};
use framelane_render as render;
use framelane_store as store;
use framelane_telemetry as telemetry;
use framelane_webhook as webhook;

#[doc(hidden)]
pub use access::record_key_use;
pub use access::{DrawnKey, Quota, RedisAddress, RedisError, WorkspaceQuota, draw_key};
#[doc(hidden)]
pub use acts::{record_acts, store_act};
pub use admin::{key_description, remember_jobs};
#[doc(hidden)]
pub use batches::{delete_erased, erased_rows, feed_batches};
pub use changes::publish_changes;
pub use config::{Access, EdgeConfig, EdgeLimits, SigningKey};
pub use context::{Edge, Parts};
pub use destinations::DestinationAccess;
pub use forgetting::forget_jobs;
pub use ops::node_router;
pub use ports::{
    ActorBody, DifferingSetting, FormerSecretBody, MemberBody, NodeDetails, NodeHealth, NodeSight,
    ObservedProgress, Observer, Previewer, RaftBody,
};
#[doc(hidden)]
#[doc(hidden)]
pub use projects::assets_of_version;
pub use renders::purge_render;
pub use router::{admin_router, router};
pub use serve::{ServeLimits, serve};
pub use uploads::{ArrivalError, notice_arrival};
pub use webhooks::HttpWebhooks;
pub use workbooks::WorkbookConverter;
