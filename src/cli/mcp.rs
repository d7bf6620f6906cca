//! `framelane mcp`: the MCP server on stdio, with the files under one directory.

mod uploads;

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use framelane_composition::capability::SpeechUse;
use framelane_mcp::{ACCEPT, Backend, Call};
use framelane_template::Template;
use serde_json::Value;
use tokio::sync::{Mutex, OnceCell};

use self::uploads::{Record, Version, state_directory};
use super::api::{Api, ApiError, ApiFlags};
use super::local_files::{local_path, upload_file};
use super::private::Private;
use super::render;
use crate::plan::asset_of;
use crate::roles::render::Lifetime;

#[derive(Debug, Args)]
pub(super) struct McpCall {
    /// The only directory whose files tools may read and write. Relative paths start here.
    #[arg(long, value_name = "DIR", default_value = ".")]
    root: PathBuf,
    /// Without a server: keep projects and renders in this directory. Default: a temporary one.
    #[arg(long, value_name = "DIR", conflicts_with = "server")]
    data_dir: Option<PathBuf>,
    #[command(flatten)]
    flags: ApiFlags,
}

/// The names in a directory that are not hidden, sorted. Those of directories end with a slash.
fn entries(directory: &Path) -> std::io::Result<Vec<String>> {
    let name = |entry: std::fs::DirEntry| {
        let name = entry
            .file_name()
            .into_string()
            .ok()
            .filter(|name| !name.starts_with('.'))?;
        Some(if entry.file_type().ok()?.is_dir() {
            name + "/"
        } else {
            name
        })
    };
    let mut names = Vec::from_iter(directory.read_dir()?.flatten().filter_map(name));
    names.sort();
    Ok(names)
}

pub(super) fn run(call: &McpCall) -> anyhow::Result<ExitCode> {
    let root = with_home(&call.root)
        .canonicalize()
        .ok()
        .filter(|root| root.is_dir());
    let root =
        root.with_context(|| format!("--root: `{}` is not a directory", call.root.display()))?;
    let data_dir = call.data_dir.as_deref().map(with_home);
    // An agent's URLs may come from anything that it has read.
    let private = Private {
        data_dir: data_dir.clone(),
        trusts_urls: false,
        lifetime: Lifetime::Server,
        speech: SpeechUse::ALL,
    };
    call.flags.run_on(private, async |api| {
        let record = match (&data_dir, &call.flags.server) {
            (Some(directory), _) => Record::open(directory),
            (None, Some(_)) => state_directory().and_then(|directory| Record::open(&directory)),
            (None, None) => Ok(Record::default()),
        };
        let record = record.unwrap_or_else(|error| {
            errln!("warning: failed to open the record of uploads, so projects will not follow their files after a restart: {error}");
            Record::default()
        });
        Box::pin(framelane_mcp::serve_stdio(Local {
            api: api.without_retries(),
            root,
urls: Mutex::default(), record: Mutex::new(record), earlier: OnceCell::new(),
        }))
        .await?;
        Ok(ExitCode::SUCCESS)
    })
}

/// Expands a leading `~`: no shell has seen a client's configuration or a model's paths.
fn with_home(path: &Path) -> PathBuf {
    let expanded = path.strip_prefix("~").ok().zip(std::env::home_dir());
    expanded.map_or_else(|| path.to_owned(), |(rest, home)| home.join(rest))
}

struct Local {
    api: Api,
    root: PathBuf,
    /// The `source_url` of each file that this process has uploaded.
    urls: Mutex<BTreeMap<Version, Value>>,
    record: Mutex<Record>,
    /// The server's uploads, when a file was first about to be replaced.
    earlier: OnceCell<Vec<Value>>,
}

impl Local {
    /// The file that the upload at `url` came from, if it is under the root and has changed since.
    async fn changed_file(&self, url: &str) -> anyhow::Result<Option<PathBuf>> {
        let mut record = self.record.lock().await;
        let versions = record.versions()?;
        let uploaded = asset_of(url).and_then(|id| versions.get(&id.to_string()));
        Ok(uploaded.and_then(|uploaded| {
            let current = Version::of(&self.resolve(&uploaded.file).ok()?)?;
            (current != *uploaded).then_some(current.file)
        }))
    }

    /// Whether the server has an upload of `file`. Uploads expire unless a project uses them.
    async fn is_input(&self, file: &Path) -> anyhow::Result<bool> {
        let Some(current) = Version::of(file) else {
            return Ok(false);
        };
        let earlier = self.earlier.get_or_try_init(|| self.list_uploads()).await?;
        let mut record = self.record.lock().await;
        let versions = record.versions()?;
        // Uploads from another machine or program are not recorded, so name and size have to do.
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let similar = earlier
            .iter()
            .filter(|upload| upload["filename"] == *name && upload["size_bytes"] == current.size)
            .filter_map(|upload| upload["id"].as_str());
        let mut ids: Vec<&str> = similar.filter(|id| !versions.contains_key(*id)).collect();
        for (id, uploaded) in versions {
            if render::is_same_file(&uploaded.file, file) {
                ids.push(id);
            }
        }
        for id in ids {
            match self.api.get(&format!("/v1/uploads/{id}")).await {
                Err(error)
                    if error
                        .downcast_ref()
                        .is_some_and(|ApiError(body)| body["error"]["code"] == "not_found") => {}
                upload => return upload.map(|_| true),
            }
        }
        Ok(false)
    }

    async fn list_uploads(&self) -> anyhow::Result<Vec<Value>> {
        let mut uploads = Vec::new();
        let mut cursor = String::new();
        loop {
            let mut page = self
                .api
                .get(&format!("/v1/uploads?limit=100{cursor}"))
                .await?;
            uploads.append(
                page["data"]
                    .as_array_mut()
                    .context("the list of uploads has no data")?,
            );
            match page["next_cursor"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return Ok(uploads),
            }
        }
    }

    /// The absolute path, with symlinks resolved, if it is under the root. Its last components need not exist.
    fn resolve(&self, path: &Path) -> anyhow::Result<PathBuf> {
        let joined = self.root.join(with_home(path));
        let resolved = joined
            .ancestors()
            .find(|part| part.symlink_metadata().is_ok())
            .and_then(|existing| {
                let mut rest = joined.strip_prefix(existing).ok()?.components();
                rest.try_fold(existing.canonicalize().ok()?, |path, part| {
                    matches!(part, Component::Normal(_)).then(|| path.join(part))
                })
            });
        resolved
            .filter(|resolved| resolved.starts_with(&self.root))
            .with_context(|| {
                format!(
                    "`{}` is outside the root directory `{}`",
                    path.display(),
                    self.root.display()
                )
            })
    }
}

impl Backend for Local {
    const HAS_FILES: bool = true;

    async fn call(&self, call: Call) -> anyhow::Result<Value> {
        let request = self
            .api
            .request(call.method, &call.path)
            .header("accept", ACCEPT);
        let mut request = request
            .header("content-type", "application/json")
            .body(call.body);
        if let Some(key) = call.idempotency_key {
            request = request.header("idempotency-key", key);
        }
        self.api
            .json(request)
            .await
            .map_err(|error| match error.downcast() {
                Ok(ApiError(body)) => framelane_mcp::ApiError(body).into(),
                Err(error) => error,
            })
    }

    fn table(
        &self,
        path: &str,
        sheet: Option<&str>,
        filtered_rows: Option<&str>,
    ) -> anyhow::Result<Value> {
        let bytes = super::table_file::read(&self.resolve(Path::new(path))?, sheet, filtered_rows)?;
        let (table, _) = Template::table_value("rows", &bytes).map_err(super::values::invalid)?;
        Ok(table)
    }

    fn included(&self, file: &Path) -> anyhow::Result<Value> {
        super::includes::read(&self.resolve(file)?)
    }

    fn list(&self, path: &str) -> Option<Value> {
        const MAX_ENTRIES: usize = 500;
        let directory = self.resolve(&local_path(path)?).ok()?;
        let mut names = entries(&directory).ok()?;
        let omitted = names.len().saturating_sub(MAX_ENTRIES);
        names.truncate(MAX_ENTRIES);
        Some(
            serde_json::json!({"directory": directory.to_string_lossy(), "entries": names, "omitted": omitted}),
        )
    }

    async fn upload(&self, url: &mut Value) -> anyhow::Result<()> {
        let text = url.as_str().unwrap_or_default();
        let Some(path) = self.changed_file(text).await?.or_else(|| local_path(text)) else {
            return Ok(());
        };
        let (file, failed) = (self.resolve(&path)?, || {
            format!("failed to upload `{}`", path.display())
        });
        let Some(version) = Version::of(&file) else {
            // A client may have no other way to find files.
            let directory = file
                .ancestors()
                .find(|path| path.is_dir())
                .unwrap_or(&self.root);
            let mut names = entries(directory)?;
            names.truncate(50);
            bail!(
                "`{}` is not a file; `{}` has: {}",
                path.display(),
                directory.display(),
                names.join(", ")
            );
        };
        let mut urls = self.urls.lock().await;
        if let Some(known) = urls.get(&version) {
            url.clone_from(known);
            return Ok(());
        }
        let mut upload = upload_file(&self.api, &file, true)
            .await
            .with_context(failed)?;
        let id = upload["id"].as_str().unwrap_or_default();
        self.record
            .lock()
            .await
            .add(id, version.clone())
            .context("failed to record the upload")?;
        *url = upload["source_url"].take();
        urls.insert(version, url.clone());
        Ok(())
    }

    async fn save(&self, output: &Value, path: &str) -> anyhow::Result<String> {
        let (file, format) = (
            self.resolve(Path::new(path))?,
            output["format"].as_str().unwrap_or_default(),
        );
        ensure!(
            file.extension()
                .is_some_and(|extension| extension.eq_ignore_ascii_case(format)),
            "output_path must end in .{format}"
        );
        std::fs::create_dir_all(file.parent().unwrap_or(&self.root))?;
        let mut downloads = vec![(&output["url"], file.clone())];
        if output["captions_url"].is_string() {
            let subtitles = self.resolve(&Path::new(path).with_extension("srt"))?;
            downloads.push((&output["captions_url"], subtitles));
        }
        for (_, target) in &downloads {
            let uploaded_now = self
                .urls
                .lock()
                .await
                .keys()
                .any(|version| render::is_same_file(&version.file, target));
            let input = (uploaded_now || self.is_input(target).await?).then(|| target.clone());
            render::check_place(target, input.as_slice())?;
        }
        for (url, target) in downloads {
            render::save(&self.api, url, &target, true)
                .await
                .with_context(|| format!("failed to save `{path}`"))?;
        }
        Ok(file.display().to_string())
    }
}
