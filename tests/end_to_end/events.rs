//! Clients that follow renders, by streams and by long polls, and a server killed under them.

use anyhow::Result;
use chaos::claim::{Scale, events};

use crate::support::server::shared_turn;

#[tokio::test]
async fn every_client_that_follows_a_render_is_notified_of_its_end_at_once() -> Result<()> {
    let turn = shared_turn().await?;
    events::check(&turn.bench, Scale::Small).await?;
    Ok(())
}
