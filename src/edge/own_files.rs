//! Recognises the signed links to a workspace's own render files among a request's sources. Every other URL is downloaded
//! behind the address guard.

use cluster::model::{JobId, LogTime};
use percent_encoding::percent_decode_str;
use url::Url;

use crate::context::Shared;
use crate::error::{ApiError, Code};
use crate::plan::OwnFile;
use crate::signing::{Claim, FileName, FilePart};

/// A URL with the shape of a link to a render's file. Its host does not matter, because the signature does not cover it.
#[derive(Debug)]
pub(crate) struct FileLink {
    pub(crate) url: String,
    job: JobId,
    part: FilePart,
    filename: String,
    expires: u64,
    key: String,
    signature: String,
}

impl FileLink {
    pub(crate) fn parse(url: &str) -> Option<Self> {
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
}

impl Shared {
    /// The file of `link`, if that was valid at the time `submitted` and belongs to `workspace`.
    ///
    /// # Errors
    /// 503 if this server has not yet seen that render finish.
    pub(crate) fn own_file(
        &self,
        workspace: &str,
        link: &FileLink,
        submitted: LogTime,
    ) -> Result<Option<OwnFile>, ApiError> {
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
        let state = self.state();
        if self.signer.check(name, claim, submitted).is_err() {
            return Ok(None);
        }
        let Some(job) = state
            .jobs
            .get(&link.job)
            .filter(|job| job.workspace == workspace)
        else {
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
            render: link.job.to_string(),
            filename: link.filename.clone(),
            object: artifact.and_then(|artifact| link.part.object_of(artifact)),
        }))
    }
}
