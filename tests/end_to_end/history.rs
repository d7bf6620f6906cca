//! A server with 90 days of finished renders.

use anyhow::Result;
use chaos::claim::{Scale, history};

use crate::support::server::turn;

#[tokio::test]
async fn a_history_is_served_on_every_route_and_transferred_once() -> Result<()> {
    let turn = turn().await?;
    history::check(&turn.bench, Scale::Small, history_generator::run).await?;
    Ok(())
}
