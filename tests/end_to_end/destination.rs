//! Files that go on to a client's own bucket.

use anyhow::Result;
use chaos::claim::{Scale, destination};
use chaos::s3::{Operation, S3Server, Trouble};
use serde_json::json;

use super::command_line::framelane;
use crate::support::server::shared_turn;

#[tokio::test]
async fn a_finished_file_goes_on_to_the_bucket_that_its_request_names() -> Result<()> {
    let turn = shared_turn().await?;
    destination::check(&turn.bench, Scale::Small).await?;
    Ok(())
}

#[tokio::test]
async fn the_cli_waits_for_the_deliveries_of_its_temporary_server() -> Result<()> {
    let turn = shared_turn().await?;
    let directory = turn.bench.file("s3");
    let server = S3Server::start(&directory, &["theirs"]).await?;
    // The second attempt comes long after the download.
    server.trouble("PUT", Trouble::Code(403, "AccessDenied"), 1);
    server.deny(Operation::Put, "denied.png");
    for (key, is_delivered) in [("late.png", true), ("denied.png", false)] {
        let file = turn.bench.file("c.json");
        let composition = json!({"width": 64, "height": 64, "destination": {"s3": {"bucket": "theirs", "key": key}},
            "elements": [{"type": "text", "text": "a", "duration": 1}]});
        tokio::fs::write(&file, composition.to_string()).await?;
        let mut command = framelane();
        for (name, value) in [
            ("ENDPOINT", server.endpoint.as_str()),
            ("REGION", "us-east-1"),
            ("ACCESS_KEY_ID_ENV", "THEIR_KEY"),
            ("SECRET_ACCESS_KEY_ENV", "THEIR_SECRET"),
        ] {
            command.env(format!("FRAMELANE__DESTINATIONS__THEIRS__{name}"), value);
        }
        let output = turn.bench.file(key);
        let done = command
            .env("THEIR_KEY", &server.access_key)
            .env("THEIR_SECRET", &server.secret_key)
            .arg("render")
            .arg(&file)
            .arg("-o")
            .arg(&output)
            .output()
            .await?;
        let errors = String::from_utf8_lossy(&done.stderr);
        assert_eq!(done.status.success(), is_delivered, "{errors}");
        assert_eq!(errors.contains("failed to deliver 1 "), !is_delivered);
        let delivered = std::fs::read(directory.join("theirs").join(key)).ok();
        assert_eq!(delivered == Some(std::fs::read(&output)?), is_delivered);
    }
    Ok(())
}
