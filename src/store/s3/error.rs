//! What an S3 server or the way to it went wrong with, as [`StoreError`].

use std::io;

use framelane_types::ObjectKey;
use object_store::Error;

use crate::StoreError;

/// Error codes for no room left: S3's own status, and the codes of compatible servers.
const FULL: [&str; 4] = [
    "507 Insufficient Storage",
    "<Code>QuotaExceeded</Code>",
    "<Code>XMinioStorageFull</Code>",
    "<Code>XMinioAdminBucketQuotaExceeded</Code>",
];

/// An error about `key`.
pub(super) fn of(error: &Error, key: &ObjectKey) -> StoreError {
    let text = error.to_string();
    if FULL.iter().any(|sign| text.contains(sign)) {
        return StoreError::Full;
    }
    let (kind, problem) = match error {
        Error::NotFound { .. } if text.contains("<Code>NoSuchBucket</Code>") => {
            (io::ErrorKind::NotFound, "the bucket does not exist")
        }
        Error::NotFound { .. } => return StoreError::NotFound(key.clone()),
        // Older Garage servers report an absent key in a bulk delete.
        _ if text.ends_with("(code: NoSuchKey)") => return StoreError::NotFound(key.clone()),
        Error::PermissionDenied { .. } | Error::Unauthenticated { .. } => (
            io::ErrorKind::PermissionDenied,
            "the object store rejected the credentials",
        ),
        _ => (io::ErrorKind::Other, "object store request failed"),
    };
    StoreError::Io(io::Error::new(kind, format!("{problem}: {text}")))
}

/// Settings that no client can be made of.
pub(super) fn of_settings(error: &Error) -> StoreError {
    unusable(format!("invalid bucket settings: {error}"))
}

pub(super) fn unusable(problem: impl Into<String>) -> StoreError {
    StoreError::Io(io::Error::new(io::ErrorKind::InvalidInput, problem.into()))
}

#[cfg(test)]
mod tests {
    use futures::StreamExt as _;
    use object_store::ObjectStore as _;

    use super::*;

    #[tokio::test]
    async fn only_an_absent_key_of_a_bulk_delete_is_not_found() {
        let body = "<DeleteResult><Error><Key>a</Key><Code>NoSuchKey</Code><Message>Key not found</Message></Error>\
                    <Error><Key>b</Key><Code>AccessDenied</Code><Message>Denied</Message></Error></DeleteResult>";
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = object_store::aws::AmazonS3Builder::new()
            .with_endpoint(format!("http://{}", listener.local_addr().unwrap()))
            .with_allow_http(true)
            .with_bucket_name("bucket")
            .with_access_key_id("id")
            .with_secret_access_key("secret")
            .build()
            .unwrap();
        tokio::spawn(
            axum::serve(
                listener,
                axum::Router::new().fallback(move || async move { body }),
            )
            .into_future(),
        );
        let results =
            client.delete_stream(futures::stream::iter([Ok("a".into()), Ok("b".into())]).boxed());
        let errors: Vec<_> = results
            .map(|result| of(&result.unwrap_err(), &ObjectKey("a".to_owned())))
            .collect()
            .await;
        assert!(
            matches!(errors[..], [StoreError::NotFound(_), StoreError::Io(_)]),
            "{errors:?}"
        );
    }
}
