//! What an import reads from an HLS playlist (RFC 8216) before yt-dlp downloads it.

use std::path::Path;

use tokio::io::AsyncReadExt as _;

use super::error::FetchError;

const MAX_BYTES: u64 = 32 << 20;

pub(super) fn is_playlist(head: &[u8]) -> bool {
    head.starts_with(b"#EXTM3U")
}

/// A master playlist, or a complete media playlist.
pub(super) struct Playlist {
    /// Whether an audio rendition has a playlist of its own.
    pub(super) has_separate_audio: bool,
}

impl Playlist {
    pub(super) async fn read(file: &Path) -> Result<Self, FetchError> {
        let mut bytes = Vec::new();
        let read = async {
            let file = tokio::fs::File::open(file).await?;
            file.take(MAX_BYTES + 1).read_to_end(&mut bytes).await
        };
        let size = read.await.map_err(|error| FetchError::from_io(&error))?;
        if size as u64 > MAX_BYTES {
            return Err(FetchError::TooLarge(MAX_BYTES));
        }
        Self::parse(&String::from_utf8_lossy(&bytes))
    }

    fn parse(text: &str) -> Result<Self, FetchError> {
        let has = |tag: &str| text.lines().any(|line| line.starts_with(tag));
        // Older versions of yt-dlp import the current segments of a live stream as if they were all.
        if has("#EXTINF") && !has("#EXT-X-ENDLIST") && !has("#EXT-X-PLAYLIST-TYPE:VOD") {
            return Err(FetchError::Unsupported(
                "the HLS playlist is a live stream, without EXT-X-ENDLIST; import it once it has ended".to_owned(),
            ));
        }
        let has_separate_audio = text.lines().any(|line| {
            line.starts_with("#EXT-X-MEDIA:")
                && line.contains("TYPE=AUDIO")
                && line.contains("URI=")
        });
        Ok(Self { has_separate_audio })
    }
}
