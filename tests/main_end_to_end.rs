//! The test program that starts the real binary.

mod end_to_end;

use test_support::support;
