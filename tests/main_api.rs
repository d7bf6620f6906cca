//! The test program of the HTTP API, which runs in this process.

mod api;

use test_support::support;
