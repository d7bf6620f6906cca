//! Recognises the signed links to a workspace's own render files among a request's sources. Every other URL is downloaded
//! behind the address guard.

use cluster::command::RecordId;
use cluster::model::{JobId, LogTime, TaskId};
use percent_encoding::percent_decode_str;
use url::Url;

use crate::admin::violation;
use crate::composition::{Composition, Violation, ViolationCode};
use crate::context::Shared;
use crate::error::{ApiError, Code};
use crate::plan::OwnFile;
use crate::signing::{Claim, FileName, FilePart};
use crate::timestamp::rfc3339;

/// A URL with the shape of a link to a render's file. Its host does not matter, because the signature does not cover it.
#[derive(Debug)]
pub(crate) struct FileLink {
    pub(crate) url: String,
    /// The field that has it.
    path: String,
    pub(crate) job: JobId,
    part: FilePart,
    filename: String,
    expires: u64,
    key: String,
    signature: String,
}

impl FileLink {
    /// Those among the sources of `composition`.
    pub(crate) fn all_of(composition: &Composition) -> Vec<Self> {
        let uses = composition.source_urls();
        let links = uses.iter().map(|used| Self::parse(&used.url, &used.path));
        links.flatten().collect()
    }

    pub(crate) fn parse(url: &str, path: &str) -> Option<Self> {
        // The signature is in the query. Most sources have none, and a batch checks them for each row.
        if !url.contains('?') {
            return None;
        }
        let parsed = Url::parse(url).ok()?;
        // A proxy's path may precede it.
        let [.., "files", job, part, filename] = Vec::from_iter(parsed.path_segments()?)[..] else {
            return None;
        };
        let parameter = |name: &str| {
            let (_, value) = parsed.query_pairs().find(|(found, _)| found == name)?;
            Some(value.into_owned())
        };
        Some(Self {
            url: url.to_owned(),
            path: path.to_owned(),
            job: job.parse().ok()?,
            part: FilePart::from_name(part)?,
            filename: percent_decode_str(filename)
                .decode_utf8()
                .ok()?
                .into_owned(),
            expires: parameter("expires")?.parse().ok()?,
            key: parameter("key")?,
            signature: parameter("signature")?,
        })
    }

    fn expires_at(&self) -> LogTime {
        LogTime(self.expires.saturating_mul(1000))
    }

    /// Its file, after that was purged or has expired.
    pub(crate) fn lost_file(&self) -> OwnFile {
        OwnFile {
            render: self.job.to_string(),
            filename: self.filename.clone(),
            object: None,
        }
    }

    /// Why it cannot be submitted at this `time`. Only the workspace of a verified link may be told.
    pub(crate) fn expiry(&self, time: LogTime) -> Option<Violation> {
        (self.expires_at() <= time).then(|| {
            let message = format!(
                "the link to the file of {} expired at {}; get that render again for a new one",
                self.job,
                rfc3339(self.expires_at())
            );
            violation(&self.path, ViolationCode::Range, &message)
        })
    }
}

impl Shared {
    /// Whether this cluster has signed `link`, which may have expired since.
    pub(crate) fn has_signed(&self, link: &FileLink) -> bool {
        let name = FileName {
            job: link.job,
            part: link.part,
            filename: &link.filename,
        };
        let claim = Claim {
            expires: link.expires,
            key: &link.key,
            signature: &link.signature,
        };
        self.signer.check(name, claim, LogTime(0)).is_ok()
    }

    /// Whether `link` is a signed link to a render of `workspace`. It may have expired.
    pub(crate) fn is_own(&self, workspace: &str, link: &FileLink) -> bool {
        let state = self.state();
        let job = state.jobs.get(&link.job);
        job.is_some_and(|job| job.workspace == workspace) && self.has_signed(link)
    }

    /// The file of `link`, if that [is the workspace's own](Self::is_own).
    ///
    /// # Errors
    /// 503 if this server has not yet seen that render finish.
    pub(crate) fn own_file(
        &self,
        workspace: &str,
        link: &FileLink,
    ) -> Result<Option<OwnFile>, ApiError> {
        let state = self.state();
        let job = state.jobs.get(&link.job);
        let Some(job) = job.filter(|_| self.is_own(workspace, link)) else {
            return Ok(None);
        };
        if job.finished_at.is_none() {
            let message = format!(
                "This server has not yet seen {} finish; retry the request.",
                job.id
            );
            return Err(ApiError::new(Code::NotReady, message));
        }
        let artifact = job.artifact.as_ref().filter(|_| self.keeps_files_of(job));
        Ok(Some(OwnFile {
            object: artifact.and_then(|artifact| link.part.object_of(artifact)),
            ..link.lost_file()
        }))
    }

    /// The 409 for a purge of this `noun`, which includes a file of `render` that `reader` uses.
    pub(crate) fn file_in_use(&self, noun: &str, render: JobId, reader: RecordId) -> ApiError {
        let state = self.state();
        let name_of = |id: JobId| match state.jobs.get(&id) {
            Some(job) if job.kind.task_type().is_some() => TaskId(id.0).to_string(),
            _ => id.to_string(),
        };
        let reader = match reader {
            RecordId::Job(id) => name_of(id),
            RecordId::Asset(id) => id.to_string(),
            RecordId::Project(id) => id.to_string(),
            RecordId::Batch(id) => id.to_string(),
        };
        let message = format!(
            "Cannot purge the {noun}: {reader} uses a file of {}. Cancel it or wait for it to finish.",
            name_of(render)
        );
        ApiError::new(Code::InvalidState, message)
    }
}
