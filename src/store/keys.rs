//! Every object key there is. Keys are made here and nowhere else, so that what a prefix
//! holds, and who may delete it, can be read off one page.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};

use framelane_types::{
    AssetId, BatchId, Digest, Epoch, EventId, JobId, ObjectKey, ObjectRef, ProjectId, TaskKind,
};

/// Where everything of jobs is.
pub const JOBS: &str = "jobs/";

/// Where uploads are as they arrive.
pub const UPLOADS: &str = "uploads/";

/// The prefix of projects' documents.
pub const PROJECTS: &str = "projects/";

/// The prefix of batches' objects.
pub const BATCHES: &str = "batches/";

/// The prefix of one project's documents.
pub fn project_prefix(project: ProjectId) -> String {
    format!("{PROJECTS}{project}/")
}

/// A version of a project. Edits that race for one version differ in `ulid`, whose time dates an orphan.
pub fn project_version(project: ProjectId, version: u32, ulid: u128) -> ObjectKey {
    ObjectKey(format!(
        "{}{version}-{ulid:032x}.json",
        project_prefix(project)
    ))
}

/// The version number in a key of [`project_version`] or [`batch_version`].
pub fn version_of(key: &ObjectKey) -> Option<u32> {
    key.0.rsplit_once('/')?.1.split_once('-')?.0.parse().ok()
}

/// The template and rows of a batch.
pub fn batch_input(batch: BatchId) -> ObjectKey {
    ObjectKey(format!("{BATCHES}{batch}/input.json"))
}

/// The metadata and warnings of a batch.
pub fn batch_details(batch: BatchId) -> ObjectKey {
    ObjectKey(format!("{BATCHES}{batch}/details.json"))
}

/// The prefix of one batch's objects.
pub fn batch_prefix(batch: BatchId) -> String {
    format!("{BATCHES}{batch}/")
}

/// The input and the details of a batch after `version` erasures. Those that race differ in `ulid`.
pub fn batch_version(batch: BatchId, version: u32, ulid: u128) -> [ObjectKey; 2] {
    ["input", "details"].map(|name| {
        ObjectKey(format!(
            "{BATCHES}{batch}/{version}-{name}-{ulid:032x}.json"
        ))
    })
}

/// The ULID that was drawn for an object of a project or batch.
pub fn ulid_of(key: &ObjectKey) -> Option<u128> {
    match key.0.strip_prefix(BATCHES) {
        Some(name) if version_of(key).is_none() => name
            .split_once('/')?
            .0
            .parse()
            .ok()
            .map(|BatchId(ulid)| ulid),
        _ => u128::from_str_radix(key.0.strip_suffix(".json")?.rsplit_once('-')?.1, 16).ok(),
    }
}

/// Where markers are.
pub const MARKERS: &str = "markers/";

/// An object that the leaders of version 0.1.4 and earlier touch once a minute.
pub fn marker() -> ObjectKey {
    ObjectKey(format!("{MARKERS}time"))
}

/// An empty object that shows that the speech provider whose settings have this digest has responded at some time.
pub fn provider_responded(settings: Digest) -> ObjectKey {
    ObjectKey(format!("{MARKERS}provider-1-{settings}"))
}

/// An object that holds up to when the files of ended renders are cleaned; `files` says which.
pub fn cleaned(files: &str) -> ObjectKey {
    ObjectKey(format!("{MARKERS}cleaned-{files}"))
}

/// An empty object that records the removal of a workspace's unmarked speech cache entries.
pub fn speech_swept(workspace: &str) -> ObjectKey {
    ObjectKey(format!("{MARKERS}speech-swept-v1/{workspace}"))
}

/// How the keys begin that [`cluster()`] gives.
pub const CLUSTERS: &str = "markers/cluster-";

/// An object by which processes see that their store is that of the cluster with this id.
pub fn cluster(id: &str) -> ObjectKey {
    ObjectKey(format!("{CLUSTERS}{id}"))
}

/// The prefix of [`heartbeat`] keys.
pub const HEARTBEATS: &str = "markers/heartbeat-v1-";

/// An object with a recent applied log index of a cluster's leader. It is the only heartbeat of version 0.1.3.
pub fn heartbeat(cluster: &str) -> ObjectKey {
    ObjectKey(format!("{HEARTBEATS}{cluster}"))
}

/// The keys over which a periodic write rotates. A versioned bucket limits the versions of one key.
pub const ROTATED_KEYS: u64 = 16;

/// The object for a leader's heartbeat number `sequence`.
pub fn beat(cluster: &str, sequence: u64) -> ObjectKey {
    ObjectKey(format!("{HEARTBEATS}{cluster}.{}", sequence % ROTATED_KEYS))
}

/// The prefix of [`takeover`] keys.
pub const TAKEOVERS: &str = "markers/takeover-v1-";

/// An object with the ID of the restored cluster that took the store over from `cluster`. It is never deleted.
pub fn takeover(cluster: &str) -> ObjectKey {
    ObjectKey(format!("{TAKEOVERS}{cluster}"))
}

/// An object with the operator's choice whether restores repeat the acts of `cluster`: `repeat` or `ignore`.
pub fn acts_choice(cluster: &str) -> ObjectKey {
    ObjectKey(format!("{MARKERS}acts-choice-v1-{cluster}"))
}

/// An object with the spans of log time that corrections of the clock have skipped, as JSON.
pub fn clock_jumps() -> ObjectKey {
    ObjectKey(format!("{MARKERS}clock-jumps-v1"))
}

/// An object with the Unix time of the last backup, in milliseconds.
pub fn last_backup() -> ObjectKey {
    ObjectKey(format!("{MARKERS}backup-v1"))
}

/// The prefix of [`act`] keys. It is outside [`MARKERS`], which leaders list every minute.
pub const ACTS: &str = "acts-v1/";

/// An empty object that records an act of `cluster`, such as a revocation, for restores. It is never deleted.
pub fn act(cluster: &str, act: &dyn std::fmt::Display) -> ObjectKey {
    ObjectKey(format!("{ACTS}{cluster}/{act}"))
}

/// The cluster and the act in the key of an [`act`].
pub fn act_of(key: &ObjectKey) -> Option<(&str, &str)> {
    key.0.strip_prefix(ACTS)?.split_once('/')
}

/// An object that is put to see whether the store takes any. Each process has its own, because
/// R2 allows one write a second to a key. A later start removes it.
pub fn probe() -> ObjectKey {
    static KEY: LazyLock<ObjectKey> = LazyLock::new(start_probe);
    KEY.clone()
}

/// The next key for a [`probe`] that is repeated.
pub fn next_probe() -> ObjectKey {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let slot = COUNT.fetch_add(1, Ordering::Relaxed) % ROTATED_KEYS;
    ObjectKey(format!("{}.{slot}", probe()))
}

/// Where the objects are that a process puts to see whether the store works before it starts.
pub const START_PROBES: &str = "probe/";

/// A fresh key for one of them: several processes may start at the same time.
pub(super) fn start_probe() -> ObjectKey {
    let random: u64 = rand::random();
    ObjectKey(format!("{START_PROBES}{random:016x}"))
}

/// How the key of a client's request ends.
pub(super) const COMPOSITION: &str = "/composition.json";

/// The client's request, as accepted.
pub fn composition(job: JobId) -> ObjectKey {
    ObjectKey(format!("jobs/{job}{COMPOSITION}"))
}

/// The plan's findings for clients: see `plan::Findings`. A fresh key for each try
/// of an attempt, as [`attempt`]'s, but apart: they are kept as long as the job.
pub fn findings(job: JobId, epoch: Epoch) -> ObjectKey {
    let random: u64 = rand::random();
    ObjectKey(format!(
        "{}{epoch}-{random:016x}.json",
        findings_prefix(job)
    ))
}

/// Where findings are.
pub fn findings_prefix(job: JobId) -> String {
    format!("jobs/{job}/findings/")
}

/// Where the findings of jobs are that were planned at level 0 of the log.
pub fn findings_of_level_0(job: JobId) -> ObjectKey {
    ObjectKey(format!("jobs/{job}/prepared.json"))
}

/// What a fetch brought of a render's remote sources: see `worker::host`. An epoch is
/// carried out once, so the key is written once.
pub fn fetched(job: JobId, epoch: Epoch) -> ObjectKey {
    ObjectKey(format!("jobs/{job}/{}/{epoch}.json", task(TaskKind::Fetch)))
}

/// The sources that a render's fetch had stored when it began to wait for an origin, in the format of [`fetched`].
pub fn fetched_so_far(job: JobId) -> ObjectKey {
    ObjectKey(format!(
        "jobs/{job}/{}/so-far-v1.json",
        task(TaskKind::Fetch)
    ))
}

/// The speech that was synthesised for a job's request. Every attempt finds it here.
pub fn recording(job: JobId, request: Digest) -> ObjectKey {
    ObjectKey(format!("jobs/{job}/recordings/{request}"))
}

/// A fresh key for one upload try of an attempt's output. Two tries never share a key: what
/// fences a stale attempt off is the committed reference, not the store.
pub fn attempt(job: JobId, kind: TaskKind, epoch: Epoch, extension: &str) -> ObjectKey {
    let random: u64 = rand::random();
    ObjectKey(format!(
        "jobs/{job}/{}/{epoch}-{random:016x}.{extension}",
        task(kind)
    ))
}

/// The key of an output that has a subtitle file. It holds that file's key, size and digest, so the commit of the
/// output also commits the file, and a lost file differs from none. This is a stored format.
pub fn output_with_captions(captions: &ObjectRef, extension: &str) -> ObjectKey {
    let ObjectRef { key, sha256, size } = captions;
    ObjectKey(format!("{key}.captions-{size}-{sha256}.{extension}"))
}

/// The subtitle file of an output, if its key is from [`output_with_captions`].
pub fn captions_of(output: &ObjectRef) -> Option<ObjectRef> {
    let (stem, _extension) = output.key.0.rsplit_once('.')?;
    let (key, description) = stem.rsplit_once(".captions-")?;
    let (size, digest) = description.split_once('-')?;
    Some(ObjectRef {
        key: ObjectKey(key.to_owned()),
        sha256: Digest(hex::decode(digest).ok()?.try_into().ok()?),
        size: size.parse().ok()?,
    })
}

/// A download, shared by everything with the same content. Older uploads and imports are also stored here.
pub fn source(digest: Digest) -> ObjectKey {
    ObjectKey(format!("sources/{digest}"))
}

/// The file of one upload or import. Nothing else shares it, so deleting it cannot affect another asset.
pub fn asset_source(asset: AssetId, digest: Digest) -> ObjectKey {
    ObjectKey(format!("{SOURCES}{digest}.{asset}"))
}

/// The asset whose [`asset_source`] `key` is.
pub fn owner_of(key: &ObjectKey) -> Option<AssetId> {
    key.0.strip_prefix(SOURCES)?.split_once('.')?.1.parse().ok()
}

/// The digest in the key of a [`source`] or an [`asset_source`]: that of its content, or a random one if it was stored
/// while it arrived.
pub fn digest_of(key: &ObjectKey) -> Option<Digest> {
    parse_digest(key.0.strip_prefix(SOURCES)?.split('.').next()?)
}

fn parse_digest(text: &str) -> Option<Digest> {
    let mut digest = Digest([0; 32]);
    hex::decode_to_slice(text, &mut digest.0).ok()?;
    Some(digest)
}

/// The prefix of a job's [`source_use`] markers.
pub(crate) fn source_uses(job: JobId) -> String {
    format!("jobs/{job}/source-v1-")
}

/// An empty object that records a job's download of a URL, for a purge. It lasts as long as the job.
pub fn source_use(job: JobId, digest: Digest) -> ObjectKey {
    ObjectKey(format!("{}{digest}", source_uses(job)))
}

/// The digest in a [`source_use`] marker of `job`.
pub fn source_used(job: JobId, marker: &ObjectKey) -> Option<Digest> {
    parse_digest(marker.0.strip_prefix(&source_uses(job))?)
}

/// An object whose content changes after sources were purged. Render nodes then check their caches.
pub fn purges() -> ObjectKey {
    ObjectKey(format!("{MARKERS}purges"))
}

/// Where the markers of [`ingest`] are.
pub const INGESTS: &str = "markers/ingests-v1/";

/// An empty object that says which shared [`source`] an older render node ingested an asset as. The Raft log names only the sources of ready assets.
pub fn ingest(asset: AssetId, source: &ObjectRef) -> ObjectKey {
    ObjectKey(format!(
        "{INGESTS}{asset}.{}.{}",
        source.sha256, source.size
    ))
}

/// The asset and source of an [`ingest`] marker.
pub fn ingest_of(key: &ObjectKey) -> Option<(AssetId, ObjectRef)> {
    let (asset, rest) = key.0.strip_prefix(INGESTS)?.split_once('.')?;
    let (digest, size) = rest.split_once('.')?;
    let sha256 = parse_digest(digest)?;
    let object = ObjectRef {
        key: source(sha256),
        sha256,
        size: size.parse().ok()?,
    };
    Some((asset.parse().ok()?, object))
}

/// Where sources are, whatever is in them.
pub const SOURCES: &str = "sources/";

/// Where the block indexes of sources are, in format 1.
pub(crate) const BLOCKS: &str = "blocks-v1/";

/// The prefix of the block indexes of all sources with this content.
pub(crate) fn block_indexes(content: Digest) -> String {
    format!("{BLOCKS}{content}/")
}

/// The block index of a source.
pub(crate) fn block_index(source: &ObjectRef) -> ObjectKey {
    ObjectKey(block_indexes(source.sha256) + source.key.0.trim_start_matches(SOURCES))
}

/// The content digest and the key of the source that a [`block_index`] describes.
pub(crate) fn indexed_source(index: &ObjectKey) -> Option<(Digest, ObjectKey)> {
    let (content, name) = index.0.strip_prefix(BLOCKS)?.split_once('/')?;
    Some((
        parse_digest(content)?,
        ObjectKey(format!("{SOURCES}{name}")),
    ))
}

/// Where the segment cache is.
pub const SEGMENTS: &str = "segments/";

/// The prefix of a workspace's cached segments, audio, speech and faces.
pub fn cache_prefix(workspace: &str) -> String {
    format!("{SEGMENTS}{workspace}/")
}

/// The index and the data of a segment cache entry.
pub(crate) fn cached_segment(workspace: &str, key: impl std::fmt::Display) -> [ObjectKey; 2] {
    ["json", "bin"].map(|extension| ObjectKey(format!("{SEGMENTS}{workspace}/{key}.{extension}")))
}

/// The prefix of the empty objects that name the cache entries which a job wrote or used. They last as long as the job.
pub(crate) fn cache_uses(job: JobId) -> String {
    format!("jobs/{job}/cached-")
}

/// A fresh key for an upload that arrives whole through this server: of two that race, one is
/// committed and the other is an orphan.
pub fn upload_whole(asset: AssetId) -> ObjectKey {
    let random: u64 = rand::random();
    ObjectKey(format!("uploads/{asset}/{random:016x}"))
}

/// Where a client puts an upload that goes straight to the store. Writable for as long as the
/// link works: what is rendered is a copy.
pub fn upload_raw(asset: AssetId) -> ObjectKey {
    ObjectKey(format!("uploads/{asset}/raw"))
}

/// Where part `number` (from 1) of an upload is put.
pub fn upload_part(asset: AssetId, number: u32) -> ObjectKey {
    ObjectKey(format!("{}{number:05}", upload_parts(asset)))
}

/// Where all parts of an upload are.
pub fn upload_parts(asset: AssetId) -> String {
    format!("uploads/{asset}/parts/")
}

/// Everything of an upload as it arrived.
pub fn upload_prefix(asset: AssetId) -> String {
    format!("uploads/{asset}/")
}

/// What receivers are sent of an event, the same on every try.
pub fn event_body(event: EventId) -> ObjectKey {
    ObjectKey(format!("{EVENT_BODIES}{event}.json"))
}

/// The event whose body `key` is.
pub fn event_of(key: &ObjectKey) -> Option<EventId> {
    let name = key.0.strip_prefix(EVENT_BODIES)?;
    name.strip_suffix(".json")?.parse().ok()
}

/// Where the bodies of events are.
pub const EVENT_BODIES: &str = "webhooks/";

/// The directory below a job's own that an object of the job lies in, such as
/// `jobs/render_…/segment-00003/`; `None` for the request.
pub fn directory_in_job(key: &ObjectKey) -> Option<&str> {
    let (_, name) = key.0.strip_prefix(JOBS)?.split_once('/')?;
    let (_, file) = name.split_once('/')?;
    key.0.strip_suffix(file)
}

/// What joins left: the artifact, and files of tries that were not accepted.
pub fn join_prefix(job: JobId) -> String {
    format!("jobs/{job}/{}/", task(TaskKind::Join))
}

/// Everything of one job.
pub fn job_prefix(job: JobId) -> String {
    format!("jobs/{job}/")
}

fn task(kind: TaskKind) -> String {
    match kind {
        TaskKind::Fetch => "fetch".to_owned(),
        TaskKind::Prepare => "prepare".to_owned(),
        TaskKind::Audio => "audio".to_owned(),
        TaskKind::Segment(index) => format!("segment-{index:05}"),
        TaskKind::Transcribe(index) => format!("transcribe-{index:05}"),
        TaskKind::Auxiliary(task) => format!("stage-{}", task.stage),
        TaskKind::Join => "join".to_owned(),
        TaskKind::Ingest => "ingest".to_owned(),
        TaskKind::Deliver => "deliver".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_key_of_an_output_names_its_captions() {
        let object = |key: &str| ObjectRef {
            key: ObjectKey(key.to_owned()),
            sha256: Digest([0xab; 32]),
            size: 42,
        };
        let captions = object("jobs/a/join/1-2.srt");
        let stored = format!("jobs/a/join/1-2.srt.captions-42-{}.mp4", "ab".repeat(32));
        assert_eq!(output_with_captions(&captions, "mp4").0, stored);
        assert_eq!(captions_of(&object(&stored)), Some(captions));
        assert_eq!(captions_of(&object("jobs/a/join/1-2.mp4")), None);
    }

    #[test]
    fn two_tries_of_one_attempt_never_share_a_key() {
        let job = JobId(7);
        let one = attempt(job, TaskKind::Segment(3), Epoch(9), "mp4");
        let two = attempt(job, TaskKind::Segment(3), Epoch(9), "mp4");
        assert_ne!(one, two);
        assert_ne!(findings(job, Epoch(9)), findings(job, Epoch(9)));
        let prefix = format!("{}segment-00003/9-", job_prefix(job));
        assert!(
            one.0.starts_with(&prefix) && one.0.ends_with(".mp4"),
            "{one}"
        );
    }

    #[test]
    fn an_object_of_a_job_names_its_directory() {
        let job = JobId(7);
        let segment = attempt(job, TaskKind::Segment(3), Epoch(9), "mp4");
        let directory = format!("{}segment-00003/", job_prefix(job));
        assert_eq!(directory_in_job(&segment), Some(directory.as_str()));
        let joined = attempt(job, TaskKind::Join, Epoch(9), "mp4");
        let directory = join_prefix(job);
        assert_eq!(directory_in_job(&joined), Some(directory.as_str()));
        for key in [
            composition(job),
            findings_of_level_0(job),
            source(Digest([1; 32])),
        ] {
            assert_eq!(directory_in_job(&key), None, "{key}");
        }
    }

    #[test]
    fn the_body_of_an_event_names_it() {
        assert_eq!(event_of(&event_body(EventId(5))), Some(EventId(5)));
        assert_eq!(event_of(&probe()), None);
    }

    #[test]
    fn everything_of_a_job_lies_under_its_prefix() {
        let job = JobId(7);
        for key in [
            composition(job),
            findings(job, Epoch(1)),
            findings_of_level_0(job),
            fetched(job, Epoch(1)),
            attempt(job, TaskKind::Prepare, Epoch(1), "json"),
            attempt(job, TaskKind::Audio, Epoch(1), "mp4"),
            attempt(job, TaskKind::Join, Epoch(1), "mp4"),
        ] {
            assert!(key.0.starts_with(&job_prefix(job)), "{key}");
        }
    }
}
