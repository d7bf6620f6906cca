//! Coordinators of one process, linked by function calls.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use tokio::time::timeout;

use super::{
    ByteStream, Coordinator, Error, LinkError, MemberCall, MemberLink, MemberService, Options,
    Others, Recipient, ServiceError, SystemClock, Timing,
};
use crate::command::Command;
use crate::model::{Digest, JobId, ObjectKey, ObjectRef, Submission};

/// The services that can be reached, by address. One without a log is sent none.
#[derive(Debug, Clone, Default)]
pub(crate) struct TestLink {
    services: Arc<Mutex<BTreeMap<String, MemberService>>>,
    without_log: Arc<Mutex<Option<String>>>,
    latency: Option<Duration>,
    timing: Timing,
}

impl TestLink {
    /// A link that delays every call by `latency`.
    pub(crate) fn with_latency(latency: Duration, timing: Timing) -> Self {
        Self {
            latency: Some(latency),
            timing,
            ..Self::default()
        }
    }

    /// A coordinator at `address`, which looks for `peers` if it belongs to no cluster.
    pub(crate) async fn open(
        &self,
        data_dir: &Path,
        address: &str,
        peers: &[&str],
    ) -> Result<Coordinator, Error> {
        let service = MemberService::default();
        self.services
            .lock()
            .unwrap()
            .insert(address.to_owned(), service.clone());
        Coordinator::open(Options {
            data_dir: data_dir.to_path_buf(),
            advertise: address.to_owned(),
            node_id: None,
            clock: Arc::new(SystemClock),
            accept_clock: false,
            log_reserve: 1 << 20,
            others: Some(Others {
                link: Arc::new(self.clone()),
                service,
                peers: peers.iter().map(|peer| (*peer).to_owned()).collect(),
                expected: peers.len(),
            }),
        })
        .await
    }

    /// Has the coordinator at `address` get no log from others.
    pub(crate) fn withhold_log(&self, address: &str) {
        *self.without_log.lock().unwrap() = Some(address.to_owned());
    }

    /// Ends [`Self::withhold_log`].
    pub(crate) fn resume_log(&self) {
        *self.without_log.lock().unwrap() = None;
    }

    fn service(&self, address: &str) -> Result<MemberService, LinkError> {
        let service = self.services.lock().unwrap().get(address).cloned();
        service.ok_or_else(|| LinkError::NotSent("nobody is there".to_owned()))
    }
}

/// A render without an idempotency key.
pub(crate) fn submit(job: u128) -> Command {
    Command::SubmitJob(Submission {
        job: JobId(job),
        workspace: "w".to_owned(),
        priority: 0,
        request: ObjectRef {
            key: ObjectKey(format!("jobs/{job}/request.json")),
            sha256: Digest([1; 32]),
            size: 2,
        },
        idempotency: None,
    })
}

/// How far a followed clock may be off, in milliseconds. It lags by the time that an entry takes to arrive.
pub(crate) fn clock_tolerance() -> u64 {
    if std::env::var_os("FRAMELANE_TIME_BOUNDS").is_some() {
        1_000
    } else {
        60_000
    }
}

fn not_sent(error: &ServiceError) -> LinkError {
    LinkError::NotSent(error.to_string())
}

impl MemberLink for TestLink {
    fn join(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    fn timing(&self) -> Timing {
        self.timing
    }

    fn call(
        &self,
        to: Recipient<'_>,
        call: MemberCall,
        body: Vec<u8>,
        limit: Duration,
    ) -> BoxFuture<'static, Result<Vec<u8>, LinkError>> {
        let Recipient { address, node } = to;
        let mut service = self.service(address);
        let is_log = matches!(call, MemberCall::Append | MemberCall::Snapshot);
        if is_log && self.without_log.lock().unwrap().as_deref() == Some(address) {
            service = Err(LinkError::NotSent("it gets no log".to_owned()));
        }
        let latency = self.latency;
        async move {
            let service = service?;
            let response = async {
                if let Some(latency) = latency {
                    tokio::time::sleep(latency).await;
                }
                service.answer(call, node, &body).await
            };
            match timeout(limit, response).await {
                Ok(answer) => answer.map_err(|error| not_sent(&error)),
                Err(_) => Err(LinkError::Unknown("no answer in time".to_owned())),
            }
        }
        .boxed()
    }

    fn stream(
        &self,
        address: &str,
        call: MemberCall,
        body: Vec<u8>,
        _: Duration,
    ) -> BoxFuture<'static, Result<ByteStream, LinkError>> {
        assert_eq!(call, MemberCall::Follow);
        let feed = self.service(address).and_then(|service| {
            let feed = service.follow(&body);
            feed.map_err(|error| not_sent(&error))
        });
        async move {
            let parts = futures::stream::unfold(feed?, |mut feed| async move {
                Some((feed.recv().await?, feed))
            });
            // In pieces that no frame fits into.
            let pieces = parts.flat_map(|part| {
                let pieces: Vec<_> = part.chunks(1000).map(|it| Ok(it.to_vec().into())).collect();
                futures::stream::iter(pieces)
            });
            Ok(pieces.boxed())
        }
        .boxed()
    }
}
