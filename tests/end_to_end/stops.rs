//! Terminals and service managers ask every process of a server to stop, its workers too.

use anyhow::{Result, ensure};
use chaos::compositions::plain_for;
use rustix::process::Signal;

use super::observe::TIMEOUT;
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn a_stop_of_all_processes_at_once_is_charged_to_no_render() -> Result<()> {
    let _turn = shared_turn().await?;
    let mut node = node().slots(1).segment_frames(60).start().await?;
    let id = node.api()?.submit(&plain_for("stopped", 60)).await?;
    node.api()?.progressed(&id, 0.1, TIMEOUT).await?;
    let workers = node.workers()?;
    ensure!(!workers.is_empty(), "nobody renders");
    for worker in workers {
        worker.signal(Signal::TERM)?;
        worker.signal(Signal::INT)?;
    }
    node.stop(TIMEOUT).await?;

    node.start_again().await?;
    let api = node.api()?;
    api.completed(&id, TIMEOUT).await?;
    let lost = api.job(&id).await?.lost_workers();
    ensure!(lost.is_empty(), "failures were reported: {lost:?}");
    Ok(())
}
