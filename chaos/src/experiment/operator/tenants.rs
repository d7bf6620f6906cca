//! The commands that create and remove the workspaces' data, and the model of what must exist afterwards.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom as _, IteratorRandom as _};
use serde_json::json;

use super::deployment::{Deployment, TIMEOUT, call, succeed, until};
use crate::claim::Bench;
use crate::client::Client;
use crate::digest;

type Workspace = &'static str;

/// It is never suspended or erased, and its files are never purged, so that every check has files to download.
const STEADY: Workspace = "films";
const OTHERS: [Workspace; 2] = ["news", "ads"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Status {
    Active,
    Suspended,
    Erased,
}

#[derive(Debug, Clone)]
enum Kind {
    Key { secret: String },
    Webhook,
    Upload { sha256: String },
    Output { sha256: String },
}

#[derive(Debug, Clone)]
struct Item {
    workspace: Workspace,
    id: String,
    kind: Kind,
    is_in_newest_backup: bool,
    /// Revoked, deleted or erased: it must never work again.
    is_removed: bool,
}

impl Item {
    fn path(&self) -> String {
        let collection = match self.kind {
            Kind::Key { .. } => "/admin/v1/keys",
            Kind::Webhook => "/v1/webhooks",
            Kind::Upload { .. } => "/v1/uploads",
            Kind::Output { .. } => "/v1/renders",
        };
        format!("{collection}/{}", self.id)
    }

    fn secret(&self) -> Option<&str> {
        match &self.kind {
            Kind::Key { secret } => Some(secret),
            _ => None,
        }
    }
}

pub(super) struct Tenants {
    statuses: BTreeMap<Workspace, Status>,
    erased_since_snapshot: BTreeSet<Workspace>,
    items: Vec<Item>,
    image: Vec<u8>,
    renders: usize,
}

impl Tenants {
    pub(super) fn new(bench: &Bench) -> Result<Self> {
        let workspaces = OTHERS.into_iter().chain([STEADY]);
        Ok(Self {
            statuses: workspaces.map(|name| (name, Status::Active)).collect(),
            erased_since_snapshot: BTreeSet::new(),
            items: Vec::new(),
            image: std::fs::read(bench.repository_file("tests/media/framelane.png")?)?,
            renders: 0,
        })
    }

    pub(super) fn renders(&self) -> usize {
        self.renders
    }

    pub(super) fn note_backup(&mut self) {
        for item in &mut self.items {
            item.is_in_newest_backup = true;
        }
    }

    /// A restore of the newest backup loses what was created after it, and undoes no removal or change of status.
    pub(super) fn note_restore(&mut self) {
        self.items
            .retain(|item| item.is_in_newest_backup || item.is_removed);
    }

    pub(super) async fn set_up(&mut self, deployment: &mut Deployment) -> Result<()> {
        // For `revoke_backed_up_key`.
        self.create_key(deployment, STEADY).await?;
        // Without a record, the workspace would not exist in the first backup once that key is revoked.
        self.store(deployment).await?;
        for workspace in OTHERS {
            self.create_webhook(deployment, workspace).await?;
            self.store_in(deployment, workspace).await?;
        }
        Ok(())
    }

    /// Stores an upload and an output that stay.
    pub(super) async fn store(&mut self, deployment: &mut Deployment) -> Result<()> {
        self.store_in(deployment, STEADY).await
    }

    pub(super) async fn revoke_backed_up_key(&mut self, deployment: &mut Deployment) -> Result<()> {
        let is_wanted =
            |item: &Item| item.secret().is_some() && item.is_in_newest_backup && !item.is_removed;
        let key = self.items.iter().position(is_wanted);
        self.remove(deployment, key.context("the backup has no valid key")?)
            .await
    }

    /// Suspends every active workspace that may be.
    pub(super) async fn suspend(&mut self, deployment: &mut Deployment) -> Result<()> {
        for workspace in OTHERS {
            if self.statuses[workspace] == Status::Active {
                self.change(deployment, workspace, Status::Suspended)
                    .await?;
            }
        }
        Ok(())
    }

    /// Fails unless a sole server that was just rolled back rejects every revoked key, and every key of a workspace that
    /// is not active.
    pub(super) async fn verify_closed(&self, deployment: &Deployment) -> Result<()> {
        for item in &self.items {
            if let Some(secret) = item.secret()
                && (item.is_removed || self.statuses[item.workspace] != Status::Active)
            {
                let client = deployment.admin().with_key(secret);
                let status = call(&client, "GET", "/v1/workspace", None).await?.status;
                let id = &item.id;
                ensure!(
                    matches!(status, 401 | 403),
                    "the key {id} gets {status} after a rollback"
                );
            }
        }
        Ok(())
    }

    pub(super) fn note_snapshot(&mut self) {
        self.erased_since_snapshot.clear();
    }

    /// Resumes the workspaces that were erased and reopened since the snapshot. A sole server suspends them at a rollback.
    pub(super) async fn resume_reopened(&mut self, deployment: &mut Deployment) -> Result<()> {
        for workspace in self.erased_since_snapshot.clone() {
            if self.statuses[workspace] == Status::Active {
                self.change(deployment, workspace, Status::Active).await?;
            }
        }
        Ok(())
    }

    /// Runs a drawn command that the status of a drawn workspace allows.
    pub(super) async fn command(
        &mut self,
        deployment: &mut Deployment,
        random: &mut StdRng,
    ) -> Result<()> {
        let workspace = *OTHERS.choose(random).context("there is no workspace")?;
        match (self.statuses[workspace], random.random_range(0..10)) {
            (Status::Active, 0) => self.store_in(deployment, workspace).await,
            (Status::Active, 1) => self.create_key(deployment, workspace).await.map(drop),
            (Status::Active, 2) => self.create_webhook(deployment, workspace).await,
            (Status::Active, 3..7) => {
                let removable = (0..self.items.len()).filter(|index| {
                    let item = &self.items[*index];
                    item.workspace == workspace && !item.is_removed
                });
                match removable.choose(random) {
                    Some(index) => self.remove(deployment, index).await,
                    None => self.store_in(deployment, workspace).await,
                }
            }
            (Status::Active, _) => self.change(deployment, workspace, Status::Suspended).await,
            (Status::Suspended, 0..5) => self.change(deployment, workspace, Status::Erased).await,
            (Status::Suspended, _) => self.change(deployment, workspace, Status::Active).await,
            (Status::Erased, _) => {
                self.change(deployment, workspace, Status::Active).await?;
                self.store_in(deployment, workspace).await
            }
        }
    }

    fn add(&mut self, deployment: &mut Deployment, workspace: Workspace, id: String, kind: Kind) {
        deployment.steps.push(format!("create {id} in {workspace}"));
        self.items.push(Item {
            workspace,
            id,
            kind,
            is_in_newest_backup: false,
            is_removed: false,
        });
    }

    async fn create_key(
        &mut self,
        deployment: &mut Deployment,
        workspace: Workspace,
    ) -> Result<String> {
        let body = json!({"workspace": workspace});
        let key = succeed(&deployment.admin(), "POST", "/admin/v1/keys", Some(&body)).await?;
        let secret = key.body["key"].as_str().context("the key has no secret")?;
        let kind = Kind::Key {
            secret: secret.to_owned(),
        };
        self.add(deployment, workspace, key.id()?, kind);
        Ok(secret.to_owned())
    }

    /// A client with a valid key, which is created if there is none.
    async fn client(
        &mut self,
        deployment: &mut Deployment,
        workspace: Workspace,
    ) -> Result<Client> {
        let valid = self
            .items
            .iter()
            .filter(|item| item.workspace == workspace && !item.is_removed);
        let secret = match valid.filter_map(Item::secret).next_back() {
            Some(secret) => secret.to_owned(),
            None => self.create_key(deployment, workspace).await?,
        };
        Ok(deployment.admin().with_key(&secret))
    }

    async fn create_webhook(
        &mut self,
        deployment: &mut Deployment,
        workspace: Workspace,
    ) -> Result<()> {
        let client = self.client(deployment, workspace).await?;
        // There are no batches, so it gets no event.
        let body = json!({"url": deployment.own_url(), "events": ["batch.failed"]});
        let webhook = succeed(&client, "POST", "/v1/webhooks", Some(&body)).await?;
        self.add(deployment, workspace, webhook.id()?, Kind::Webhook);
        Ok(())
    }

    /// Uploads an image, and renders it.
    async fn store_in(&mut self, deployment: &mut Deployment, workspace: Workspace) -> Result<()> {
        deployment.ensure_render_node().await?;
        let client = self.client(deployment, workspace).await?;
        self.renders += 1;
        // Decoders ignore what follows a PNG, and it gives each upload a digest of its own.
        let image = [&self.image[..], &self.renders.to_be_bytes()].concat();
        let sha256 = digest::of(&image);
        let body = json!({"content_type": "image/png"});
        let upload = succeed(&client, "POST", "/v1/uploads", Some(&body)).await?;
        let url = upload.body["upload_url"]
            .as_str()
            .context("the upload has no URL")?;
        let response = client.api().put(url, "image/png", image).await?;
        ensure!(response.status == 200, "PUT {url}: {}", response.body);
        client
            .ready(&format!("/v1/uploads/{}", upload.id()?), TIMEOUT)
            .await?;
        self.add(deployment, workspace, upload.id()?, Kind::Upload { sha256 });

        let element =
            json!({"type": "image", "source_url": upload.body["source_url"], "duration": 1});
        let composition = json!({
            "width": 16 + 2 * self.renders, "height": 16, "output_format": "png", "elements": [element],
        });
        let id = succeed(&client, "POST", "/v1/renders", Some(&composition))
            .await?
            .id()?;
        let render = client.ended(&id, TIMEOUT).await?;
        let sha256 = render["output"]["sha256"].as_str();
        let sha256 = sha256
            .with_context(|| format!("{id} has no output: {render}"))?
            .to_owned();
        self.add(deployment, workspace, id, Kind::Output { sha256 });
        Ok(())
    }

    /// Revokes a key, deletes a webhook endpoint, or purges a file.
    async fn remove(&mut self, deployment: &mut Deployment, index: usize) -> Result<()> {
        let item = self.items[index].clone();
        deployment.steps.push(format!("remove {}", item.id));
        let client = match item.kind {
            Kind::Key { .. } => deployment.admin(),
            _ => self.client(deployment, item.workspace).await?,
        };
        let response = match item.kind {
            Kind::Key { .. } | Kind::Webhook => {
                self.items[index].is_removed = true;
                call(&client, "DELETE", &item.path(), None).await?
            }
            // A restore may bring back the record of a purged file, so nothing is expected of it.
            Kind::Upload { .. } | Kind::Output { .. } => {
                self.items.remove(index);
                call(&client, "POST", &format!("{}/purge", item.path()), None).await?
            }
        };
        // 404: an attempt with an unknown outcome has removed it.
        ensure!(
            matches!(response.status, 200 | 204 | 404),
            "failed to remove {}: {}",
            item.id,
            response.body
        );
        Ok(())
    }

    async fn change(
        &mut self,
        deployment: &mut Deployment,
        workspace: Workspace,
        status: Status,
    ) -> Result<()> {
        deployment
            .steps
            .push(format!("make {workspace} {status:?}"));
        let admin = deployment.admin();
        let path = format!("/admin/v1/workspaces/{workspace}");
        if status == Status::Erased {
            succeed(&admin, "POST", &format!("{path}/erase"), None).await?;
            self.erased_since_snapshot.insert(workspace);
            for item in self
                .items
                .iter_mut()
                .filter(|item| item.workspace == workspace)
            {
                item.is_removed = true;
            }
        } else {
            settled_status(&admin, workspace).await?;
            let body = json!({"status": status.name()});
            succeed(&admin, "PATCH", &path, Some(&body)).await?;
        }
        self.statuses.insert(workspace, status);
        Ok(())
    }

    /// Compares the cluster and the bucket with the model, and fails with every difference.
    pub(super) async fn verify(&mut self, deployment: &mut Deployment) -> Result<()> {
        deployment.steps.push("verify".to_owned());
        let mut differences = Vec::new();
        for (workspace, status) in self.statuses.clone() {
            let mut items = self.items.clone();
            items.retain(|item| item.workspace == workspace);
            for item in &items {
                differences.extend(verify_key(deployment, item, status).await.err());
            }
            let actual = settled_status(&deployment.admin(), workspace).await?;
            if actual != status.name() {
                differences.push(anyhow::anyhow!(
                    "{workspace} is {actual}, not {}",
                    status.name()
                ));
                continue;
            }
            match status {
                Status::Erased => continue,
                // Only an active workspace can be read.
                Status::Suspended => self.change(deployment, workspace, Status::Active).await?,
                Status::Active => {}
            }
            let client = self.client(deployment, workspace).await?;
            for item in items.iter().filter(|item| item.secret().is_none()) {
                differences.extend(verify_record(deployment, &client, item).await.err());
            }
            if status == Status::Suspended {
                self.change(deployment, workspace, status).await?;
            }
        }
        let differences: Vec<_> = differences
            .iter()
            .map(|error| format!("{error:#}"))
            .collect();
        ensure!(differences.is_empty(), "{}", differences.join("; "));
        Ok(())
    }
}

impl Status {
    fn name(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Suspended => "suspended",
            Self::Erased => "erased",
        }
    }
}

/// A workspace's status, once no erasure is in progress.
async fn settled_status(admin: &Client, workspace: Workspace) -> Result<String> {
    let path = format!("/admin/v1/workspaces/{workspace}");
    let read = async || {
        let response = succeed(admin, "GET", &path, None).await?;
        anyhow::Ok(
            response.body["status"]
                .as_str()
                .unwrap_or_default()
                .to_owned(),
        )
    };
    until("an erasure has finished", async || {
        Ok(read().await? != "erasing")
    })
    .await?;
    read().await
}

async fn verify_key(deployment: &Deployment, item: &Item, status: Status) -> Result<()> {
    let Some(secret) = item.secret() else {
        return Ok(());
    };
    let (description, expected) = match status {
        _ if item.is_removed => ("revoked", 401),
        Status::Suspended => ("suspended", 403),
        _ => ("valid", 200),
    };
    let client = deployment.admin().with_key(secret);
    let actual = call(&client, "GET", "/v1/workspace", None).await?.status;
    ensure!(
        actual == expected,
        "the {description} key {} gets {actual}",
        item.id
    );
    Ok(())
}

async fn verify_record(deployment: &Deployment, client: &Client, item: &Item) -> Result<()> {
    let id = &item.id;
    let record = call(client, "GET", &item.path(), None).await?;
    if item.is_removed {
        ensure!(
            record.status == 404,
            "the removed {id} gets {}",
            record.status
        );
        return Ok(());
    }
    ensure!(record.status == 200, "{id} is lost: {}", record.body);
    let (content, sha256) = match &item.kind {
        Kind::Key { .. } | Kind::Webhook => return Ok(()),
        // The API has no download of an upload.
        Kind::Upload { sha256 } => {
            ensure!(
                record.body["status"] == "ready",
                "{id} is not ready: {}",
                record.body
            );
            let file = deployment.object(&format!("sources/{sha256}.{id}"));
            (std::fs::read(file).map_err(anyhow::Error::from), sha256)
        }
        Kind::Output { sha256 } => {
            let url = record.body["output"]["url"].as_str();
            let url = url.with_context(|| format!("the output of {id} has expired"))?;
            (client.api().bytes(url).await, sha256)
        }
    };
    let content = content.with_context(|| format!("the file of {id} is lost"))?;
    ensure!(
        digest::of(&content) == *sha256,
        "the file of {id} has another digest"
    );
    Ok(())
}
