//! An S3 server on loopback with the bucket `media`, for benchmarks. Prints its endpoint and key as JSON.
#![forbid(unsafe_code)]
#![expect(clippy::print_stdout, reason = "its caller reads the line")]

use anyhow::{Context as _, Result};
use chaos::s3::S3Server;

#[tokio::main]
async fn main() -> Result<()> {
    let directory = std::env::args_os().nth(1).context("usage: s3 DIRECTORY")?;
    let server = S3Server::start(directory.as_ref(), &["media"]).await?;
    println!(
        "{}",
        serde_json::json!({"endpoint": server.endpoint, "id": server.access_key, "secret": server.secret_key})
    );
    std::future::pending().await
}
