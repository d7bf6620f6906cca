//! Telling receivers of events.

use anyhow::Result;
use chaos::claim::{Scale, webhooks};

use crate::support::server::shared_turn;

#[tokio::test]
async fn every_change_reaches_the_registered_receivers_whatever_is_killed() -> Result<()> {
    let turn = shared_turn().await?;
    webhooks::check(&turn.bench, Scale::Small).await?;
    Ok(())
}
