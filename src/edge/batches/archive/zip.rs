//! Streams an uncompressed ZIP archive, with ZIP64 records where a size or an offset needs them.

use std::io::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use cluster::model::LogTime;
use futures::channel::mpsc;
use futures::stream::{self, BoxStream};
use futures::{SinkExt, StreamExt, TryStreamExt, future};
use rawzip::time::UtcDateTime;
use rawzip::{DataDescriptorOutput, ZipArchiveWriter};

/// A regular file with the permissions `rw-r--r--`.
const FILE_MODE: u32 = 0o100_644;

pub(super) type Chunks = BoxStream<'static, io::Result<Bytes>>;

/// A file in an archive.
pub(super) struct Entry {
    pub(super) name: String,
    pub(super) modified: LogTime,
    pub(super) content: Chunks,
}

/// The archive of `entries`. They are read only as fast as the stream is polled, and no further once it is dropped.
///
/// An error ends the stream without the central directory, so that readers reject the partial archive.
pub(super) fn archive(entries: BoxStream<'static, Entry>) -> Chunks {
    let (sender, chunks) = mpsc::channel(0);
    let failure = stream::once(write(entries, sender))
        .filter_map(|result| future::ready(result.err().map(Err)));
    stream::select(chunks.map(Ok), failure).boxed()
}

async fn write(
    mut entries: BoxStream<'static, Entry>,
    mut sender: mpsc::Sender<Bytes>,
) -> io::Result<()> {
    let buffer = Buffer::default();
    let mut writer = ZipArchiveWriter::new(buffer.clone());
    while let Some(mut entry) = entries.next().await {
        let seconds = (entry.modified.0 / 1000).cast_signed();
        let (mut file, _) = writer
            .new_file(entry.name)
            .last_modified(UtcDateTime::from_unix(seconds))
            .unix_permissions(FILE_MODE)
            .start()
            .map_err(io::Error::other)?;
        // Unlike rawzip's own CRC, this one uses SIMD.
        let mut crc = crc32fast::Hasher::new();
        while let Some(chunk) = entry.content.try_next().await? {
            crc.update(&chunk);
            file.write_all(&chunk)?;
            sender
                .send(buffer.drain())
                .await
                .map_err(io::Error::other)?;
        }
        let descriptor = DataDescriptorOutput::new(crc.finalize(), file.compressed_bytes());
        file.finish(descriptor).map_err(io::Error::other)?;
    }
    writer.finish().map_err(io::Error::other)?;
    sender.send(buffer.drain()).await.map_err(io::Error::other)
}

/// The bytes that are written but not sent. Shared, because the ZIP writer gives no access to its sink.
#[derive(Clone, Default)]
struct Buffer(Arc<Mutex<Vec<u8>>>);

impl Buffer {
    fn lock(&self) -> MutexGuard<'_, Vec<u8>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn drain(&self) -> Bytes {
        std::mem::take(&mut *self.lock()).into()
    }
}

impl Write for Buffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
