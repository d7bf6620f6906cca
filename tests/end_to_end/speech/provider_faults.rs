//! Providers that hang, restart, or return other audio. The experiment `provider-fails` has outages and rate limits.

use std::time::Duration;

use anyhow::Result;
use chaos::claim::RENDER_LIMIT;
use chaos::client::{Client, Sent};
use chaos::node::NodeOptions;
use chaos::provider::{NAME, Provider};
use serde_json::{Value, json};

use super::super::observe::wait_until;
use super::{counter, ffmpeg, spoken, warning_codes};
use crate::support::server::{node, shared_turn};

pub(super) fn options(provider: &Provider, settings: &[(&str, &str)]) -> NodeOptions {
    let options = provider.configure(node().segment_cache(1 << 30), settings);
    options
        .with("SPEECH__MODEL", &"off")
        .with("SPEECH__VOICE", &"off")
}

fn narrated(texts: &[&str]) -> Value {
    let elements = texts
        .iter()
        .map(|text| json!({"type": "audio", "speech": {"text": text, "provider": NAME}}));
    json!({"output_format": "wav", "elements": Vec::from_iter(elements)})
}

#[tokio::test]
async fn a_hung_call_blocks_only_speech_and_counts_after_a_cancel() -> Result<()> {
    let _turn = shared_turn().await?;
    let provider = Provider::start().await?;
    let server = options(&provider, &[])
        .with("MEDIA__FETCHES", &1)
        .start()
        .await?;
    let api = server.api()?;
    provider.account().hangs = 2;
    let composition = narrated(&["one", "two", "six"]);
    let id = api.submit(&composition).await?;
    wait_until("two calls hang", async || {
        Ok(provider.account().active() == 2)
    })
    .await?;

    let client = Client::open(server.api()?);
    let audio = include_bytes!("../../media/speech.opus").to_vec();
    let Sent::Arrived(upload) = client.upload("audio/ogg", audio).await? else {
        anyhow::bail!("the upload was rejected");
    };
    let elements = json!([
        {"type": "audio", "source_url": upload["source_url"], "duration": "end"},
        {"type": "audio", "time": 2, "speech": {"text": "After the end", "provider": NAME}},
    ]);
    let other = api
        .submit(&json!({"output_format": "wav", "duration": 1, "allow": ["speech_cut_off"], "elements": elements}))
        .await?;
    assert_eq!(
        warning_codes(&api.completed(&other, RENDER_LIMIT).await?),
        ["element_after_end", "speech_cut_off"]
    );

    api.cancel(&id).await?;
    wait_until("the calls that were sent count", async || {
        Ok(counter(&api, "provider_characters").await? == 6)
    })
    .await?;
    api.completed(&api.submit(&composition).await?, RENDER_LIMIT)
        .await?;
    assert_eq!(provider.account().accepted.len(), 5);
    assert_eq!(counter(&api, "provider_characters").await?, 15);
    Ok(())
}

#[tokio::test]
async fn restarts_of_the_node_and_the_provider_cost_nothing() -> Result<()> {
    let _turn = shared_turn().await?;
    let mut provider = Provider::start().await?;
    let mut server = options(&provider, &[])
        .with("RENDER__DRAIN_TIMEOUT", &"1m")
        .start()
        .await?;
    provider.close().await;
    let unknown = spoken(&server.api()?, &json!({"text": "a", "provider": NAME})).await?;
    assert!(
        unknown["error"].to_string().contains("check its url"),
        "{unknown}"
    );

    provider.listen().await?;
    provider.account().latency = Duration::from_secs(2);
    let paid = server.api()?.submit(&narrated(&["paid"])).await?;
    wait_until("the call is sent", async || {
        Ok(provider.account().accepted.len() == 1)
    })
    .await?;
    server.stop(RENDER_LIMIT).await?;
    provider.close().await;
    server.start_again().await?;
    let api = server.api()?;
    api.completed(&paid, RENDER_LIMIT).await?;

    let waiting = api.submit(&narrated(&["waits"])).await?;
    wait_until("the reason shows", async || {
        Ok(api.render(&waiting).await?["waiting_reason"] == "provider_unavailable")
    })
    .await?;
    provider.account().latency = Duration::ZERO;
    provider.listen().await?;
    api.completed(&waiting, RENDER_LIMIT).await?;
    assert_eq!(provider.account().accepted, ["paid", "waits"]);
    assert_eq!(counter(&api, "provider_characters").await?, 9);
    Ok(())
}

#[tokio::test]
async fn any_format_becomes_a_wav_file_with_its_true_length() -> Result<()> {
    let turn = shared_turn().await?;
    let provider = Provider::start().await?;
    // It is asked for PCM, and ignores that.
    let server = options(&provider, &[]).start().await?;
    let api = server.api()?;
    for (name, encoding, copies) in [
        ("mono.mp3", "-ac 1 -ar 24000", 1),
        ("stereo.mp3", "-ac 2 -ar 44100 -id3v2_version 0", 1),
        ("streamed.wav", "-seekable 0", 1),
        ("float.wav", "-c:a pcm_f32le -seekable 0", 1),
        ("chunks.wav", "-c:a pcm_s24le", 2_u8),
    ] {
        ffmpeg(
            &turn.bench,
            &format!("-f lavfi -i sine=d=3 {encoding}"),
            name,
        )
        .await?;
        provider.account().body = Some(std::fs::read(turn.bench.file(name))?.repeat(copies.into()));
        let task = spoken(&api, &json!({"text": name, "provider": NAME})).await?;
        assert_eq!(task["status"], "completed", "{task}");
        let wav = api
            .bytes(task["output"]["url"].as_str().unwrap_or_default())
            .await?;
        let number = |at: usize| u32::from_le_bytes(wav[at..].as_chunks().0[0]);
        let data = wav.windows(4).position(|name| name == b"data").unwrap_or(0);
        assert_eq!(number(4) as usize, wav.len() - 8, "{name}");
        let seconds = f64::from(number(data + 4)) / f64::from(number(28));
        assert!(
            (seconds - f64::from(3 * copies)).abs() < 0.001,
            "{name}: {seconds}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_recording_that_98efc75b_cached_is_a_hit() -> Result<()> {
    const REQUEST: &str = "6a7d10f33a799a35aa55866ab8c2198867993bb43172352de42dd0009b5a490b";
    let _turn = shared_turn().await?;
    let provider = Provider::start().await?;
    let server = options(&provider, &[("FORMAT", "wav")]).start().await?;
    let settings = format!(r#"["openai","{}/v1","m","v"]"#, provider.url());
    let name = format!(
        "voice-1-{}.json",
        framelane::store::digest(settings.as_bytes())
    );
    let directory = server
        .data_dir()
        .join("objects/segments/default/speech-2")
        .join(REQUEST);
    std::fs::create_dir_all(&directory)?;
    std::fs::write(
        directory.join(name),
        include_bytes!("../../fixtures/recording1.bin"),
    )?;
    let speech = json!({"text": "[sighs] **Main** St., 9am-5pm.", "markup": false, "pronunciations": {"St.": "Street"}, "provider": NAME});
    let task = spoken(&server.api()?, &speech).await?;
    assert_eq!(task["status"], "completed", "{task}");
    assert_eq!(provider.account().accepted, [""; 0]);
    Ok(())
}
