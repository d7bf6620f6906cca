//! Telling receivers of events.

use std::time::Duration;

use anyhow::Result;
use chaos::claim::{Scale, webhooks};
use chaos::compositions::plain;
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

use super::observe::TIMEOUT;
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn every_change_reaches_the_registered_receivers_whatever_is_killed() -> Result<()> {
    let turn = shared_turn().await?;
    webhooks::check(&turn.bench, Scale::Small).await?;
    Ok(())
}

#[tokio::test]
async fn credentials_are_sent_but_not_shown_and_a_redirect_is_logged() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = node().start().await?;
    let api = server.api()?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let url = format!("http://ana:s3cret%21@{address}/{}", "x".repeat(2000));
    let body = json!({"url": url, "events": ["render.failed"]}).to_string();
    let endpoint = api.request("POST", "/v1/webhooks", &[], Some(body)).await?;
    let mut composition = plain("hook");
    composition["webhook_url"] = url.into();
    api.submit(&composition).await?;

    let (mut stream, _) = timeout(TIMEOUT, listener.accept()).await??;
    let mut lines = BufReader::new(&mut stream).lines();
    let mut head = Vec::new();
    while let Some(line) = lines.next_line().await?.filter(|line| !line.is_empty()) {
        head.push(line);
    }
    // As from `printf 'ana:s3cret!' | base64`.
    assert!(
        head.contains(&"authorization: Basic YW5hOnMzY3JldCE=".to_owned()),
        "{head:?}"
    );
    stream
        .write_all(b"HTTP/1.1 302 Found\r\nlocation: http://bo:s3cret@a.example/next?s3cret\r\ncontent-length: 0\r\n\r\n")
        .await?;
    let logged = async {
        while !server.log().contains("http://a.example/next") {
            sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(TIMEOUT, logged).await?;
    for shown in [
        endpoint.body,
        api.get("/v1/webhooks/deliveries").await?.body,
    ] {
        let shown = shown.to_string();
        assert!(
            shown.contains("ana:***@") && !shown.contains("s3cret"),
            "{shown}"
        );
    }
    assert!(!server.log().contains("s3cret"));
    Ok(())
}
