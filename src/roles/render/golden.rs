//! The golden render by which this machine's node ends its quarantine.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::GoldenRender;
use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::time::timeout;

use crate::store::{ObjectStore, Purpose, keys};
use crate::worker::fingerprint::RenderFacts;
use crate::worker::scratch::Scratch;
use crate::worker::settings::WorkerSettings;

/// Longest until the object store has taken a small object.
const STORE_LIMIT: Duration = Duration::from_secs(10);
/// Room that a run needs at least.
const ROOM: u64 = 16 << 20;

/// Makes the golden render in a fresh worker and compares it with that of the start. Nodes are also
/// quarantined for what they cannot store, so it tries that too.
pub(crate) struct GoldenWorker {
    pub(crate) program: PathBuf,
    pub(crate) settings: WorkerSettings,
    /// Digest of the one at the start; none where that failed or was skipped.
    pub(crate) at_start: Option<String>,
    pub(crate) store: Arc<dyn ObjectStore>,
    pub(crate) scratch: Scratch,
}

impl std::fmt::Debug for GoldenWorker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("GoldenWorker").finish_non_exhaustive()
    }
}

impl GoldenRender for GoldenWorker {
    fn render(&self) -> BoxFuture<'static, Result<(), String>> {
        let program = self.program.clone();
        let is_one_shot = self.settings.is_one_shot;
        let settings = WorkerSettings {
            is_one_shot: false,
            // The trials derive it again.
            address_space: 0,
            ..self.settings.clone()
        };
        let at_start = self.at_start.clone();
        let (store, scratch) = (Arc::clone(&self.store), self.scratch.clone());
        async move {
            try_disk(&scratch).map_err(|error| format!("disk check failed: {error}"))?;
            let put = store.put(keys::next_probe(), Bytes::from_static(b"ready"));
            match timeout(STORE_LIMIT, put).await {
                Ok(Ok(_)) => {}
                Ok(Err(error)) => {
                    return Err(format!("failed to write to the object store: {error}"));
                }
                Err(_) => return Err("the object store timed out".to_owned()),
            }
            let facts = RenderFacts::ask(&program, &settings).await;
            let facts = facts.map_err(|error| error.to_string())?;
            // A one-shot node may have skipped the first one. Then this one only has to succeed.
            let expected = at_start.or_else(|| facts.golden.clone().filter(|_| is_one_shot));
            compare(&facts, expected.as_deref())
        }
        .boxed()
    }
}

fn try_disk(scratch: &Scratch) -> std::io::Result<()> {
    scratch.admit(Purpose::Render, ROOM)?;
    let directory = scratch.own("golden")?;
    std::fs::write(directory.path().join("file"), b"ready")
}

fn compare(facts: &RenderFacts, at_start: Option<&str>) -> Result<(), String> {
    match (&facts.golden, &facts.golden_failure) {
        (Some(golden), _) if Some(golden.as_str()) == at_start => Ok(()),
        // Its renders would not fit those of its fingerprint.
        (Some(_), _) => {
            Err("the golden render has changed since startup: restart this node".to_owned())
        }
        (None, Some(failure)) => Err(failure.clone()),
        (None, None) => Err("the golden render produced no result".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use cluster::model::{Digest, Fingerprint, Incarnation};

    use super::*;

    #[test]
    fn a_node_that_cannot_write_is_not_proven() {
        let place = tempfile::tempdir().unwrap();
        let scratch = Scratch::open(place.path(), Incarnation(1), 1).unwrap();
        try_disk(&scratch).unwrap();
        std::fs::remove_dir_all(place.path()).unwrap();
        std::fs::write(place.path(), b"no directory").unwrap();
        try_disk(&scratch).unwrap_err();
        std::fs::remove_file(place.path()).unwrap();
    }

    #[test]
    fn only_the_golden_render_of_the_start_proves_a_node() {
        let cases = [
            (Some("a"), Some("a"), true),
            (Some("b"), Some("a"), false),
            (Some("a"), None, false),
            (None, Some("a"), false),
            (None, None, false),
        ];
        for (now, at_start, is_proven) in cases {
            let facts = RenderFacts {
                fingerprint: Fingerprint(Digest([0; 32])),
                backend: crate::render::Backend::Cpu,
                gpu: String::new(),
                media: String::new(),
                fonts: String::new(),
                golden: now.map(str::to_owned),
                golden_failure: None,
                libraries: Vec::new(),
                paths: Vec::new(),
                reserved: 0,
                adapters: Vec::new(),
                gpus: Vec::new(),
                warnings: Vec::new(),
            };
            let result = compare(&facts, at_start);
            assert_eq!(result.is_ok(), is_proven, "{now:?}, {at_start:?}");
        }
    }
}
