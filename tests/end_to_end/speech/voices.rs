//! Local voices with the real engine and a Piper voice.

use anyhow::{Result, ensure};
use chaos::api::{Api, list};
use chaos::claim::RENDER_LIMIT;
use chaos::node::NodeOptions;
use serde_json::{Value, json};
use tokio::sync::OnceCell;

use super::{
    counter, framelane, models, post, preview_warnings, spoken, warning_codes, with_model, words,
};
use crate::support::server::{node, shared_turn};

pub(super) const VOICE: &str = "en_US-ljspeech-medium";

/// Options with the voice, which is downloaded once.
pub(super) async fn with_voice(options: NodeOptions) -> Result<NodeOptions> {
    static PULLED: OnceCell<()> = OnceCell::const_new();
    let pull = async || {
        let done = framelane(models().await?)
            .args(["models", "pull", VOICE])
            .output()
            .await?;
        ensure!(done.status.success(), "{done:?}");
        Ok(())
    };
    PULLED.get_or_try_init(pull).await?;
    with_model(options.with("SPEECH__MODEL", &"off")).await
}

/// A captioned scene for each text.
fn narrated(texts: &[&str]) -> Value {
    let scenes = texts.iter().enumerate().map(|(index, text)| {
        json!({"type": "scene", "elements": [
            {"type": "audio", "id": index.to_string(), "speech": {"text": text}},
            {"type": "text", "transcript_source": index.to_string(), "max_words": 3},
        ]})
    });
    json!({"width": 320, "height": 180, "frame_rate": 10, "elements": Vec::from_iter(scenes)})
}

async fn rendered(api: &Api, composition: &Value) -> Result<Value> {
    api.completed(&api.submit(composition).await?, RENDER_LIMIT)
        .await
}

#[tokio::test]
async fn markup_is_not_shown_and_its_pauses_are_kept() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = with_voice(node()).await?.start().await?;
    let api = server.api()?;
    let text = r#"[whispers] A **big** sale. <break time="2s"/> Go."#;
    let task = spoken(&api, &json!({"text": text, "markup": true})).await?;
    assert_eq!(warning_codes(&task), ["words_omitted"]);
    assert_eq!(task["warnings"][0]["path"], "text");
    let transcript = words(&api, &task).await?;
    assert_eq!(transcript["text"], "A big sale. Go.");
    let time = |word: usize, edge: &str| transcript["words"][word][edge].as_i64().unwrap_or(0);
    assert!(
        (1900..2700).contains(&(time(3, "start") - time(2, "end"))),
        "{transcript}"
    );
    let parsed = spoken(&api, &json!({"text": "**Go**"})).await?;
    assert_eq!(words(&api, &parsed).await?["text"], "Go");
    let literal = spoken(&api, &json!({"text": "[whispers] Go"})).await?;
    assert_eq!(warning_codes(&literal), ["markup_ignored"]);
    Ok(())
}

#[tokio::test]
async fn captions_equal_the_text_and_unreadable_text_is_reported() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = with_voice(node()).await?.start().await?;
    let api = server.api()?;
    let text = "In 1903, Dr. Lee paid $19.99 for **3.5%** of example.com! 🎉 Go.";
    let task = spoken(&api, &json!({"text": text, "markup": false})).await?;
    assert_eq!(task["warnings"], json!([]), "{task}");
    let transcript = words(&api, &task).await?;
    assert_eq!(transcript["text"], text);
    let times = list(&transcript["words"])
        .iter()
        .flat_map(|word| [&word["start"], &word["end"]]);
    let times: Vec<i64> = times.filter_map(Value::as_i64).collect();
    assert!(
        times.is_sorted() && times[11] - times[10] > 900,
        "{transcript}"
    );
    let audio = api
        .bytes(task["output"]["url"].as_str().unwrap_or_default())
        .await?;
    let after_last_word = i64::try_from(audio.len())? * 1000 / 44_100 - times[times.len() - 1];
    assert!(audio.starts_with(b"RIFF") && (0..1000).contains(&after_last_word));
    assert_eq!(task["output"]["thumbnail_url"], Value::Null);

    let speech = json!({"text": "New York has SQL.", "pronunciations": {"New York": "Gotham", "SQL": "the sequel"}});
    let replaced = words(&api, &spoken(&api, &speech).await?).await?;
    let forms = list(&replaced["words"]).iter().map(|word| &word["spoken"]);
    assert_eq!(Vec::from_iter(forms), ["Gotham", "", "has", "the sequel."]);
    assert!(
        transcript["words"][5]["spoken"]
            .to_string()
            .contains("dollars"),
        "{transcript}"
    );

    let unspoken = spoken(&api, &json!({"text": "Hello Дмитрий"})).await?;
    assert_eq!(unspoken["error"]["code"], "words_unspoken", "{unspoken}");
    let allowed = json!({"text": "Hello 東京", "allow": ["words_unspoken"]});
    assert_eq!(
        warning_codes(&spoken(&api, &allowed).await?),
        ["words_unspoken"]
    );
    for text in ["🎉", "<break/>"] {
        assert_eq!(
            warning_codes(&spoken(&api, &json!({"text": text, "markup": false})).await?),
            ["speech_unreadable"]
        );
    }
    let failed = spoken(&api, &json!({"text": "東京"})).await?;
    assert_eq!(failed["error"]["details"][0]["path"], "text", "{failed}");
    let unknown = post(
        &api,
        "/v1/tasks/speak",
        &json!({"text": "a", "voice": "nobody"}),
    )
    .await?;
    assert!(
        unknown.status == 422 && unknown.body.to_string().contains(VOICE),
        "{}",
        unknown.body
    );
    assert_eq!(
        api.get("/v1/capabilities").await?.body["voices"],
        json!([VOICE])
    );

    let composition = narrated(&["One.", ""]);
    let first = rendered(&api, &composition).await?;
    let before = counter(&api, "voice_characters").await?;
    let second = rendered(&api, &composition).await?;
    assert_eq!(
        counter(&api, "voice_characters").await?,
        before + 4,
        "the cache is off"
    );
    assert_eq!(warning_codes(&first), ["clamped"], "the empty scene");
    assert!(first["output"]["sha256"].is_string());
    assert_eq!(first["output"]["sha256"], second["output"]["sha256"]);
    Ok(())
}

#[tokio::test]
async fn a_misreading_is_cached_with_its_warning_and_older_recordings_are_not_used() -> Result<()> {
    let turn = shared_turn().await?;
    let options = with_voice(node().segment_cache(1 << 30)).await?;
    // The English model with Arabic phonemes.
    let model = models().await?.join(format!("voices/{VOICE}.onnx"));
    let mut config: Value =
        serde_json::from_slice(&std::fs::read(model.with_extension("onnx.json"))?)?;
    config["espeak"]["voice"] = json!("ar");
    let directory = turn.bench.file("models");
    std::fs::create_dir_all(directory.join("voices"))?;
    std::fs::copy(model, directory.join("voices/ar_JO-test-medium.onnx"))?;
    std::fs::write(
        directory.join("voices/ar_JO-test-medium.onnx.json"),
        config.to_string(),
    )?;
    let server = options
        .with("SPEECH__DIRECTORY", &directory.display())
        .start()
        .await?;
    let api = server.api()?;
    let speech = json!({"text": "كتب"});
    for _ in 0..2 {
        assert_eq!(
            warning_codes(&spoken(&api, &speech).await?),
            ["speech_mispronounced"]
        );
        assert_eq!(counter(&api, "voice_characters").await?, 3);
    }

    // The name that 6c4bc567 gave it.
    for source in server
        .data_dir()
        .join("objects/segments/default/speech-2")
        .read_dir()?
    {
        for entry in source?.path().read_dir()? {
            let path = entry?.path();
            std::fs::rename(
                &path,
                path.to_string_lossy().replace("/voice-4-", "/voice-3-"),
            )?;
        }
    }
    spoken(&api, &speech).await?;
    assert_eq!(counter(&api, "voice_characters").await?, 6);
    Ok(())
}

#[tokio::test]
async fn pauses_last_as_long_as_the_script_says() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = with_voice(node()).await?.start().await?;
    let api = server.api()?;
    let text = "|One | two. | | Go.|".replace('|', r#"<break time="1s"/>"#);
    let task = spoken(&api, &json!({"text": text, "markup": true, "rate": 1.2})).await?;
    let transcript = words(&api, &task).await?;
    let mut times = vec![0.0];
    for word in list(&transcript["words"]) {
        times.extend(
            ["start", "end"]
                .iter()
                .filter_map(|field| word[field].as_f64()),
        );
    }
    times.extend(
        transcript["audio_duration"]
            .as_f64()
            .map(|seconds| seconds * 1000.0),
    );
    assert_eq!(times.len(), 8, "{transcript}");
    for (gap, expected) in times.chunks(2).zip([1000.0, 1000.0, 2000.0, 1000.0]) {
        assert!(
            (-1.0..400.0).contains(&(gap[1] - gap[0] - expected)),
            "{transcript}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn rows_share_their_common_speech_until_a_purge() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = with_voice(node().slots(3).segment_cache(1 << 30))
        .await?
        .start()
        .await?;
    let api = server.api()?;
    let first = narrated(&["Welcome."]);
    assert_eq!(preview_warnings(&api, &first).await?, ["speech_pending"]);
    let count = if std::env::var_os("FRAMELANE_CASES").is_some() {
        50
    } else {
        3
    };
    let mut template = narrated(&["Welcome.", "{{name}}", "Goodbye."]);
    template["variables"] = json!({"name": {"type": "text"}});
    let rows = Vec::from_iter((10..10 + count).map(|number| json!({"name": number.to_string()})));
    let id = post(
        &api,
        "/v1/batches",
        &json!({"render_request": template, "rows": rows}),
    )
    .await?
    .id()?;
    let mut batch = Value::Null;
    for _ in 0..30 {
        batch = api.get(&format!("/v1/batches/{id}?wait=25")).await?.body;
    }
    assert_eq!(batch["rows"]["completed"], count, "{batch}");
    assert_eq!(counter(&api, "voice_characters").await?, 16 + 2 * count);
    assert_eq!(preview_warnings(&api, &first).await?, [""; 0]);

    let secret = narrated(&["Xylophone."]);
    let render = rendered(&api, &secret).await?;
    let id = render["id"].as_str().unwrap_or_default();
    let has = async |text: &str, directory: &str| {
        let mut grep = tokio::process::Command::new("grep");
        anyhow::Ok(
            grep.args(["-rqs", text])
                .arg(server.data_dir().join(directory))
                .status()
                .await?
                .success(),
        )
    };
    let own = format!("objects/jobs/{id}");
    assert!(has("Xylophone", "objects").await? && has("WAVEfmt", &own).await?);
    assert_eq!(
        api.request("POST", &format!("/v1/renders/{id}/purge"), &[], None)
            .await?
            .status,
        200
    );
    assert!(!has("Xylophone", "objects").await? && !has("WAVEfmt", &own).await?);
    assert_eq!(preview_warnings(&api, &secret).await?, ["speech_pending"]);
    Ok(())
}

#[tokio::test]
async fn the_audio_of_a_text_does_not_depend_on_the_texts_before_it() -> Result<()> {
    let turn = shared_turn().await?;
    let server = with_voice(node().slots(1).segment_cache(0))
        .await?
        .start()
        .await?;
    // After "have", eSpeak NG expects a participle.
    let texts = [(0, "I have"), (2, "read it. Now"), (5, "to")];
    let mut elements =
        texts.map(|(time, text)| json!({"type": "audio", "time": time, "speech": {"text": text}}));
    let mut outputs = Vec::new();
    for _ in 0..2 {
        let request = json!({"output_format": "wav", "elements": elements});
        outputs.push(std::fs::read(
            &turn.bench.rendered(&server.api()?, &request).await?.file,
        )?);
        elements.reverse();
    }
    assert!(outputs[0] == outputs[1]);
    Ok(())
}
