//! An origin that can deliver a whole file renders like an upload, however it treats ranges and validators.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::sync::{Arc, Mutex};

use anyhow::{Context as _, Result};
use chaos::client::Client;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use super::{media, render, upload};
use crate::support::server::{node, shared_turn};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Quirk {
    Conforming,
    /// Only the first request of a render succeeds.
    SingleUse,
    /// Stored with `Content-Encoding: gzip`; ranges count encoded bytes.
    Gzip,
    OneAtATime,
    IgnoresRange,
    RejectsRange(u16),
    HangsUpOnRange,
    /// Sends the requested part with status 200.
    UnmarkedRange,
    /// Sends the start of the file, with the requested `Content-Range`.
    IgnoresOffset,
    /// Sends everything from the offset on.
    IgnoresEnd,
    /// Rounds the offset down to a block of this size, and says so in `Content-Range`.
    AlignsRange(usize),
    /// Sends at most 50 kB of a range.
    ShortensRange,
    NoContentRange,
    Always206,
    /// The status of its empty response to a matching `If-None-Match`.
    Unchanged(u16),
    WeakTag,
    NewTagEachTime,
    NoLength,
    Redirects,
    /// The first response of a render breaks off after 100 kB.
    BreaksOnce,
}

use Quirk::*;

const KINDS: [&[Quirk]; 27] = [
    &[Conforming],
    &[SingleUse],
    &[Gzip],
    &[OneAtATime],
    &[IgnoresRange],
    &[RejectsRange(403)],
    &[RejectsRange(416)],
    &[RejectsRange(500)],
    &[HangsUpOnRange],
    &[UnmarkedRange, Unchanged(412)],
    &[IgnoresOffset],
    &[IgnoresEnd],
    &[Always206],
    &[Unchanged(200)],
    &[Unchanged(500)],
    &[WeakTag],
    &[NewTagEachTime],
    &[NoLength],
    &[Redirects],
    &[BreaksOnce],
    &[BreaksOnce, UnmarkedRange],
    &[BreaksOnce, RejectsRange(403)],
    &[BreaksOnce, IgnoresRange],
    &[BreaksOnce, AlignsRange(4096)],
    &[BreaksOnce, AlignsRange(usize::MAX)],
    &[BreaksOnce, ShortensRange],
    &[BreaksOnce, NoContentRange],
];

struct Origin {
    quirks: &'static [Quirk],
    file: Arc<Vec<u8>>,
    /// The paths that the current render has requested.
    requested: Mutex<BTreeSet<String>>,
    /// The bytes of all partial responses.
    range_bytes: Mutex<usize>,
}

impl Origin {
    fn has(&self, quirk: Quirk) -> bool {
        self.quirks.contains(&quirk)
    }

    async fn serve(self: Arc<Self>, listener: TcpListener) {
        let mut connections = JoinSet::new();
        while let Ok((stream, _)) = listener.accept().await {
            connections.spawn(Arc::clone(&self).respond(stream));
            if self.has(OneAtATime) {
                connections.join_next().await;
            }
        }
    }

    async fn respond(self: Arc<Self>, mut stream: TcpStream) -> Result<()> {
        let mut request = String::new();
        let mut reader = BufReader::new(&mut stream);
        while reader.read_line(&mut request).await? > 2 {}
        let (status, headers, body) = self.response(&request).context("hung up")?;
        let head = format!("HTTP/1.1 {status} -\r\nConnection: close\r\n{headers}\r\n");
        stream.write_all(head.as_bytes()).await?;
        Ok(stream.write_all(body).await?)
    }

    fn response(&self, request: &str) -> Option<(u16, String, &[u8])> {
        let header = |name| request.lines().find_map(|line| line.strip_prefix(name));
        let empty = |status, headers: &str| {
            Some((status, format!("{headers}Content-Length: 0\r\n"), &[][..]))
        };
        let path = request.split(' ').nth(1)?;
        let is_first = self.requested.lock().ok()?.insert(path.to_owned());
        let mut range = header("range: bytes=").and_then(|range| range.split_once('-'));
        let mut etag = "\"1\"".to_owned();
        let (mut block, mut longest) = (1, self.file.len());
        for quirk in self.quirks {
            match *quirk {
                AlignsRange(size) => block = size,
                ShortensRange if range.is_some() => longest = 50_000,
                SingleUse if !is_first => return empty(410, ""),
                Redirects if !path.starts_with("/to") => {
                    return empty(302, &format!("Location: /to{path}\r\n"));
                }
                RejectsRange(status) if range.is_some() => return empty(status, ""),
                HangsUpOnRange if range.is_some() => return None,
                Unchanged(status) if header("if-none-match: ").is_some() => {
                    return empty(status, "");
                }
                IgnoresRange => range = None,
                Always206 => range = range.or(Some(("0", ""))),
                WeakTag => etag = format!("W/{etag}"),
                NewTagEachTime => etag = format!("\"{}\"", rand::random::<u64>()),
                _ => {}
            }
        }
        if header("if-none-match: ") == Some(&etag) {
            return empty(304, "");
        }
        let size = self.file.len();
        let start: usize = range.map_or(Some(0), |(start, _)| start.parse().ok())?;
        let start = start - start % block;
        let last = range.and_then(|(_, last)| last.parse::<usize>().ok());
        let end = last
            .filter(|_| !self.has(IgnoresEnd))
            .map_or(size, |last| size.min(last + 1))
            .min(start + longest);
        let is_partial = range.is_some() && !self.has(UnmarkedRange);
        let headers = [
            (true, format!("ETag: {etag}\r\n")),
            (
                !self.has(NoLength),
                format!("Content-Length: {}\r\n", end - start),
            ),
            (
                is_partial && !self.has(NoContentRange),
                format!("Content-Range: bytes {start}-{}/{size}\r\n", end - 1),
            ),
            (self.has(Gzip), "Content-Encoding: gzip\r\n".to_owned()),
        ];
        let headers = headers
            .into_iter()
            .filter_map(|(is_sent, line)| is_sent.then_some(line));
        let mut body = &self.file[if self.has(IgnoresOffset) {
            0..end - start
        } else {
            start..end
        }];
        if self.has(BreaksOnce) && is_first {
            body = &body[..body.len().min(100_000)];
        }
        if is_partial {
            *self.range_bytes.lock().ok()? += body.len();
        }
        Some((if is_partial { 206 } else { 200 }, headers.collect(), body))
    }
}

fn composition(url: &Value, is_trimmed: bool) -> Value {
    let mut video = json!({"type": "video", "source_url": url, "in_point": 3});
    if is_trimmed {
        video["duration"] = 0.5.into();
    }
    json!({"width": 160, "height": 90, "frame_rate": 10, "elements": [video]})
}

#[tokio::test]
async fn every_kind_of_origin_gives_the_output_of_an_upload() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node().with("CACHE__MAX_BYTES", &"1 GiB").start().await?;
    let client = Client::open(server.api()?);
    // A `free` box makes the clip large enough for range reads.
    let mut file = media(
        &turn.bench.file("clip.mp4"),
        1,
        "-b:v 800k -movflags faststart",
    )
    .await?;
    let padded = file.len() + (8 << 20);
    file.extend(b"\0\x80\0\0free");
    file.resize(padded, 0);
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::none());
    encoder.write_all(&file)?;
    let encoded = Arc::new(encoder.finish()?);
    let file = Arc::new(file);
    let uploaded = upload(&client, &file).await?;
    for is_trimmed in [true, false] {
        let (expected, _) = render(&client, &composition(&uploaded, is_trimmed)).await?;
        let check = async |quirks: &'static [Quirk]| -> Result<()> {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let url = json!(format!(
                "http://{}/{is_trimmed}.mp4",
                listener.local_addr()?
            ));
            let origin = Arc::new(Origin {
                quirks,
                file: Arc::clone(if quirks.contains(&Gzip) {
                    &encoded
                } else {
                    &file
                }),
                requested: Mutex::default(),
                range_bytes: Mutex::default(),
            });
            let mut serving = JoinSet::new();
            serving.spawn(Arc::clone(&origin).serve(listener));
            for round in ["first", "second"] {
                origin.requested.lock().unwrap().clear();
                let case = format!("{quirks:?}, trimmed: {is_trimmed}, {round} render");
                let (output, _) = render(&client, &composition(&url, is_trimmed))
                    .await
                    .context(case.clone())?;
                assert_eq!(output, expected, "{case}");
            }
            if is_trimmed && quirks == [NoLength] {
                let bytes = *origin.range_bytes.lock().unwrap();
                assert!((10_000..file.len() / 2).contains(&bytes), "{bytes}");
            }
            Ok(())
        };
        futures::future::try_join_all(KINDS.into_iter().map(&check)).await?;
    }
    Ok(())
}
