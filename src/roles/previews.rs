//! Who draws previews: this process's own node, or a render node elsewhere, which gets them from the leader.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cluster::codec;
use cluster::model::{Failure, NodeId};
use futures::FutureExt;
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio::task::{AbortHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use super::ClusterLog;
use super::coordinator::{
    Drawn, PREVIEW_DEMAND, PREVIEW_DRAW, PREVIEW_LIMIT, PreviewRelay, Relayed, Taken, takes_work,
};
use super::render::RemoteLeader;
use crate::composition::{LateRequest, Warning};
use crate::edge::Previewer;
use crate::internal::Client;
use crate::settings::Role;
use crate::worker::failure;
use crate::worker::host::{Preview, PreviewError, PreviewRequest, Previews, offload};
use crate::worker::order;

/// Pause before a leader that did not answer is asked again for requests.
const PAUSE: Duration = Duration::from_secs(1);
/// The interval at which a node that draws for others asks which previews were abandoned.
const ABANDONMENT_POLL: Duration = Duration::from_millis(250);
/// Longest delay of a scrape by an unreachable leader.
const DEMAND_TIMEOUT: Duration = Duration::from_secs(1);
/// Largest picture that is passed on, in bytes: one message has at most 64 MiB.
const LARGEST: usize = 60 << 20;

/// Draws previews in this process's node.
#[derive(Debug, Clone)]
pub(crate) struct OwnPreviews(pub(crate) Arc<Previews>);

/// Draws previews on this process's node while that takes work and has their model, and otherwise on another render node.
#[derive(Debug, Clone)]
pub(crate) struct RelayedPreviews {
    pub(crate) own: Option<(OwnPreviews, NodeId)>,
    pub(crate) log: ClusterLog,
    /// `None`: this process is alone.
    pub(crate) client: Option<Client>,
    /// For requests while this process leads.
    pub(crate) relay: PreviewRelay,
}

impl Previewer for RelayedPreviews {
    fn draw(
        &self,
        request: PreviewRequest,
        late: Option<LateRequest>,
    ) -> BoxFuture<'static, Result<Preview, PreviewError>> {
        let way = self.clone();
        offload(async move {
            if let Some((own, node)) = &way.own
                && takes_work(&way.log, *node)
                && own.0.can_draw(&request)
            {
                return own.0.draw(request, late).await;
            }
            let request =
                order::encode_with_late(&request, late.as_ref()).map_err(|error| engine(&error))?;
            match way.relayed(request).await {
                Relayed::Answer(answer) => Answer::decode(&answer),
                Relayed::Busy => Err(PreviewError::Busy),
                Relayed::Unavailable => Err(PreviewError::Unavailable),
            }
        })
    }

    fn wants_node(&self) -> BoxFuture<'static, bool> {
        let previews = self.clone();
        async move { previews.leader_wants_node().await.unwrap_or_default() }.boxed()
    }
}

impl RelayedPreviews {
    /// `None`: the leader is unreachable, or of a build without this route.
    async fn leader_wants_node(&self) -> Option<bool> {
        if self.log.leads() {
            return Some(self.relay.wants_node());
        }
        let client = self.client.as_ref()?.only(Role::Coordinator);
        let leader = self.log.leader_elsewhere()?;
        let response = client.call(&leader, PREVIEW_DEMAND, bytes::Bytes::new(), DEMAND_TIMEOUT);
        codec::decode(&response.await.ok()?).ok()
    }

    async fn relayed(&self, request: Vec<u8>) -> Relayed {
        if self.log.leads() {
            return self.relay.draw(request.into()).await;
        }
        let (Some(client), Some(leader)) = (&self.client, self.log.leader_elsewhere()) else {
            return Relayed::Unavailable;
        };
        let client = client.only(Role::Coordinator);
        let answer = client.call(&leader, PREVIEW_DRAW, request.into(), PREVIEW_LIMIT);
        let answer = answer.await.map_err(|error| error.to_string());
        let answer = answer.and_then(|it| codec::decode(&it).map_err(|error| error.to_string()));
        answer.unwrap_or_else(|problem| {
            tracing::warn!(leader, problem, "failed to forward a preview");
            Relayed::Unavailable
        })
    }
}

/// What a render node answers. The text is the JSON of a [`Finding`].
#[derive(Debug, Serialize, Deserialize)]
struct Answer {
    finding: String,
    picture: Vec<u8>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Finding {
    Drawn {
        digests: Vec<String>,
        warnings: Vec<Warning>,
        /// A node of version 0.2.0 sends none.
        #[serde(default)]
        corrections: Vec<crate::timeline::AppliedCorrection>,
        layout: Option<crate::timeline::FrameLayout>,
    },
    Busy,
    Failed(Failure),
}

impl Answer {
    fn encode(drawn: Result<Preview, PreviewError>) -> Result<Vec<u8>, String> {
        let (finding, picture) = match drawn {
            Ok(preview) if preview.bytes.len() > LARGEST => {
                let message = format!(
                    "The preview image exceeds the limit of {} MiB between nodes; request a JPEG.",
                    LARGEST >> 20
                );
                let failure = failure::permanent("limit_exceeded", message, Some("output_format"));
                (Finding::Failed(failure), Vec::new())
            }
            Ok(preview) => {
                let finding = Finding::Drawn {
                    digests: preview.digests,
                    warnings: preview.warnings,
                    corrections: preview.corrections,
                    layout: preview.layout,
                };
                (finding, preview.bytes)
            }
            Err(PreviewError::Failed(failure)) => (Finding::Failed(failure), Vec::new()),
            Err(PreviewError::Busy | PreviewError::Unavailable) => (Finding::Busy, Vec::new()),
        };
        let finding = serde_json::to_string(&finding).map_err(|error| error.to_string())?;
        codec::encode(&Self { finding, picture }).map_err(|error| error.to_string())
    }

    fn decode(bytes: &[u8]) -> Result<Preview, PreviewError> {
        let answer: Self = codec::decode(bytes).map_err(|error| engine(&error))?;
        match serde_json::from_str(&answer.finding).map_err(|error| engine(&error))? {
            Finding::Drawn {
                digests,
                warnings,
                corrections,
                layout,
            } => Ok(Preview {
                corrections,
                layout,
                bytes: answer.picture,
                digests,
                warnings,
            }),
            Finding::Busy => Err(PreviewError::Busy),
            Finding::Failed(failure) => Err(failure.into()),
        }
    }
}

fn engine(error: &dyn std::error::Error) -> Failure {
    failure::engine(error.to_string())
}

/// Where a node gets the previews of others.
#[derive(Debug, Clone)]
pub(crate) struct PreviewSource {
    pub(crate) node: NodeId,
    /// `None`: this process only renders.
    pub(crate) log: Option<ClusterLog>,
    pub(crate) relay: PreviewRelay,
    /// The leader, where that is another process.
    pub(crate) leader: RemoteLeader,
}

impl PreviewSource {
    fn leads(&self) -> bool {
        self.log.as_ref().is_some_and(ClusterLog::leads)
    }

    async fn take(&self) -> Taken {
        if let Some(log) = self.log.as_ref().filter(|log| log.leads()) {
            return self.relay.take(self.node, log).await;
        }
        self.leader.take_preview(self.node).await
    }

    async fn abandoned(&self, numbers: Vec<u64>) -> Vec<u64> {
        if self.leads() {
            return self.relay.abandoned(numbers);
        }
        self.leader.abandoned_previews(&numbers).await
    }

    async fn answer(&self, drawn: Drawn) {
        // Whether anyone still waits makes no difference here.
        if self.leads() {
            let _ = self.relay.answer(drawn);
        } else {
            self.leader.answer_preview(&drawn).await;
        }
    }
}

/// Draws the previews of servers that do not render until `stop` is cancelled, and then finishes those in progress.
pub(crate) async fn draw_for_others(
    own: OwnPreviews,
    source: PreviewSource,
    stop: CancellationToken,
) {
    let in_progress = InProgress::default();
    tokio::select! {
        () = take_and_draw(&own, &source, &in_progress, &stop) => {}
        () = in_progress.abort_abandoned(&source) => {}
    }
}

/// The tasks that draw for others, by the number of their request.
#[derive(Default)]
struct InProgress(Mutex<BTreeMap<u64, AbortHandle>>);

impl InProgress {
    /// Drops the previews that nobody waits for, as a hang-up drops one of this process's own. It never returns.
    async fn abort_abandoned(&self, source: &PreviewSource) {
        loop {
            tokio::time::sleep(ABANDONMENT_POLL).await;
            self.lock().retain(|_, task| !task.is_finished());
            let numbers: Vec<u64> = self.lock().keys().copied().collect();
            if numbers.is_empty() {
                continue;
            }
            for number in source.abandoned(numbers).await {
                if let Some(task) = self.lock().remove(&number) {
                    task.abort();
                }
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, AbortHandle>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn take_and_draw(
    own: &OwnPreviews,
    source: &PreviewSource,
    in_progress: &InProgress,
    stop: &CancellationToken,
) {
    let mut drawing = JoinSet::new();
    while let Some(taken) = stop.run_until_cancelled(source.take()).await {
        while drawing.try_join_next().is_some() {}
        match taken {
            Taken::Request(number, request) => {
                let (own, source) = (own.clone(), source.clone());
                let task = drawing.spawn(offload(async move {
                    let drawn = match order::decode_with_late(&request) {
                        Ok((request, late)) => own.0.draw(request, late).await,
                        Err(error) => Err(engine(&error).into()),
                    };
                    match Answer::encode(drawn) {
                        Ok(answer) => source.answer(Drawn { number, answer }).await,
                        Err(problem) => tracing::error!(problem, "failed to forward a preview"),
                    }
                }));
                in_progress.lock().insert(number, task);
            }
            Taken::Nothing => {}
            Taken::NotLeading => {
                stop.run_until_cancelled(tokio::time::sleep(PAUSE)).await;
            }
        }
    }
    while drawing.join_next().await.is_some() {}
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passed(drawn: Result<Preview, PreviewError>) -> Result<Preview, PreviewError> {
        Answer::decode(&Answer::encode(drawn).unwrap())
    }

    #[test]
    fn an_answer_of_version_0_2_has_no_corrections() {
        let answer = Answer {
            finding: r#"{"Drawn":{"digests":["ab"],"warnings":[],"layout":null}}"#.to_owned(),
            picture: vec![1],
        };
        let preview = Answer::decode(&codec::encode(&answer).unwrap()).unwrap();
        assert_eq!(preview.digests, ["ab"]);
        assert_eq!(preview.corrections, []);
    }

    #[test]
    fn answers_arrive_as_they_were_sent() {
        let preview = Preview {
            bytes: vec![1, 2, 3],
            layout: None,
            corrections: vec![crate::timeline::AppliedCorrection {
                path: "elements[0]".to_owned(),
                used_at: None,
                field: "font_size".to_owned(),
                value: 41.5.into(),
                message: String::new(),
            }],
            digests: vec!["ab".to_owned()],
            warnings: vec![Warning {
                path: "elements[0]".to_owned(),
                code: "font_substituted".to_owned(),
                message: String::new(),
                from: None,
                to: Some(1.5),
                fails: true,
            }],
        };
        let arrived = passed(Ok(preview.clone())).unwrap();
        assert_eq!(arrived.bytes, preview.bytes);
        assert_eq!(arrived.digests, preview.digests);
        assert_eq!(arrived.warnings, preview.warnings);
        assert_eq!(arrived.corrections, preview.corrections);
        assert!(matches!(
            passed(Err(PreviewError::Busy)),
            Err(PreviewError::Busy)
        ));
        let large = Preview {
            bytes: vec![0; LARGEST + 1],
            ..preview
        };
        let Err(PreviewError::Failed(failure)) = passed(Ok(large)) else {
            panic!("it was passed on");
        };
        assert_eq!(failure.path.as_deref(), Some("output_format"));
    }
}
