//! `framelane keys`: API keys, through a running server or, while no coordinator has the data
//! directory, on the directory itself. So a key can be made before anything listens.

use std::process::ExitCode;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, bail, ensure};
use clap::{Args, Subcommand, ValueEnum};
use cluster::model::{KeyId, KeyRestrictions, KeyScope, LogTime};
use humantime_serde::re::humantime::parse_duration;
use reqwest::Method;
use serde_json::{Value, json};

use super::admin_api::{AdminApi, ServerChoice, printable, runtime, workspace_name};
use crate::app::keys::{KeyStore, create_in_cluster};
use crate::edge::{DrawnKey, draw_key, key_description};
use crate::settings::{Role, Settings};

/// 100 years, which keeps an expiry within the range of RFC 3339.
const MAX_LIFETIME: Duration = Duration::from_secs(36_525 * 86_400);

#[derive(Debug, Args)]
pub(super) struct KeysCall {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Create an API key and print it. The key is shown only once.
    Create {
        /// Workspace that the key can access.
        #[arg(long, default_value = "default", conflicts_with = "admin",
            value_parser = workspace_name)]
        workspace: String,
        /// Label for the key.
        #[arg(long, default_value = "")]
        name: String,
        /// Create an admin key, which can access /admin but no workspace.
        #[arg(long)]
        admin: bool,
        /// What the key may do.
        #[arg(long, value_enum, default_value_t = Scope::Full)]
        scope: Scope,
        /// Lifetime, such as `12h` or `90days`. Default: none. An admin key never outlives the one that creates it.
        #[arg(long = "expires-in", value_name = "DURATION", value_parser = expiry)]
        expires_at: Option<LogTime>,
        #[command(flatten)]
        place: Place,
    },
    /// List API keys, without their secrets.
    List {
        #[command(flatten)]
        place: Place,
    },
    /// Revoke an API key.
    Revoke {
        /// ID, as shown by `list`.
        id: KeyId,
        #[command(flatten)]
        place: Place,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Scope {
    /// Everything.
    Full,
    /// All but purging, deleting projects, and managing webhooks and keys. Not for admin keys.
    Write,
    /// Only requests that change nothing.
    Read,
}

/// Where the keys are.
#[derive(Debug, Args)]
struct Place {
    #[command(flatten)]
    server: ServerChoice,
    /// The server's data directory (`data_dir`).
    #[arg(long)]
    data_dir: Option<std::path::PathBuf>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// Whom to ask.
#[expect(clippy::large_enum_variant, reason = "there is one")]
enum Keys {
    Server(AdminApi),
    Directory(Settings),
}

pub(super) fn run(call: &KeysCall) -> anyhow::Result<ExitCode> {
    runtime()?.block_on(async {
        match &call.what {
            What::Create {
                workspace,
                name,
                admin,
                scope,
                expires_at,
                place,
            } => {
                let workspace = (!admin).then_some(workspace.as_str());
                let scope = match scope {
                    Scope::Full => KeyScope::Full,
                    Scope::Write if *admin => {
                        errln!(
                            "error: --scope write cannot be used with --admin: use full or read"
                        );
                        return Ok(ExitCode::from(2));
                    }
                    Scope::Write => KeyScope::Write,
                    Scope::Read => KeyScope::Read,
                };
                let restrictions = KeyRestrictions {
                    scope,
                    expires_at: *expires_at,
                };
                create(workspace, name, restrictions, place).await
            }
            What::List { place } => list(place).await,
            What::Revoke { id, place } => revoke(*id, place).await,
        }
    })
}

async fn create(
    workspace: Option<&str>,
    name: &str,
    restrictions: KeyRestrictions,
    place: &Place,
) -> anyhow::Result<ExitCode> {
    let drawn = || draw_key(workspace.map(str::to_owned), name.to_owned());
    let body = match workspace {
        Some(workspace) => json!({"workspace": workspace, "name": name}),
        None => json!({"admin": true, "name": name}),
    };
    let is_restricted = restrictions != KeyRestrictions::default();
    let made = match place.keys()? {
        // Never as a member: only the API checks that every coordinator can decode the command.
        Keys::Server(server) if is_restricted => {
            let wanted = key_description(&drawn().kept, restrictions, None);
            create_restricted(&server, body, &wanted).await?
        }
        Keys::Server(_) if let Some(made) = in_cluster(drawn(), place).await? => made,
        Keys::Server(server) => {
            server
                .ask(Method::POST, "/admin/v1/keys", Some(body))
                .await?
        }
        Keys::Directory(settings) => {
            let _handover = super::Handover::of(&settings);
            let drawn = drawn();
            let id = drawn.kept.id;
            let store = KeyStore::open(&settings).await?;
            let created = if is_restricted {
                store.create_restricted(drawn, restrictions).await
            } else {
                store.create(drawn).await
            };
            let kept = store.find(id).map(|key| store.describe(&key));
            store.close().await;
            let text = created?;
            let mut made = kept.context("failed to store the API key")?;
            made["key"] = json!(text);
            errln!(
                "no server is running on `{}`: wrote the key to the data directory",
                settings.data_dir.display()
            );
            made
        }
    };
    if place.json {
        outln!("{made}");
        return Ok(ExitCode::SUCCESS);
    }
    let text = |field: &str| made[field].as_str().unwrap_or_default();
    // Alone on standard output, for scripts.
    outln!("{}", text("key"));
    match workspace {
        Some(workspace) => errln!("{}: API key for workspace {workspace}", text("id")),
        None => errln!("{}: admin key", text("id")),
    }
    if is_restricted || made["expires_at"].is_string() {
        errln!("{}", restriction_columns(&made));
    }
    errln!("Save the key now: it is not shown again.");
    Ok(ExitCode::SUCCESS)
}

/// Adds the restrictions of `wanted` to the request, and returns the key only if the response confirms them. An admin
/// key expires earlier if its creator does.
async fn create_restricted(
    server: &AdminApi,
    mut body: Value,
    wanted: &Value,
) -> anyhow::Result<Value> {
    for field in ["scope", "expires_at"] {
        body[field] = wanted[field].clone();
    }
    let created = server
        .ask(Method::POST, "/admin/v1/keys", Some(body))
        .await
        .context("failed to create a key with a scope or an expiry")?;
    // Times of one format sort as text.
    let expires_in_time = wanted["expires_at"].as_str().is_none_or(|latest| {
        let expiry = created["expires_at"].as_str();
        expiry.is_some_and(|expiry| expiry <= latest)
    });
    if created["scope"] == wanted["scope"] && expires_in_time {
        return Ok(created);
    }
    let id = printable(&created["id"]);
    let cause = "the server ignored --scope or --expires-in";
    server
        .ask(Method::DELETE, &format!("/admin/v1/keys/{id}"), None)
        .await
        .with_context(|| format!("{cause}, and revoking {id} failed"))?;
    bail!("{cause}, so {id} was revoked: upgrade the server")
}

/// Makes a key without one, as a member of the server's cluster: if no server and no admin key is
/// given, and the settings are a coordinator's and have the cluster's credentials.
async fn in_cluster(drawn: DrawnKey, place: &Place) -> anyhow::Result<Option<Value>> {
    let ServerChoice {
        server: None,
        admin_key: None,
        config,
    } = &place.server
    else {
        return Ok(None);
    };
    let settings = config.load()?;
    if !settings.runs(Role::Coordinator) {
        return Ok(None);
    }
    let mut made = key_description(&drawn.kept, KeyRestrictions::default(), None);
    let Some(text) = create_in_cluster(&settings, drawn).await? else {
        return Ok(None);
    };
    made["key"] = json!(text);
    if let Some(fields) = made.as_object_mut() {
        // The leader's clock decides, and is not known here.
        fields.remove("created_at");
    }
    Ok(Some(made))
}

async fn list(place: &Place) -> anyhow::Result<ExitCode> {
    let listed = match place.keys()? {
        Keys::Server(server) => server.ask(Method::GET, "/admin/v1/keys", None).await?,
        // To look for keys is no reason to make a data directory.
        Keys::Directory(settings) if !KeyStore::exists(&settings) => json!({"data": []}),
        Keys::Directory(settings) => {
            let _handover = super::Handover::of(&settings);
            let store = KeyStore::open(&settings).await?;
            let keys: Vec<Value> = store.list().iter().map(|key| store.describe(key)).collect();
            store.close().await;
            json!({"data": keys})
        }
    };
    if place.json {
        outln!("{listed}");
        return Ok(ExitCode::SUCCESS);
    }
    for key in listed["data"].as_array().into_iter().flatten() {
        let text = |field: &str| key[field].as_str().unwrap_or_default();
        let whose = key["workspace"].as_str().unwrap_or("(admin)");
        let (id, hint, made, name) = (text("id"), text("hint"), text("created_at"), text("name"));
        let restrictions = restriction_columns(key);
        let used = printable(&key["last_used_at"]);
        outln!(
            "{id}  {hint:<10}  {made}  {whose:<16}  {name:<16}  {restrictions:<44} last_used={used}"
        );
    }
    Ok(ExitCode::SUCCESS)
}

async fn revoke(id: KeyId, place: &Place) -> anyhow::Result<ExitCode> {
    match place.keys()? {
        Keys::Server(server) => {
            let path = format!("/admin/v1/keys/{id}");
            let revoked = server.ask(Method::DELETE, &path, None).await?;
            if revoked["admin_keys_left"] == 0 {
                errln!(
                    "warning: no admin key with full access remains. To create one, stop the server and run `framelane keys create --admin` on its machine; a coordinator with the cluster's credentials can keep running."
                );
            }
        }
        Keys::Directory(settings) => {
            let _handover = super::Handover::of(&settings);
            ensure!(KeyStore::exists(&settings), "API key not found.");
            let store = KeyStore::open(&settings).await?;
            let revoked = store.revoke(id).await;
            if matches!(revoked, Ok(true))
                && let Err(error) = store.store_acts(&settings).await
            {
                errln!(
                    "warning: until the server next starts, restoring an earlier backup would undo this revocation: {error:#}"
                );
            }
            let is_last = store.list().is_empty();
            store.close().await;
            ensure!(revoked?, "API key not found.");
            if is_last {
                errln!("No API keys remain: create one with `framelane keys create`.");
            }
        }
    }
    if place.json {
        outln!("{}", json!({"id": id.to_string(), "revoked": true}));
    } else {
        errln!("{id} is revoked");
    }
    Ok(ExitCode::SUCCESS)
}

impl Place {
    /// The server that is named, else the data directory if it is a coordinator's that does not run,
    /// else this machine's server. Other processes keep no keys in their data directories.
    fn keys(&self) -> anyhow::Result<Keys> {
        if self.server.server.is_none() {
            let mut settings = self.server.config.load()?;
            if let Some(data_dir) = &self.data_dir {
                settings.data_dir.clone_from(data_dir);
            }
            if settings.runs(Role::Coordinator) && !KeyStore::is_served(&settings)? {
                super::warn_of_default_data_dir(&settings);
                return Ok(Keys::Directory(settings));
            }
        }
        self.server.api().map(Keys::Server)
    }
}

fn restriction_columns(key: &Value) -> String {
    let scope = key["scope"].as_str().unwrap_or_default();
    let expiry = key["expires_at"].as_str().unwrap_or("never");
    format!("scope={scope:<5} expires={expiry}")
}

/// The end of a lifetime that starts now.
fn expiry(text: &str) -> anyhow::Result<LogTime> {
    let lifetime = parse_duration(text)?;
    ensure!(
        (Duration::from_secs(1)..=MAX_LIFETIME).contains(&lifetime),
        "expected a duration from 1s to 100years"
    );
    let since_epoch = UNIX_EPOCH.elapsed()? + lifetime;
    Ok(LogTime(since_epoch.as_millis().try_into()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::ConfigFlags;

    #[test]
    fn only_a_coordinator_has_keys_in_its_data_directory() {
        let directory = tempfile::tempdir().unwrap();
        let config = directory.path().join("server.toml");
        for (roles, has_keys) in [
            (r#"["edge", "coordinator", "render"]"#, true),
            (r#"["coordinator"]"#, true),
            (r#"["edge"]"#, false),
            (r#"["edge", "render"]"#, false),
        ] {
            std::fs::write(&config, format!("roles = {roles}")).unwrap();
            let place = Place {
                server: ServerChoice {
                    server: None,
                    admin_key: None,
                    config: ConfigFlags {
                        config: Some(config.clone()),
                    },
                },
                data_dir: Some(directory.path().join("data")),
                json: false,
            };
            let keys = place.keys().unwrap();
            assert_eq!(matches!(keys, Keys::Directory(_)), has_keys, "{roles}");
        }
    }
}
