//! Films with many captions.

use anyhow::Result;
use chaos::claim::{Scale, captions};

use crate::support::server::shared_turn;

#[tokio::test]
async fn many_captions_take_no_more_memory_than_one() -> Result<()> {
    let turn = shared_turn().await?;
    captions::check(&turn.bench, Scale::Small).await?;
    Ok(())
}
