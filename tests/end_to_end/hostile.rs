//! Expensive templates and rows on three servers.

use anyhow::Result;
use chaos::claim::{Scale, hostile};

use crate::support::server::turn;

#[tokio::test]
async fn expensive_inputs_are_processed_while_another_workspace_works() -> Result<()> {
    let turn = turn().await?;
    hostile::check_cluster(&turn.bench, Scale::Small).await?;
    Ok(())
}
