//! Speech providers, against a mock of the requests and responses in their official Python SDKs.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use chaos::api::list;
use chaos::claim::{Bench, RENDER_LIMIT};
use chaos::node::NodeOptions;
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::super::observe::wait_until;
use super::{
    counter, ffmpeg, post, preview_warnings, reference, spoken, warning_codes, with_model, words,
};
use crate::support::server::{node, shared_turn};

const KEY: &str = "secret_key_of_the_test";
const KINDS: [&str; 2] = ["openai", "elevenlabs"];
/// Of the recording that the mock returns.
const WORDS: usize = 12;

/// The text of a call selects its fault.
struct Mock {
    wav: Vec<u8>,
    /// The path, query and text of each call.
    calls: Mutex<Vec<String>>,
}

impl Mock {
    /// Starts it, and returns `options` with a provider of each kind.
    async fn start(bench: &Bench, mut options: NodeOptions) -> Result<(Arc<Self>, NodeOptions)> {
        let end = reference()[WORDS].1;
        ffmpeg(
            bench,
            &format!(
                "-i tests/media/speech.opus -t {end}ms -ar 24000 -ac 1 -bitexact -map_metadata -1"
            ),
            "a.wav",
        )
        .await?;
        let mock = Arc::new(Self {
            wav: std::fs::read(bench.file("a.wav"))?,
            calls: Mutex::default(),
        });
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        tokio::spawn(
            axum::serve(
                listener,
                axum::Router::new()
                    .fallback(respond)
                    .with_state(mock.clone()),
            )
            .into_future(),
        );
        let mut config = String::new();
        for (name, kind, workspaces, timeout) in [
            (KINDS[0], KINDS[0], "", "5m"),
            (KINDS[1], KINDS[1], "", "5m"),
            ("private", KINDS[0], "'other'", "5m"),
            // Only for calls that never get a response.
            ("impatient_openai", KINDS[0], "", "1s"),
            ("impatient_elevenlabs", KINDS[1], "", "1s"),
            ("mini", KINDS[0], "", "5m"),
            ("v3", KINDS[1], "", "5m"),
        ] {
            let model = match name {
                "mini" => "gpt-4o-mini-tts",
                "v3" => "eleven_v3",
                _ => "m",
            };
            config += &format!(
                "[speech.providers.{name}]\nkind = '{kind}'\nurl = '{url}'\nmodel = '{model}'\nvoice = 'v'\n\
                 api_key_env = 'TTS_KEY'\ntimeout = '{timeout}'\nconcurrency = 8\nworkspaces = [{workspaces}]\n"
            );
        }
        let file = bench.file("providers.toml");
        std::fs::write(&file, config)?;
        options = options.argument(&format!("--config={}", file.display()));
        Ok((
            mock,
            options
                .variable("TTS_KEY", KEY)
                .with("SPEECH__VOICE", &"off"),
        ))
    }

    fn count(&self, part: &str) -> usize {
        self.calls
            .lock()
            .expect("no holder panics")
            .iter()
            .filter(|call| call.contains(part))
            .count()
    }
}

async fn respond(
    State(mock): State<Arc<Mock>>,
    uri: Uri,
    headers: HeaderMap,
    Json(body): Json<Value>,
) -> Response {
    let is_openai = uri == "/v1/audio/speech";
    let text = body[if is_openai { "input" } else { "text" }]
        .as_str()
        .expect("a text");
    if body["model"] == "gpt-4o-mini-tts" {
        return StatusCode::BAD_REQUEST.into_response();
    }
    let call = format!("{uri} {text}");
    let is_first = mock.count(&call) == 0;
    mock.calls.lock().expect("no holder panics").push(call);
    let mut wav = mock.wav.clone();
    if text == "mute" || text == "muted once" && is_first {
        wav[44..].fill(0);
    }
    let mut response = wav.clone();
    if is_openai {
        assert_eq!(headers["authorization"], format!("Bearer {KEY}"));
        assert_eq!(
            body,
            json!({"model": "m", "input": text, "voice": "v", "response_format": "wav", "speed": 1.0})
        );
    } else {
        assert_eq!(headers["xi-api-key"], KEY);
        let expected = match text {
            "Plain v3" => json!({"text": text, "model_id": "eleven_v3"}),
            "Fast v2" => json!({"text": text, "model_id": "m", "voice_settings": {"speed": 1.2}}),
            _ => json!({"text": text, "model_id": "m"}),
        };
        assert_eq!(body, expected);
        let times = |first| {
            Vec::from_iter(
                text.chars()
                    .zip(first..)
                    .map(|(_, n): (_, u32)| f64::from(n) / 20.0),
            )
        };
        let alignment = json!({
            "characters": Vec::from_iter(text.chars()),
            "character_start_times_seconds": times(0), "character_end_times_seconds": times(1),
        });
        response =
            json!({"audio_base64": BASE64_STANDARD.encode(&wav[44..]), "alignment": alignment})
                .to_string()
                .into();
    }
    match text {
        "unauthorised" => {
            let error = json!({"error": {"message": KEY, "code": KEY}, "detail": {"status": "invalid_api_key"}});
            return (StatusCode::UNAUTHORIZED, Json(error)).into_response();
        }
        "busy" if is_first => {
            return (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "1")]).into_response();
        }
        "throttled" => {
            return (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "3600")]).into_response();
        }
        "unpaid" => {
            let error = json!({"detail": {"code": "paid_plan_required"}});
            return (StatusCode::PAYMENT_REQUIRED, Json(error)).into_response();
        }
        "exhausted" => {
            let error = json!({"type": "insufficient_quota", "code": "credit_balance_exhausted"});
            return (StatusCode::TOO_MANY_REQUESTS, Json(json!({"error": error}))).into_response();
        }
        "gateway" => {
            let message = "OpenAIException - You exceeded your current quota";
            let error = json!({"error": {"code": "429", "message": message}});
            return (StatusCode::TOO_MANY_REQUESTS, Json(error)).into_response();
        }
        // The `data` chunk has the length of the whole file.
        "overstated" => response.copy_within(4..8, 40),
        // An unknown codec.
        "undecodable once" if is_first => response[20] = 0x77,
        "moved" => {
            return (StatusCode::TEMPORARY_REDIRECT, [("location", "/elsewhere")]).into_response();
        }
        "slow" => std::future::pending().await,
        "stalled" if is_first => std::future::pending().await,
        "truncated" => response.truncate(5000),
        "empty" => response.clear(),
        "page" => response = b"<html>Sign in</html>".into(),
        "huge" => response = vec![0; 65 << 20],
        // A streamed file has no lengths.
        _ if is_openai => [4..8, 40..44]
            .into_iter()
            .for_each(|length| response[length].fill(255)),
        _ => tokio::time::sleep(Duration::from_millis(300)).await,
    }
    response.into_response()
}

#[tokio::test]
async fn failures_are_named_without_the_key() -> Result<()> {
    let turn = shared_turn().await?;
    let (mock, options) = Mock::start(&turn.bench, node().with("SPEECH__MODEL", &"off")).await?;
    let server = options.start().await?;
    let api = &server.api()?;
    let task = spoken(api, &json!({"text": "too long", "provider": "mini"})).await?;
    assert!(task.to_string().contains("2,000 tokens"), "{task}");
    let cases = [
        ("unauthorised", "401 Unauthorized"),
        ("busy", "\"status\":\"completed\""),
        ("throttled", "retry in 3600 s"),
        ("unpaid", "(paid_plan_required); check the account"),
        ("exhausted", "(credit_balance_exhausted); check the account"),
        ("gateway", "check the account"),
        ("mute", "is silent"),
        ("moved", "redirects are not followed"),
        ("slow", "timed out"),
        ("truncated", "is truncated"),
        ("empty", "has no audio"),
        ("page", "check its url and kind"),
        ("huge", "exceeds 64 MiB"),
    ];
    let tasks = KINDS.into_iter().flat_map(|kind| {
        cases.map(|(text, expected)| async move {
            let prefix = if text == "slow" { "impatient_" } else { "" };
            let provider = format!("{prefix}{kind}");
            let task = spoken(api, &json!({"text": text, "provider": provider}))
                .await?
                .to_string();
            assert!(
                task.contains(expected) && !task.contains(KEY),
                "{kind}, {text}: {task}"
            );
            assert_eq!(
                task.contains("speech_provider_failed"),
                text != "busy",
                "{task}"
            );
            anyhow::Ok(())
        })
    });
    try_join_all(tasks).await?;
    assert_eq!(
        ["unauthorised", "throttled", "page", "elsewhere"].map(|part| mock.count(part)),
        [2, 2, 2, 0]
    );
    assert_eq!(counter(api, "provider_characters").await?, 8);
    assert!(!server.log().contains(KEY));
    let untimed = spoken(api, &json!({"text": "Two words", "provider": "openai"})).await?;
    assert_eq!(warning_codes(&untimed), ["word_times_estimated"]);
    for (text, calls) in [
        ("muted once", 2),
        ("undecodable once", 2),
        ("overstated", 1),
    ] {
        let task = spoken(api, &json!({"text": text, "provider": "openai"})).await?;
        assert_eq!(task["status"], "completed", "{task}");
        assert_eq!(mock.count(text), calls);
    }
    Ok(())
}

#[tokio::test]
async fn a_text_is_paid_for_once_and_its_words_are_timed() -> Result<()> {
    let turn = shared_turn().await?;
    let options = node()
        .segment_cache(1 << 30)
        .with("QUOTA__PROVIDER_CHARACTERS", &80);
    let (mock, options) = Mock::start(&turn.bench, with_model(options).await?).await?;
    let server = options.start().await?;
    let api = server.api()?;
    let speech = json!({"text": "Main St. now", "pronunciations": {"St.": "Street"}, "provider": "elevenlabs", "voice": "../a?b"});
    let composition = json!({"elements": [{"type": "audio", "speech": speech}]});
    assert_eq!(
        preview_warnings(&api, &composition).await?,
        ["speech_pending"]
    );
    let dry = post(
        &api,
        "/v1/batches",
        &json!({"render_request": composition, "rows": [{}], "dry_run": true}),
    )
    .await?;
    assert_eq!(
        (&dry.body["valid"], mock.count("")),
        (&json!(true), 0),
        "{}",
        dry.body
    );
    let foreign = post(
        &api,
        "/v1/tasks/speak",
        &json!({"text": "a", "provider": "private"}),
    )
    .await?;
    assert_eq!(foreign.status, 422);

    for task in try_join_all((0..3).map(|_| spoken(&api, &speech))).await? {
        let transcript = words(&api, &task).await?;
        assert_eq!(transcript["text"], "Main St. now");
        assert_eq!(transcript["words"][2]["start"], 600);
    }
    assert_eq!(
        mock.count(
            "/v1/text-to-speech/..%2Fa%3Fb/with-timestamps?output_format=pcm_24000 Main Street now"
        ),
        1
    );
    assert_eq!(counter(&api, "provider_characters").await?, 15);

    let expected = &reference()[..WORDS];
    let text = Vec::from_iter(expected.iter().map(|(word, ..)| word.as_str())).join(" ");
    let task = spoken(&api, &json!({"text": text, "provider": "openai"})).await?;
    assert_eq!(task["warnings"], json!([]), "{task}");
    let transcript = words(&api, &task).await?;
    assert_eq!(transcript["text"], text);
    let starts = list(&transcript["words"])
        .iter()
        .filter_map(|word| word["start"].as_i64());
    let near = starts
        .zip(expected)
        .filter(|(start, word)| start.abs_diff(word.1) < 200);
    assert!(near.count() > WORDS / 2, "{transcript}");

    // Characters count as soon as their task is accepted.
    post(
        &api,
        "/v1/tasks/speak",
        &json!({"text": "a".repeat(40), "provider": "elevenlabs"}),
    )
    .await?;
    assert_eq!(
        post(&api, "/v1/tasks/speak", &speech).await?.error_code(),
        "quota_exceeded"
    );
    Ok(())
}

#[tokio::test]
async fn a_restart_does_not_pay_again_even_without_a_cache() -> Result<()> {
    let turn = shared_turn().await?;
    let (mock, options) = Mock::start(&turn.bench, node()).await?;
    let mut server = options.start().await?;
    let api = server.api()?;
    let elements = ["paid", "stalled"]
        .map(|text| json!({"type": "audio", "speech": {"text": text, "provider": "elevenlabs"}}));
    let id = api
        .submit(&json!({"output_format": "wav", "elements": elements}))
        .await?;
    wait_until("one text is paid for", async || {
        Ok(counter(&api, "provider_characters").await? == 4 && mock.count("stalled") == 1)
    })
    .await?;
    assert_eq!(api.render(&id).await?["progress_stage"], "speaking");
    server.kill().await?;
    server.start_again().await?;
    server.api()?.completed(&id, RENDER_LIMIT).await?;
    assert_eq!(["paid", "stalled"].map(|text| mock.count(text)), [1, 2]);
    Ok(())
}

#[tokio::test]
async fn a_rate_is_sent_or_refused() -> Result<()> {
    let turn = shared_turn().await?;
    let (mock, options) = Mock::start(&turn.bench, node().with("SPEECH__MODEL", &"off")).await?;
    let server = options.start().await?;
    let api = &server.api()?;
    for (text, provider, rate) in [("Plain v3", "v3", 1.0), ("Fast v2", "elevenlabs", 1.2)] {
        let task = spoken(
            api,
            &json!({"text": text, "provider": provider, "rate": rate}),
        )
        .await?;
        assert_eq!(task["status"], "completed", "{task}");
    }
    let task = spoken(
        api,
        &json!({"text": "Fast v3", "provider": "v3", "rate": 1.2}),
    )
    .await?;
    let error = &task["error"];
    assert_eq!(error["code"], "speech_provider_failed", "{task}");
    assert!(
        error.to_string().contains("eleven_v3 has no speed"),
        "{task}"
    );
    assert_eq!(error["details"][0]["path"], "rate", "{task}");
    assert_eq!(mock.count("Fast v3"), 0);
    Ok(())
}

/// Nothing is spoken, so the provider is never called.
#[tokio::test]
async fn a_node_with_the_default_url_of_openai_starts_and_doctor_warns() -> Result<()> {
    let turn = shared_turn().await?;
    let file = turn.bench.file("providers.toml");
    let config = "[speech.providers.narrator]\nkind = 'openai'\nmodel = 'tts-1'\nvoice = 'alloy'";
    std::fs::write(&file, config)?;
    let options = node().variable("FRAMELANE_CONFIG", &file.to_string_lossy());
    let server = options.start().await?;
    let capabilities = server.api()?.get("/v1/capabilities").await?.body;
    assert!(
        capabilities.to_string().contains("narrator"),
        "{capabilities}"
    );
    let report = options.call(&["doctor"]).await?;
    let is_it = |line: &str| {
        line.starts_with("WARNING speech provider: narrator") && line.contains("2027-01-06")
    };
    assert!(report.lines().any(is_it), "{report}");
    Ok(())
}
