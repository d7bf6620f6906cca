//! Providers that leave out a part of the text.

use anyhow::Result;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use chaos::api::{Api, list};
use chaos::provider::{NAME, Provider};
use futures::future::try_join_all;
use serde::Deserialize;
use serde_json::{Value, json};

use super::provider_faults::options;
use super::{counter, ffmpeg, preview_warnings, spoken, with_model};
use crate::support::server::{node, shared_turn};

const SAMPLE_RATE: usize = 24_000;

#[derive(Deserialize)]
struct Case {
    /// The text's first word.
    name: String,
    /// One for each expected call.
    responses: Vec<Response>,
    /// The calls that count as usage.
    billed: usize,
    /// Of the output.
    seconds: usize,
    warning: Option<String>,
}

/// Times are seconds.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Response {
    speech: usize,
    silence: usize,
    /// How many are timed, at 20 a second.
    characters: Option<usize>,
    stuck_at: Option<f64>,
}

impl Response {
    fn body(&self, kind: &str, text: &str) -> Vec<u8> {
        let mut pcm = [0, 16, 0, 0].repeat(self.speech * SAMPLE_RATE / 2);
        pcm.resize(2 * (self.speech + self.silence) * SAMPLE_RATE, 0);
        if kind == "openai" {
            return pcm;
        }
        let count = self.characters.unwrap_or(text.len());
        let time = |index| (index as f64 / 20.0).min(self.stuck_at.unwrap_or(f64::MAX));
        let times: Vec<f64> = (0..=count).map(time).collect();
        let body = json!({"audio_base64": BASE64_STANDARD.encode(pcm), "alignment": {
            "characters": Vec::from_iter(text[..count].chars()),
            "character_start_times_seconds": times[..count],
            "character_end_times_seconds": times[1..],
        }});
        body.to_string().into()
    }
}

async fn seconds(api: &Api, task: &Value) -> Result<usize> {
    anyhow::ensure!(task["status"] == "completed", "{task}");
    let url = task["output"]["url"].as_str().unwrap_or_default();
    Ok(api.bytes(url).await?.len() / 2 / SAMPLE_RATE)
}

#[tokio::test]
async fn jobs_share_one_retake_and_all_warn_if_it_does_not_help() -> Result<()> {
    let _turn = shared_turn().await?;
    let data: Value = serde_json::from_str(include_str!("retakes.json"))?;
    for (kind, format) in [("openai", "pcm"), ("elevenlabs", "wav")] {
        let provider = Provider::start().await?;
        let server = options(&provider, &[("KIND", kind), ("FORMAT", format)])
            .start()
            .await?;
        let api = server.api()?;
        let mut usage = 0;
        for case in Vec::<Case>::deserialize(&data[kind])? {
            let name = &case.name;
            let text = format!("{name}! {}", data["text"].as_str().unwrap_or_default());
            let bodies = case
                .responses
                .iter()
                .map(|response| response.body(kind, &text));
            provider.account().next_bodies = bodies.collect();
            provider.account().accepted.clear();
            let speech = json!({"text": text, "provider": NAME});
            // Two concurrent jobs, like the rows of a batch, and then a cache hit.
            let allowed = json!({"text": text, "provider": NAME, "allow": ["speech_truncated"]});
            let mut tasks = try_join_all((0..2).map(|_| spoken(&api, &allowed))).await?;
            tasks.push(spoken(&api, &allowed).await?);
            for task in tasks {
                assert_eq!(seconds(&api, &task).await?, case.seconds, "{name}");
                let mut warnings = list(&task["warnings"]).iter();
                match (
                    warnings.find(|warning| warning["code"] == "speech_truncated"),
                    &case.warning,
                ) {
                    (Some(found), Some(expected)) if found.to_string().contains(expected) => {}
                    (None, None) => {}
                    _ => panic!("{name}: {task}"),
                }
            }
            if case.warning.is_some() {
                let composition = json!({"width": 64, "height": 64, "elements": [{"type": "audio", "speech": speech}]});
                assert_eq!(
                    preview_warnings(&api, &composition).await?,
                    ["speech_truncated"]
                );
                let failed = spoken(&api, &speech).await?;
                assert_eq!(failed["error"]["code"], "speech_truncated", "{name}");
            }
            usage += (case.billed * text.len()) as u64;
            assert_eq!(
                provider.account().accepted.len(),
                case.responses.len(),
                "{name}"
            );
            assert_eq!(counter(&api, "provider_characters").await?, usage, "{name}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_transcript_shows_a_short_omission_even_without_a_cache() -> Result<()> {
    let turn = shared_turn().await?;
    let provider = Provider::start().await?;
    // It ends before the last sentence.
    ffmpeg(
        &turn.bench,
        "-i tests/media/speech.opus -t 8.7 -ar 24000 -ac 1",
        "a.wav",
    )
    .await?;
    provider.account().body = Some(std::fs::read(turn.bench.file("a.wav"))?);
    let options = provider.configure(node().with("SPEECH__VOICE", &"off"), &[]);
    let server = with_model(options).await?.start().await?;
    let api = server.api()?;
    let text = "Morning comes slowly to this green meadow. A big rabbit wakes up, and stretches his long arms. Today will be warm.";
    let task = spoken(&api, &json!({"text": text, "provider": NAME})).await?;
    assert!(
        task["warnings"]
            .to_string()
            .contains("its transcript lacks 4 words"),
        "{task}"
    );
    assert_eq!(provider.account().accepted, [text; 2]);
    assert_eq!(
        counter(&api, "provider_characters").await?,
        2 * text.len() as u64
    );
    Ok(())
}
