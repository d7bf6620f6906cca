//! `framelane mcp`: the MCP server on stdio, with the files under one directory.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::process::ExitCode;
use std::time::SystemTime;

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use framelane_mcp::{ACCEPT, Backend, Call};
use serde_json::Value;
use tokio::sync::Mutex;

use super::api::{Api, ApiError, ApiFlags};
use super::local_files::{local_path, upload_file};
use super::private::Private;
use super::render;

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

pub(super) fn run(call: &McpCall) -> anyhow::Result<ExitCode> {
    let root = call.root.canonicalize().ok().filter(|root| root.is_dir());
    let root =
        root.with_context(|| format!("--root: `{}` is not a directory", call.root.display()))?;
    // An agent's URLs may come from anything that it has read.
    let private = Private {
        data_dir: call.data_dir.clone(),
        trusts_urls: false,
    };
    call.flags.run_on(private, async |api| {
        Box::pin(framelane_mcp::serve_stdio(Local {
            api: api.without_retries(),
            root,
            uploads: Mutex::default(),
        }))
        .await?;
        Ok(ExitCode::SUCCESS)
    })
}

/// The size and modification time of a file.
type Version = (u64, SystemTime);

struct Local {
    api: Api,
    root: PathBuf,
    /// The `source_url` of each uploaded file.
    uploads: Mutex<BTreeMap<PathBuf, (Version, Value)>>,
}

impl Local {
    /// The absolute path, with symlinks resolved, if it is under the root. Its last components need not exist.
    fn resolve(&self, path: &Path) -> anyhow::Result<PathBuf> {
        let joined = self.root.join(path);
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

    async fn upload(&self, url: &mut Value) -> anyhow::Result<()> {
        let Some(path) = url.as_str().and_then(local_path) else {
            return Ok(());
        };
        let (file, failed) = (self.resolve(&path)?, || {
            format!("failed to upload `{}`", path.display())
        });
        let Some(metadata) = file.metadata().ok().filter(std::fs::Metadata::is_file) else {
            // A client may have no other way to find files.
            let directory = file
                .ancestors()
                .find(|path| path.is_dir())
                .unwrap_or(&self.root);
            let entries = directory
                .read_dir()?
                .filter_map(|entry| entry.ok()?.file_name().into_string().ok());
            let names: Vec<_> = entries
                .filter(|name| !name.starts_with('.'))
                .take(50)
                .collect();
            bail!(
                "`{}` is not a file; `{}` has: {}",
                path.display(),
                directory.display(),
                names.join(", ")
            );
        };
        let version = (metadata.len(), metadata.modified()?);
        let mut uploads = self.uploads.lock().await;
        if uploads
            .get(&file)
            .is_none_or(|(known, _)| *known != version)
        {
            let mut upload = upload_file(&self.api, &file, true)
                .await
                .with_context(failed)?;
            uploads.insert(file.clone(), (version, upload["source_url"].take()));
        }
        url.clone_from(&uploads[&file].1);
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
        render::check_place(
            &file,
            &Vec::from_iter(self.uploads.lock().await.keys().cloned()),
        )?;
        render::save(&self.api, &output["url"], &file, true)
            .await
            .with_context(|| format!("failed to save `{path}`"))?;
        Ok(file.display().to_string())
    }
}
