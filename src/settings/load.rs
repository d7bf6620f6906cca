//! Where settings come from, and what is refused of them.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;

use super::{Settings, is_workspace_name};
use crate::media::{VideoDecoder, VideoEncoder};

/// Connections that can be shared between what waits, uploads and the rest.
const LEAST_CONNECTIONS: u32 = 16;

/// Why settings could not be loaded.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// The file could not be read.
    #[error("failed to read settings file `{0}`")]
    Read(PathBuf, #[source] std::io::Error),
    /// The file or a variable does not parse.
    #[error("invalid settings: {0}")]
    Parse(String),
    /// A value is understood, but cannot be used.
    #[error("setting `{key}` {problem}")]
    Refused {
        /// Its dotted name.
        key: &'static str,
        /// What is wrong with it.
        problem: String,
    },
}

impl Settings {
    /// Loads defaults, `file` if there is one, and the variables of `environment` that
    /// begin with `FRAMELANE__`.
    ///
    /// # Errors
    /// [`SettingsError`] naming the file, key or variable.
    pub fn load(
        file: Option<&Path>,
        environment: impl IntoIterator<Item = (String, String)>,
    ) -> Result<Self, SettingsError> {
        let mut table = match file {
            Some(path) => {
                let text = std::fs::read_to_string(path)
                    .map_err(|error| SettingsError::Read(path.to_owned(), error))?;
                text.parse::<toml::Table>()
                    .map_err(|error| super::toml_errors::syntax(path, &text, &error))?
            }
            None => toml::Table::new(),
        };
        for (name, value) in environment {
            if let Some(path) = name.strip_prefix("FRAMELANE__") {
                override_one(&mut table, &name, &path.to_ascii_lowercase(), &value)?;
            }
        }
        toml::Value::Table(table)
            .try_into()
            .map_err(|error| super::toml_errors::value(&error))
    }

    /// Checks what the types cannot: combinations, and what this build does not do.
    ///
    /// # Errors
    /// [`SettingsError::Refused`] naming the key.
    pub fn validate(&self) -> Result<(), SettingsError> {
        let refuse = |key, problem: &str| {
            Err(SettingsError::Refused {
                key,
                problem: problem.to_owned(),
            })
        };
        self.validate_roles()?;
        if self.limits.burst > 0 && self.limits.requests_per_minute == 0 {
            return refuse(
                "limits.burst",
                "requires limits.requests_per_minute to be set",
            );
        }
        if self.edge.connections < LEAST_CONNECTIONS {
            return refuse(
                "edge.connections",
                "must be at least 16, so that long-polling requests cannot use every connection",
            );
        }
        if self.storage.free_for_renders > 100 || self.storage.free_for_records > 100 {
            return refuse(
                "storage.free_for_renders",
                "and storage.free_for_records are percentages of the disk and must be at most 100",
            );
        }
        let mut workspaces = self.quota.workspaces.keys();
        if let Some(name) = workspaces.find(|name| !is_workspace_name(name)) {
            let problem = format!("contains the invalid workspace name `{name}`");
            return refuse("quota.workspaces", &problem);
        }
        if !self.admin.listen.is_empty() && self.admin.address().is_none() {
            return refuse(
                "admin.listen",
                "must be an address and a port, such as 127.0.0.1:8081",
            );
        }
        if self.media.fetches == 0 {
            return refuse("media.fetches", "must be at least 1");
        }
        // It becomes a comment in a header.
        let is_plain = |byte: u8| matches!(byte, b' '..=b'~') && !b"()\\".contains(&byte);
        if self.media.contact.len() > 200 || !self.media.contact.bytes().all(is_plain) {
            return refuse(
                "media.contact",
                "must be an email address or a URL: at most 200 ASCII characters, without parentheses or backslashes",
            );
        }
        if self.worker_memory().is_none() {
            return refuse(
                "render.worker_memory",
                "must be \"auto\" or a size of at least 1 GiB, such as \"8GiB\"",
            );
        }
        if !self.redis.url.is_empty() && !is_redis(&self.redis.url) {
            return refuse(
                "redis.url",
                "must be redis://host:port, or rediss://host:port for a server with TLS",
            );
        }
        self.validate_origins()?;
        self.validate_buckets()?;
        if self.render.backend == crate::render::Backend::Cpu && self.render.adapter != "auto" {
            return refuse("render.adapter", "must be auto when render.backend is cpu");
        }
        if (1..1 << 30).contains(&self.render.gpu_memory.as_u64()) {
            return refuse("render.gpu_memory", "must be 0 or at least 1 GiB");
        }
        if VideoEncoder::from_setting(&self.render.encoder).is_none() {
            return refuse(
                "render.encoder",
                "must be auto, x264, openh264, nvenc or va",
            );
        }
        if VideoDecoder::from_setting(&self.render.decoder).is_none() {
            return refuse(
                "render.decoder",
                "must be auto, software, openh264, nvdec or va",
            );
        }
        Ok(())
    }

    fn validate_origins(&self) -> Result<(), SettingsError> {
        let is_origin = |origin: &str| {
            url::Url::parse(origin).is_ok_and(|url| url.origin().ascii_serialization() == origin)
        };
        let wrong = self.edge.cors_origins.iter().find(|origin| {
            let origin = origin.as_str();
            origin != "*" && !is_origin(origin)
        });
        match wrong {
            Some(origin) => Err(SettingsError::Refused {
                key: "edge.cors_origins",
                problem: format!(
                    "must contain origins like https://app.example.com, not `{origin}`"
                ),
            }),
            None => Ok(()),
        }
    }

    fn validate_buckets(&self) -> Result<(), SettingsError> {
        let refuse = |key, problem: String| Err(SettingsError::Refused { key, problem });
        let url = &self.storage.url;
        let is_directory = url.is_empty() || url.starts_with("file://");
        if !is_directory && self.bucket().is_none() {
            return refuse(
                "storage.url",
                "must be file:///directory or s3://bucket/prefix".to_owned(),
            );
        }
        if is_directory && !(self.storage.endpoint.is_empty() && self.storage.region.is_empty()) {
            return refuse(
                "storage.url",
                "must be s3://bucket/prefix when storage.endpoint or storage.region is set"
                    .to_owned(),
            );
        }
        let destinations = self.destinations.values();
        let destinations = destinations.map(|bucket| ("destinations", &bucket.endpoint));
        for (key, endpoint) in destinations.chain([("storage.endpoint", &self.storage.endpoint)]) {
            let is_server = ["http://", "https://"]
                .iter()
                .any(|scheme| endpoint.len() > scheme.len() && endpoint.starts_with(scheme));
            if !endpoint.is_empty() && !is_server {
                return refuse(
                    key,
                    format!(
                        "has the invalid endpoint `{endpoint}`: expected http://host or https://host"
                    ),
                );
            }
        }
        for (name, provider) in &self.speech.providers {
            let reserved =
                (name == "local").then_some("this name stands for the node's own voices");
            if let Some(problem) = reserved.or(provider.check().err()) {
                return refuse(
                    "speech.providers",
                    format!("has an invalid entry `{name}`: {problem}"),
                );
            }
        }
        for (name, bucket) in &self.destinations {
            if let Some(problem) = bucket.access().problem() {
                return refuse(
                    "destinations",
                    format!("has an invalid entry `{name}`: {problem}"),
                );
            }
            if bucket.access_key_id_env.is_empty() != bucket.secret_access_key_env.is_empty() {
                return refuse(
                    "destinations",
                    format!(
                        "has incomplete credentials for `{name}`: set both access_key_id_env \
                         and secret_access_key_env, or neither"
                    ),
                );
            }
        }
        Ok(())
    }

    /// Creates `data_dir` for its owner alone, unless it exists, and returns its canonical path.
    pub(crate) fn create_data_dir(&self) -> anyhow::Result<PathBuf> {
        let create = || {
            // Without a trailing `.`, and absolute, so that it has the right parent.
            let path = PathBuf::from_iter(std::path::absolute(&self.data_dir)?.components());
            if let Some(parent) = path.parent() {
                std::fs::create_dir_all(parent)?;
            }
            DirBuilder::new()
                .recursive(true)
                .mode(0o700)
                .create(&path)?;
            path.canonicalize()
        };
        let shown = self.data_dir.display();
        create().with_context(|| format!("failed to create data directory `{shown}`"))
    }

    /// The directory that holds the objects, unless a bucket does.
    pub fn objects_dir(&self) -> PathBuf {
        match self.storage.url.strip_prefix("file://") {
            Some(path) => path.into(),
            None => self.data_dir.join("objects"),
        }
    }

    /// The bucket that holds the objects, and what their keys begin with.
    pub fn bucket(&self) -> Option<(&str, &str)> {
        let place = self.storage.url.strip_prefix("s3://")?;
        let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
        (!bucket.is_empty()).then(|| (bucket, prefix.trim_end_matches('/')))
    }
}

/// Whether `url` names a Redis server.
fn is_redis(url: &str) -> bool {
    url::Url::parse(url)
        .is_ok_and(|url| matches!(url.scheme(), "redis" | "rediss") && url.has_host())
}

/// Sets the key that `FRAMELANE__A__B` names. The setting's type decides how the
/// text is read: lists are JSON.
fn override_one(
    table: &mut toml::Table,
    name: &str,
    path: &str,
    text: &str,
) -> Result<(), SettingsError> {
    let bad = |why: &str| SettingsError::Parse(format!("environment variable {name} {why}"));
    let defaults = toml::Table::try_from(Settings::default())
        .map_err(|error| SettingsError::Parse(error.to_string()))?;
    let mut steps: Vec<&str> = path.split("__").collect();
    let key = steps.pop().ok_or_else(|| bad("does not name a setting"))?;
    let (mut target, mut default) = (table, Some(&defaults));
    for step in steps {
        default = default
            .and_then(|table| table.get(step))
            .and_then(toml::Value::as_table);
        target = target
            .entry(step)
            .or_insert_with(|| toml::Value::Table(toml::Table::new()))
            .as_table_mut()
            .ok_or_else(|| bad("names a key under a setting that is not a table"))?;
    }
    let list = || {
        serde_json::from_str::<Vec<String>>(text)
            .map(toml::Value::from)
            .map_err(|_| bad("is not a JSON list of strings"))
    };
    let value = match default.and_then(|table| table.get(key)) {
        Some(toml::Value::Integer(_)) => {
            toml::Value::Integer(text.parse().map_err(|_| bad("is not an integer"))?)
        }
        Some(toml::Value::Array(_)) => list()?,
        None if accepts(path, toml::Value::Array(Vec::new())) => list()?,
        // A boolean, a setting that is unset by default, or one of a named entry, such as a provider.
        Some(toml::Value::Boolean(_)) | None => {
            let boolean = text.parse().ok().map(toml::Value::Boolean);
            let integer = text.parse().ok().map(toml::Value::Integer);
            let string = toml::Value::from(text);
            match boolean.or(integer) {
                Some(typed) if accepts(path, typed.clone()) || !accepts(path, string.clone()) => {
                    typed
                }
                _ => string,
            }
        }
        Some(_) => toml::Value::String(text.to_owned()),
    };
    target.insert(key.to_owned(), value);
    Ok(())
}

/// Whether the setting at `path` can have `value`. Serde reports an invalid value before its entry's missing fields.
fn accepts(path: &str, value: toml::Value) -> bool {
    let error = with_only(path, value).err();
    error.is_none_or(|error| error.message().starts_with("missing field"))
}

/// The settings of a file that has only `value`, at `path`.
fn with_only(path: &str, mut value: toml::Value) -> Result<Settings, toml::de::Error> {
    let steps: Vec<&str> = path.split("__").collect();
    for step in steps.into_iter().rev() {
        value = toml::Value::Table(toml::Table::from_iter([(step.to_owned(), value)]));
    }
    value.try_into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variable(path: &str, text: &str) -> (String, String) {
        (
            format!("FRAMELANE__{}", path.to_uppercase()),
            text.to_owned(),
        )
    }

    /// The paths of the lists under `prefix`. Serde's errors reveal the types, including those without a default.
    fn lists(prefix: &str) -> Vec<String> {
        let error = with_only(&format!("{prefix}any"), toml::Value::Float(0.5)).unwrap_err();
        let message = error.message();
        if let Some(expected) = message.strip_prefix("unknown field `any`") {
            let fields = expected.split('`').skip(1).step_by(2);
            fields
                .flat_map(|field| lists(&format!("{prefix}{field}__")))
                .collect()
        } else if message.starts_with("invalid type: floating point") {
            lists(&format!("{prefix}any__"))
        } else if message == "invalid type: map, expected a sequence" {
            vec![prefix.trim_end_matches('_').to_owned()]
        } else {
            Vec::new()
        }
    }

    #[test]
    fn every_list_is_read_from_a_variable_as_from_the_file() {
        let lists = lists("");
        for known in [
            "roles",
            "webhooks__retries",
            "destinations__any__workspaces",
            "speech__providers__any__workspaces",
        ] {
            assert!(lists.iter().any(|path| path == known), "{known}: {lists:?}");
        }
        let file = tempfile::NamedTempFile::new().unwrap();
        for path in lists {
            for text in ["[]", r#"["edge", "render"]"#, r#"["5s"]"#] {
                std::fs::write(&file, format!("{} = {text}", path.replace("__", "."))).unwrap();
                let from_file = Settings::load(Some(file.path()), []);
                let from_variable = Settings::load(None, [variable(&path, text)]);
                assert_eq!(
                    format!("{from_variable:?}"),
                    format!("{from_file:?}"),
                    "{path}"
                );
            }
            let error = Settings::load(None, [variable(&path, "a,b")]).unwrap_err();
            assert!(error.to_string().contains(&path.to_uppercase()), "{error}");
        }
    }

    #[test]
    fn the_variables_of_a_provider_are_read_by_type_and_not_by_spelling() {
        let variables = [
            ("workspaces", r#"["films"]"#),
            ("kind", "openai"),
            ("model", "[]"),
            ("voice", "007"),
            ("concurrency", "7"),
        ]
        .map(|(key, text)| variable(&format!("speech__providers__own__{key}"), text));
        let settings = Settings::load(None, variables).unwrap();
        let provider = &settings.speech.providers["own"];
        assert_eq!(provider.workspaces, ["films"]);
        assert_eq!(provider.model, "[]");
        assert_eq!(provider.voice, "007");
        assert_eq!(provider.concurrency, 7);
    }
}
