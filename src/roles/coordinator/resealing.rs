//! Secrets of webhooks that were sealed with a former secret of the cluster: the leader seals them with the
//! present one, so that the former one can be given up.

use std::sync::Arc;
use std::time::Duration;

use actors::ports::Coordinator;
use cluster::State;
use cluster::command::{Command, Resealed};
use cluster::model::Sealed;
use tokio_util::sync::CancellationToken;

use super::rounds::{Rounds, leads};
use crate::telemetry::metrics::operations::loop_item_failed;
use crate::webhook::{Sealer, stored_secrets};

/// Between two rounds.
const ROUND: Duration = Duration::from_secs(10);

/// Secrets in one command.
const MOST: usize = 100;

/// Does its rounds until `stop`.
pub(crate) async fn run(
    coordinator: Arc<dyn Coordinator>,
    sealer: Sealer,
    stop: CancellationToken,
) {
    let unreadable = stored_secrets(&coordinator.state())
        .filter(|secret| sealer.open(secret).is_err())
        .count();
    if unreadable > 0 {
        tracing::error!(
            unreadable,
            "webhook secrets cannot be decrypted, so their webhooks cannot be signed: add the earlier cluster.secret \
             to cluster.previous_secrets, or restore sealing.key"
        );
    }
    if sealer.former().next().is_none() {
        return;
    }
    let mut rounds = Rounds::new(ROUND, stop);
    let mut before: Vec<Sealed> = Vec::new();
    while rounds.next().await {
        if !leads(&*coordinator) {
            continue;
        }
        // A command that set a secret may be repeated for some seconds, and is known by how it was sealed.
        let mut secrets = stale(&coordinator.state(), &sealer);
        let found = secrets.iter().map(|one| one.from.clone()).collect();
        let before = std::mem::replace(&mut before, found);
        secrets.retain(|one| before.contains(&one.from));
        if secrets.is_empty() {
            continue;
        }
        if let Err(error) = coordinator.propose(Command::Reseal(secrets)).await {
            loop_item_failed("resealing");
            tracing::debug!(%error, "webhook secrets are not re-encrypted yet");
        }
    }
}

/// Those to be sealed anew in the next round.
fn stale(state: &State, sealer: &Sealer) -> Vec<Resealed> {
    let resealed = |sealed: &Sealed| {
        sealer.former_of(sealed)?;
        let secret = sealer.open(sealed).ok()?;
        Some(Resealed {
            from: sealed.clone(),
            to: sealer.seal(&secret),
        })
    };
    let stale = stored_secrets(state).filter_map(resealed);
    stale.take(MOST).collect()
}

#[cfg(test)]
mod tests {
    use cluster::command::Stamped;
    use cluster::model::{Level, LogIndex, LogTime, RanTime};

    use super::*;

    #[test]
    fn what_a_former_secret_sealed_is_sealed_with_the_present_one() {
        let former = Sealer::new(b"one");
        let sealer = Sealer::new(b"two").opening("one".to_owned(), b"one");
        let mut state = State::default();
        let mut index = 0;
        let mut apply = |state: &mut State, command| {
            index += 1;
            let stamped = Stamped {
                at: LogTime(0),
                ran: Some(RanTime(0)),
                command,
            };
            state.apply(LogIndex(index), stamped)
        };
        apply(&mut state, Command::RaiseLevel(Level::NEWEST));
        let unknown = Sealer::new(b"three").seal(b"lost");
        for (name, secret) in [
            ("a", former.seal(b"whisper")),
            ("b", sealer.seal(b"new")),
            ("c", unknown.clone()),
        ] {
            let workspace = name.to_owned();
            apply(&mut state, Command::KeepSecret { workspace, secret });
        }
        let secrets = stale(&state, &sealer);
        assert_eq!(secrets.len(), 1);
        apply(&mut state, Command::Reseal(secrets));
        assert_eq!(stale(&state, &sealer), []);
        let present = Sealer::new(b"two");
        let secret = &state.secrets["a"].current;
        assert_eq!(present.open(secret).unwrap(), b"whisper");
        assert_eq!(state.secrets["c"].current, unknown);
    }
}
