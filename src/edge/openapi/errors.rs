//! The error responses that several operations list. [`super::responses`] gives them their body and headers.

use std::collections::BTreeMap;

use utoipa::IntoResponses;
use utoipa::openapi::{RefOr, Response};

macro_rules! errors {
    ($($name:ident: $($status:literal $codes:literal),+;)+) => {$(
        pub(crate) enum $name {}

        impl IntoResponses for $name {
            fn responses() -> BTreeMap<String, RefOr<Response>> {
                BTreeMap::from([$(($status.to_string(), Response::new($codes).into())),+])
            }
        }
    )+};
}

errors! {
    JsonBody: 408 "`request_timeout`", 413 "`body_too_large`", 415 "`unsupported_media_type`";
    BadQuery: 400 "`invalid_parameter`";
    BadPage: 400 "`invalid_parameter`, `invalid_cursor`";
    BadJson: 400 "`invalid_json`, `invalid_parameter`";
    BadCreation: 400 "`invalid_json`, `invalid_parameter`, `invalid_idempotency_key`";
    OverQuota: 402 "`quota_exceeded`";
    BadSignature: 403 "`forbidden`: the URL has expired or its signature is invalid; `workspace_suspended`";
    NotFound: 404 "`not_found`";
    KeyReused: 409 "`idempotency_conflict`";
    Finished: 409 "`invalid_state`: completed or failed";
    Expired: 410 "`artifact_expired`";
    VersionLost: 410 "`artifact_expired`: the project's stored version is lost";
    Invalid: 422 "`validation_failed`";
    Violations: 422 "`validation_failed`, with every violation";
    QueueFull: 429 "`queue_full`";
    NotReady: 503 "`not_ready`";
    ReadFailed: 503 "`no_leader`, `not_ready`";
    StoreFailed: 503 "`storage_full`, `not_ready`";
    CommitFailed: 503 "`no_leader`, `commit_unknown`";
    CommitOrStoreFailed: 503 "`no_leader`, `commit_unknown`, `storage_full`, `not_ready`";
    WriteFailed: 503 "`no_leader`, `commit_unknown`, `draining`";
    WriteOrReadFailed: 503 "`no_leader`, `commit_unknown`, `draining`, `not_ready`";
    WriteOrStoreFailed: 503 "`no_leader`, `commit_unknown`, `draining`, `storage_full`, `not_ready`";
}
