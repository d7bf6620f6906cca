//! What a receiver is sent besides the event, and what is read from its response.

use std::time::Duration;

use actors::ports::WebhookSender;
use axum::http::StatusCode;
use serde_json::json;

use super::webhooks::{Receiver, deliveries, registered, sender};
use super::world::World;

#[tokio::test]
async fn a_failure_has_its_requested_delay_and_the_target_of_its_redirect() {
    const REDIRECT: &str = "the receiver returned HTTP 302; its redirect to http://127.0.0.1:1/elsewhere is not followed";
    let (world, receiver) = (World::new(), Receiver::default());
    let endpoint = registered(&world, &receiver.start().await).await;
    let test = format!("/v1/webhooks/{}/test", endpoint["id"].as_str().unwrap());
    world.submit().await;
    for (status, error) in [
        (StatusCode::OK, None),
        (StatusCode::FOUND, Some(REDIRECT)),
        (
            StatusCode::TOO_MANY_REQUESTS,
            Some("the receiver returned HTTP 429"),
        ),
    ] {
        receiver.answer(&[status, status]);
        let answered = sender(&world).send(deliveries(&world).remove(0)).await;
        assert_eq!(answered.error.as_deref(), error);
        assert_eq!(answered.retry_after, error.map(|_| Duration::from_secs(20)));
        let tested = world.post(&test, &json!({})).await.json();
        assert_eq!(tested["error"].as_str(), error);
        assert_eq!(tested["delivered"], error.is_none());
    }
}

#[tokio::test]
async fn a_password_that_is_not_utf_8_is_sent() {
    let (world, receiver) = (World::new(), Receiver::default());
    registered(&world, &receiver.start().await.replace("//", "//me:50%de@")).await;
    world.submit().await;
    sender(&world).send(deliveries(&world).remove(0)).await;
    assert_eq!(receiver.headers("authorization"), ["Basic bWU6NTDe"]);
}
