//! The HTTP API against API.md: the real router over the real state machine, with a store in
//! memory and no media. Every answer is also held to the `OpenAPI` document the router serves.

mod access;
mod admin;
mod batch_archives;
mod batches;
mod connections;
mod contract;
mod deleting;
mod destinations;
mod errors;
mod events;
mod hosted;
mod hosted_keys;
mod hosted_webhooks;
mod idempotency;
mod library;
mod limits;
mod links;
mod listing;
mod log;
mod memory_store;
mod openapi;
mod outage;
mod projects;
mod proofs;
mod renders;
mod reservations;
mod retention;
mod shared_rate;
mod slips;
mod speech_admission;
mod uploads;
mod webhooks;
mod work;
mod world;
