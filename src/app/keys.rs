//! API keys without a server: made, listed and revoked on a data directory that no server uses.
//! So the first key can be there before anything listens.

use std::time::Duration;

use actors::ports::Coordinator as Port;
use anyhow::{Context, bail};
use cluster::State;
use cluster::backup::Backup;
use cluster::command::{Command, Outcome, Rejection};
use cluster::coordinator::{Coordinator, propose_through};
use cluster::model::{ApiKey, KeyId, KeyRestrictions, LogIndex};

use crate::edge::{DrawnKey, key_description, store_act};
use crate::internal::{Client, Credentials, Handshake};
use crate::roles::coordinator::{InternalLink, advertised, open_alone, wait_for_cluster};
use crate::roles::storage;
use crate::settings::Settings;
use crate::store::fail_fast;

const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// A data directory held for its keys. Close it.
#[derive(Debug)]
pub struct KeyStore {
    coordinator: Coordinator,
}

impl KeyStore {
    /// Whether a server has the data directory of `settings` now.
    ///
    /// # Errors
    /// When the directory cannot be looked at.
    pub fn is_served(settings: &Settings) -> anyhow::Result<bool> {
        Ok(Coordinator::is_open(&settings.data_dir)?)
    }

    /// Whether there is anything in the data directory of `settings`.
    pub fn exists(settings: &Settings) -> bool {
        Coordinator::is_kept(&settings.data_dir)
    }

    /// Opens the data directory of `settings`, making it if it is not there.
    ///
    /// # Errors
    /// When it is in use, damaged, or cannot be made.
    pub async fn open(settings: &Settings) -> anyhow::Result<Self> {
        anyhow::ensure!(
            Self::exists(settings) || settings.cluster.peers.is_empty(),
            "this data directory is empty and configured to join a cluster (cluster.peers): \
             start the servers first"
        );
        let data_dir = settings.create_data_dir()?;
        let coordinator = open_alone(settings, &data_dir).await?;
        let store = Self { coordinator };
        if let Err(error) = wait_for_cluster(&store.coordinator).await {
            store.close().await;
            return Err(error);
        }
        Ok(store)
    }

    /// Every key, oldest first.
    pub fn list(&self) -> Vec<ApiKey> {
        self.coordinator.state().keys.values().cloned().collect()
    }

    /// The key called `id`.
    pub fn find(&self, id: KeyId) -> Option<ApiKey> {
        self.coordinator.state().keys.get(&id).cloned()
    }

    /// Keeps `drawn` and gives its text.
    ///
    /// # Errors
    /// When it cannot be committed.
    pub async fn create(&self, drawn: DrawnKey) -> anyhow::Result<String> {
        propose(&self.coordinator, drawn).await
    }

    /// Like [`Self::create`], with a scope or an expiry. Opening the directory has raised its level.
    pub(crate) async fn create_restricted(
        &self,
        drawn: DrawnKey,
        restrictions: KeyRestrictions,
    ) -> anyhow::Result<String> {
        let command = Command::CreateRestrictedKey {
            key: drawn.kept,
            restrictions,
        };
        check_created(self.coordinator.propose(command).await?)?;
        Ok(drawn.text)
    }

    /// A key as the API shows it.
    pub(crate) fn describe(&self, key: &ApiKey) -> serde_json::Value {
        let state = self.coordinator.state();
        key_description(
            key,
            state.key_restrictions(key.id),
            state.key_last_used(key.id),
        )
    }

    /// Ends a key. Gives whether there was one.
    ///
    /// # Errors
    /// When it cannot be committed.
    pub async fn revoke(&self, id: KeyId) -> anyhow::Result<bool> {
        let command = Command::RevokeKey { key: id };
        match self.coordinator.propose(command).await? {
            Outcome::Accepted => Ok(true),
            Outcome::Rejected(Rejection::UnknownKey) => Ok(false),
            other => bail!("failed to revoke the API key: {other:?}"),
        }
    }

    /// Writes the recent acts, such as a revocation, to the object store. A server that starts on the directory does too.
    pub(crate) async fn store_acts(&self, settings: &Settings) -> anyhow::Result<()> {
        let cluster = &self.coordinator.identity().cluster_id;
        let write = async {
            let store = storage::connect_to_cluster(settings, cluster).await?;
            for act in self.coordinator.state().acts_after(LogIndex(0)) {
                store_act(fail_fast(&*store), cluster, &act).await?;
            }
            Ok(())
        };
        let written = tokio::time::timeout(STORE_TIMEOUT, write).await;
        written.context("the object store did not respond")?
    }

    /// All that is in it.
    pub(super) fn backup(&self) -> Backup {
        Backup {
            cluster_id: self.coordinator.identity().cluster_id.clone(),
            state: State::clone(&self.coordinator.state()),
        }
    }

    /// Lets go of the data directory.
    pub async fn close(self) {
        self.coordinator.shutdown().await;
    }
}

/// Commits a key that was drawn and gives its text.
pub(super) async fn propose(coordinator: &dyn Port, drawn: DrawnKey) -> anyhow::Result<String> {
    check_created(coordinator.propose(Command::CreateKey(drawn.kept)).await?)?;
    Ok(drawn.text)
}

fn check_created(outcome: Outcome) -> anyhow::Result<()> {
    match outcome {
        Outcome::Accepted => Ok(()),
        Outcome::Rejected(rejection) => bail!("failed to store the API key: {rejection}"),
        other => bail!("failed to store the API key: {other:?}"),
    }
}

/// Keeps `drawn` in the cluster that the server of this machine belongs to, and gives its text. It is
/// reached as another coordinator would reach it, with the credentials in `settings`: whoever can
/// read these may do anything there. `None`: there are none.
///
/// # Errors
/// When no server answers, or it cannot be committed.
pub async fn create_in_cluster(
    settings: &Settings,
    drawn: DrawnKey,
) -> anyhow::Result<Option<String>> {
    let Some(credentials) = Credentials::load(&settings.cluster).await? else {
        return Ok(None);
    };
    let address = advertised(&settings.cluster, settings.cluster.listen);
    let handshake = Handshake::default();
    let client = Client::new(credentials, handshake.clone());
    let link = InternalLink::new(&client, &handshake, &settings.cluster);
    let command = Command::CreateKey(drawn.kept);
    check_created(propose_through(&link, &address, &command).await?)?;
    Ok(Some(drawn.text))
}
