//! Why a source could not be fetched, and what that means to the client and the scheduler.

use std::time::Duration;

use framelane_types::SizeLimit;

use super::guard::Forbidden;

/// Why a URL's bytes are not in the store.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// The URL is not one that is ever fetched, or leads where the network guard forbids.
    #[error(transparent)]
    Forbidden(#[from] Forbidden),
    /// The server answered that there is no such file.
    #[error("the server returned HTTP {0}")]
    NotFound(u16),
    /// The server refuses or fails for good.
    #[error("the server returned HTTP {0}")]
    Refused(u16),
    /// The server failed in a way that may pass.
    #[error("the server returned HTTP {status}")]
    Unavailable {
        /// The response's status.
        status: u16,
        /// Its `Retry-After`.
        retry_after: Option<Duration>,
    },
    /// No request was sent, because the origin is paused.
    #[error("the server returned HTTP {status}")]
    Paused {
        /// The status that paused it.
        status: u16,
        /// The rest of the pause.
        remaining: Duration,
    },
    /// A file that an HLS playlist names failed in a way that may pass.
    #[error("the HLS playlist lacks {subject}: {cause}")]
    PlaylistPart {
        /// Which file, such as `its key`.
        subject: String,
        /// The error of its download.
        cause: Box<Self>,
    },
    /// No connection, or it broke off.
    #[error("{0}")]
    Connection(String),
    /// The server stopped sending.
    #[error("read timeout: no data received for {0:?}")]
    Idle(Duration),
    /// The server sends, but less than a source must bring.
    #[error("download too slow: {rate} bytes/s over {window:?}; the minimum is {least}")]
    TooSlow {
        /// Bytes a second.
        rate: u64,
        /// Over which they were counted.
        window: Duration,
        /// Bytes a second that must come.
        least: u64,
    },
    /// The whole took too long.
    #[error("the download timed out after {0:?} (media.fetch_timeout)")]
    TooLong(Duration),
    /// The body ended before its declared length.
    #[error("the download was interrupted after {got} of {declared} bytes")]
    Truncated {
        /// Bytes received.
        got: u64,
        /// Bytes announced.
        declared: u64,
    },
    /// Redirects go on and on.
    #[error("more than {0} redirects")]
    Redirects(usize),
    /// The answer makes no sense in HTTP.
    #[error("malformed HTTP response: {0}")]
    Malformed(&'static str),
    /// More bytes than a source may have.
    #[error("the source is larger than {0} bytes (limits.source_bytes)")]
    TooLarge(u64),
    /// A share link that opens only for some people.
    #[error("the {0} link requires sign-in: share the file with everyone who has the link")]
    NotShared(&'static str),
    /// A shared file that its service refuses because of too many downloads.
    #[error("the daily {0} download quota for this file is exceeded")]
    Withheld(&'static str),
    /// A share link that gives a page in place of its file.
    #[error(
        "the {0} link returned a web page instead of a file: the file was deleted, or is not \
         shared with everyone who has the link"
    )]
    PageInstead(&'static str),
    /// A web page, whose video this installation cannot get at.
    #[error("{0}")]
    Unsupported(String),
    /// A file that no composition can use.
    #[error("unrecognised media format; {}", framelane_types::file_kind::SUPPORTED)]
    NotMedia,
    /// No room is left on this machine or in the store.
    #[error("storage is full")]
    StorageFull,
    /// The object store does not work.
    #[error("the object store is unavailable: {0}")]
    StoreOutage(String),
    /// Writing it down failed.
    #[error("storage failed: {0}")]
    Storage(String),
    /// More bytes than this kind of file may have.
    #[error(transparent)]
    TooLargeForKind(SizeLimit),
    /// A recognised file that is not media, with what to use instead.
    #[error("{0}")]
    WrongKind(&'static str),
}

impl FetchError {
    /// The render failure code of API.md §4, or the import's.
    pub fn code(&self) -> &'static str {
        match self {
            Self::Forbidden(_) | Self::NotShared(_) => "source_forbidden",
            Self::NotFound(_) | Self::PageInstead(_) => "source_not_found",
            Self::Unsupported(_) => "import_unsupported",
            Self::NotMedia | Self::WrongKind(_) => "invalid_source",
            Self::TooLargeForKind(limit) => limit.code,
            Self::TooLarge(_) => "source_too_large",
            Self::StorageFull | Self::StoreOutage(_) | Self::Storage(_) => "storage_unavailable",
            Self::Refused(_)
            | Self::Unavailable { .. }
            | Self::Paused { .. }
            | Self::PlaylistPart { .. }
            | Self::Connection(_)
            | Self::Idle(_)
            | Self::TooSlow { .. }
            | Self::TooLong(_)
            | Self::Truncated { .. }
            | Self::Redirects(_)
            | Self::Malformed(_)
            | Self::Withheld(_) => "source_unreachable",
        }
    }

    /// Whether a later try, perhaps on another machine, can come to anything else.
    pub fn is_permanent(&self) -> bool {
        match self {
            Self::Forbidden(_)
            | Self::NotFound(_)
            | Self::Refused(_)
            | Self::Redirects(_)
            | Self::Malformed(_)
            | Self::TooLarge(_)
            | Self::NotShared(_)
            | Self::Withheld(_)
            | Self::PageInstead(_)
            | Self::Unsupported(_)
            | Self::NotMedia
            | Self::WrongKind(_)
            | Self::TooLargeForKind(_)
            // So much time is not given again.
            | Self::TooLong(_) => true,
            Self::Unavailable { .. }
            | Self::Paused { .. }
            | Self::PlaylistPart { .. }
            | Self::Connection(_)
            | Self::Idle(_)
            | Self::TooSlow { .. }
            | Self::Truncated { .. }
            | Self::StorageFull
            | Self::StoreOutage(_)
            | Self::Storage(_) => false,
        }
    }

    /// Whether trying again right here is worth the time.
    pub(super) fn is_worth_retrying(&self) -> bool {
        let breaks = matches!(
            self,
            Self::Unavailable { .. }
                | Self::Paused { .. }
                | Self::PlaylistPart { .. }
                | Self::Connection(_)
                | Self::Truncated { .. }
        );
        breaks || self.is_slowness()
    }

    /// Whether the server sent too little for too long.
    pub(super) fn is_slowness(&self) -> bool {
        matches!(self, Self::Idle(_) | Self::TooSlow { .. })
    }

    /// Sorts a failed write by whether the disk is full.
    pub(super) fn from_io(error: &std::io::Error) -> Self {
        if is_full(error) {
            Self::StorageFull
        } else {
            Self::Storage(error.to_string())
        }
    }
}

impl From<crate::StoreError> for FetchError {
    fn from(error: crate::StoreError) -> Self {
        let is_outage = error.is_outage();
        match error {
            crate::StoreError::Full => Self::StorageFull,
            crate::StoreError::Io(source) if is_outage => Self::StoreOutage(source.to_string()),
            crate::StoreError::Io(source) => Self::from_io(&source),
            other @ (crate::StoreError::NotFound(_) | crate::StoreError::Damaged(_)) => {
                Self::Storage(other.to_string())
            }
        }
    }
}

/// Whether an I/O error means that no room is left.
pub fn is_full(error: &std::io::Error) -> bool {
    matches!(
        error.kind(),
        std::io::ErrorKind::StorageFull | std::io::ErrorKind::QuotaExceeded
    )
}
