//! What an object store promises, tried on each implementation: the embedded one, and S3 against a
//! real server that checks signatures.

mod bench;
mod clauses;
mod hot_keys;
mod links;
mod streams;
mod troubles;

/// Every clause, for every store.
macro_rules! contract {
    ($($module:ident :: $clause:ident),* $(,)?) => {
        mod embedded {
            $(#[tokio::test]
            async fn $clause() {
                super::$module::$clause(&super::bench::Bench::embedded()).await;
            })*
        }
        mod s3 {
            $(#[tokio::test]
            async fn $clause() {
                super::$module::$clause(&super::bench::Bench::s3().await).await;
            })*
        }
        mod external {
            $(#[tokio::test]
            #[ignore = "needs an S3 server: see docs/internals/testing.md"]
            async fn $clause() {
                let (bench, root, prefix) = super::bench::Bench::external();
                super::$module::$clause(&bench).await;
                root.delete_prefix(&prefix).await.unwrap();
            })*
        }
    };
}

contract! {
    clauses::what_was_put_is_there_until_it_is_deleted,
    clauses::an_object_is_not_replaced_where_it_must_be_the_first,
    clauses::listing_shows_what_begins_with_the_prefix,
    clauses::touching_makes_it_used_now,
    clauses::a_prefix_is_deleted_whole_and_alone,
    clauses::many_objects_are_deleted_together,
    clauses::a_key_may_be_as_long_as_those_of_cached_transcripts,
    clauses::a_file_is_stored,
    clauses::a_range_stops_at_the_end,
    clauses::a_copy_outlives_its_source,
    clauses::a_local_file_is_what_was_committed,
    clauses::no_key_leaves_the_root,
    clauses::many_puts_at_once_keep_to_themselves,
    clauses::it_says_that_it_works,
    streams::a_stream_is_stored_whole_and_held_in_part,
    streams::an_empty_stream_is_an_empty_object,
    streams::a_stream_that_breaks_leaves_nothing,
    streams::an_abandoned_put_leaves_nothing,
}
