//! What this project promises, and the means to try it from outside.
//!
//! Nothing here links the product: it starts the `framelane` binary, talks to its HTTP API,
//! kills it, and judges the files it leaves with tools of other people's making (`ffmpeg`,
//! `ffprobe`). The end-to-end tests run the claims small, the `acceptance` program runs them
//! at full size, and the `chaos` program does things to clusters at work.
//!
//! | what is promised | what proves it |
//! | --- | --- |
//! | the minimal composition gives exactly the file the contract describes | [`claim::minimal`] |
//! | every output frame shows the right source frame | [`claim::frame_exactness`] |
//! | every kind of file shows and plays what was put into it | [`claim::corpus`] |
//! | sound stays with the picture, and has no seams | [`claim::av_sync`] |
//! | same composition, same bytes | [`claim::determinism`] |
//! | one idempotency key, one render | [`claim::idempotency`] |
//! | a cancelled render stops at once and leaves nothing | [`claim::cancel`] |
//! | killed workers and killed servers lose nothing | [`claim::crash`] |
//! | broken media cost their renders and never the server | [`claim::mutants`] |
//! | what a client names is fetched and judged by what it is | [`claim::imports`] |
//! | a large file goes through without being held, and goes on where it broke off | [`claim::uploads`] |
//! | every change reaches the registered receivers, whatever is killed | [`claim::webhooks`] |
//! | a finished file goes on to the bucket that its request names | [`claim::destination`] |
//! | every client that follows a render is notified of its end at once | [`claim::events`] |
//! | it costs little more than the encoder alone | [`claim::speed`] |
//! | a cluster loses nothing, makes nothing twice and shows nothing stale, whatever is done to it | [`experiment`], judged by [`check`] |
#![forbid(unsafe_code)]

pub mod api;
pub mod check;
pub mod claim;
pub mod client;
pub mod clips;
pub mod cluster;
pub mod compositions;
pub mod connections;
pub mod corpus;
pub mod demonstration;
mod digest;
pub mod event_stream;
pub mod experiment;
pub mod fake_clock;
pub mod fixture;
pub mod history;
pub mod hosts;
pub mod latencies;
pub mod lossy_disk;
pub mod measure;
pub mod mutate;
mod namespace;
pub mod network;
pub mod node;
pub mod origin;
pub mod peaks;
pub mod plugins;
pub mod process;
pub mod provider;
pub mod proxy;
pub mod receiver;
pub mod redis;
pub mod s3;
pub mod small_disk;
pub mod timestamp;
