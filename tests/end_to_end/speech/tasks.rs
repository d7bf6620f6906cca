use anyhow::Result;
use chaos::api::list;
use chaos::measure::pictures::{Region, each_rgb};
use serde_json::{Value, json};

use super::super::observe::metric;
use super::{ffmpeg, framelane, models, post, reference, result, server, transcribed};
use crate::support::server::shared_turn;

const TRANSCRIBED: &str = r#"cache_misses_total{cache="transcribe"}"#;

/// The word error rate, and the sorted errors of the starts of the right words.
fn errors(words: &[Value]) -> (f64, Vec<u64>) {
    let plain = |word: &str| {
        word.to_lowercase()
            .replace(|character: char| !character.is_alphanumeric(), "")
    };
    let mut row: Vec<(usize, Vec<u64>)> = (0..=words.len())
        .map(|inserted| (inserted, Vec::new()))
        .collect();
    for (text, start, _) in reference() {
        let above = row.clone();
        row[0].0 += 1;
        for (index, word) in words.iter().enumerate() {
            let (mut cost, mut starts) = above[index].clone();
            if plain(word["text"].as_str().unwrap_or_default()) == plain(&text) {
                starts.push(word["start"].as_i64().unwrap_or(0).abs_diff(start));
            } else {
                cost += 1;
            }
            let skipped =
                [&above[index + 1], &row[index]].map(|(cost, starts)| (cost + 1, starts.clone()));
            row[index + 1] = skipped.into_iter().fold((cost, starts), |best, other| {
                if other.0 < best.0 { other } else { best }
            });
        }
    }
    let (cost, mut starts) = row.pop().unwrap_or_default();
    starts.sort_unstable();
    (cost as f64 / reference().len() as f64, starts)
}

#[tokio::test]
async fn a_transcript_is_accurate_reused_and_purged() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (&turn.bench, turn.bench.origin().await?, server().await?);
    let (api, url) = (server.api()?, origin.url("a.ogg"));
    ffmpeg(bench, "-i tests/media/speech.opus -c copy", "a.ogg").await?;
    let captions = |fields: Value| {
        let mut audio = fields;
        (audio["type"], audio["id"], audio["source_url"]) =
            (json!("audio"), json!("a"), json!(url));
        json!({"width": 160, "height": 90, "frame_rate": 10, "elements": [audio, {"type": "text", "transcript_source": "a"}]})
    };
    let is_pending = async || {
        let body = captions(json!({"in_point": 37}));
        let preview = api
            .request(
                "POST",
                "/v1/preview",
                &[("accept", "application/json")],
                Some(body.to_string()),
            )
            .await?;
        assert_eq!(preview.status, 200, "{}", preview.body);
        anyhow::Ok(preview.body["warnings"][0]["code"] == "transcript_pending")
    };
    assert!(is_pending().await?);
    let trimmed = bench
        .rendered(&api, &captions(json!({"in_point": 36})))
        .await?
        .render
        .clone();
    assert_eq!(
        (metric(&server, TRANSCRIBED).await?, &trimmed["warnings"]),
        (1, &json!([]))
    );
    assert!(!is_pending().await?);

    let task = transcribed(&api, &json!({"source_url": url, "metadata": {"a": "b"}})).await?;
    let (transcript, path) = (
        result(&api, &task).await?,
        format!("/v1/tasks/{}", task["id"].as_str().unwrap()),
    );
    let (word_error, starts) = errors(list(&transcript["words"]));
    assert!(
        word_error <= 0.06
            && starts[starts.len() / 2] <= 120
            && starts[starts.len() * 9 / 10] <= 250,
        "{word_error} {starts:?} {transcript}"
    );
    assert_eq!(
        [
            &transcript["language_code"],
            &task["task_type"],
            &task["metadata"]["a"]
        ],
        ["en", "transcribe", "b"]
    );
    assert_eq!(task["output"]["duration"], transcript["audio_duration"]);
    let cut = captions(json!({"remove_silence": {}, "speed": 2}));
    let direct = bench.rendered(&api, &cut).await?.render.clone();
    assert_eq!(metric(&server, TRANSCRIBED).await?, 2);

    let vtt = api
        .bytes(&format!("{}{path}/download?format=vtt", api.edge()))
        .await?;
    assert!(vtt.starts_with(b"WEBVTT\n\n00:00:0"));
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {
        "name": "transcribe", "arguments": {"task_id": task["id"], "words": true}}});
    let accept = [("accept", "application/json, text/event-stream")];
    let timed = api
        .request("POST", "/mcp", &accept, Some(call.to_string()))
        .await?;
    let word = &transcript["words"][0];
    let seconds = |field: &str| word[field].as_f64().unwrap() / 1000.0;
    let line = format!(
        "{:.3} {:.3} {}",
        seconds("start"),
        seconds("end"),
        word["text"].as_str().unwrap()
    );
    assert!(timed.body.to_string().contains(&line), "{}", timed.body);
    assert_eq!(api.get(&format!("{path}/download")).await?.status, 302);
    let usage = api.get("/v1/workspace/usage").await?.body;
    assert_eq!(usage["task_count"], 1);
    assert!(
        usage["counters"]["transcribed_ms"].as_u64() > Some(0),
        "{usage}"
    );
    for (collection, count) in [
        ("renders", 2),
        ("tasks", 1),
        ("tasks?type=super_resolution", 0),
        ("tasks?status=failed", 0),
        ("tasks?status=ingesting", 0),
    ] {
        assert_eq!(
            list(&api.get(&format!("/v1/{collection}")).await?.body["data"]).len(),
            count,
            "{collection}"
        );
    }
    for other in [
        path.replace("tasks/task", "renders/render"),
        format!(
            "/v1/tasks/{}",
            direct["id"].as_str().unwrap().replace("render", "task")
        ),
    ] {
        assert_eq!(api.get(&other).await?.status, 404);
    }

    assert_eq!(
        post(&api, &format!("{path}/purge"), &json!({}))
            .await?
            .status,
        200
    );
    assert_eq!(
        api.get(&format!("{path}/download?format=srt"))
            .await?
            .status,
        410
    );
    assert!(is_pending().await?);
    let again = transcribed(&api, &json!({"source_url": url, "language": "en-US"})).await?;
    assert_eq!(
        (
            result(&api, &again).await?,
            metric(&server, TRANSCRIBED).await?
        ),
        (transcript, 4)
    );
    let boosted = json!({"source_url": url, "language": "en", "word_boost": ["framelane"]});
    transcribed(&api, &boosted).await?;
    assert_eq!(metric(&server, TRANSCRIBED).await?, 6);
    Ok(())
}

#[tokio::test]
async fn without_speech_there_are_no_words_and_a_warning() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (&turn.bench, turn.bench.origin().await?, server().await?);
    let api = server.api()?;
    for (name, input) in [
        ("silence.wav", "-f lavfi -i anullsrc=d=5"),
        ("music.mp3", "-i docs/examples/media/music.mp3 -c copy"),
    ] {
        ffmpeg(bench, input, name).await?;
        let task = transcribed(&api, &json!({"source_url": origin.url(name)})).await?;
        assert_eq!(result(&api, &task).await?["words"], json!([]));
        assert_eq!(
            [&task["warnings"][0]["code"], &task["warnings"][0]["path"]],
            ["captions_empty", "source_url"]
        );
    }
    ffmpeg(bench, "-f lavfi -i color=d=1", "mute.mp4").await?;
    let task = transcribed(&api, &json!({"source_url": origin.url("mute.mp4")})).await?;
    assert_eq!(task["error"]["details"][0]["path"], "source_url", "{task}");
    Ok(())
}

#[tokio::test]
async fn a_clip_is_cut_and_captioned_from_the_command_line() -> Result<()> {
    let turn = shared_turn().await?;
    let (file, models) = (turn.bench.file("out.mp4"), models().await?);
    let done = framelane(models)
        .args([
            "render",
            "tests/end_to_end/speech/talking-clip.json",
            "--json",
            "-o",
        ])
        .arg(&file)
        .output()
        .await?;
    let render: Value = serde_json::from_slice(&done.stdout)?;
    assert_eq!(
        (
            &render["warnings"],
            list(&render["cuts"][0]["removed"]).len()
        ),
        (&json!([]), 2),
        "{render}"
    );
    let mut highlighted = Vec::new();
    let look = |_, frame: &[u8]| {
        highlighted.push(
            frame
                .chunks(3)
                .filter(|pixel| pixel[0] > 240 && (200..230).contains(&pixel[1]) && pixel[2] < 40)
                .count()
                > 200,
        );
        Ok(())
    };
    each_rgb(
        &file,
        Region {
            x: 108,
            y: 1280,
            width: 864,
            height: 50,
        },
        look,
    )
    .await?;
    assert!(
        highlighted.iter().filter(|is| **is).count() * 2 > highlighted.len(),
        "{highlighted:?}"
    );

    let done = framelane(models)
        .args([
            "transcribe",
            "docs/examples/media/question-1.mp3",
            "--language",
            "en",
            "--format",
            "srt",
        ])
        .output()
        .await?;
    assert!(
        String::from_utf8_lossy(&done.stdout).contains("\nWhat is the capital of Australia?\n"),
        "{done:?}"
    );
    Ok(())
}

#[tokio::test]
async fn a_long_word_boost_keeps_its_first_terms_and_warns() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    ffmpeg(&turn.bench, "-i tests/media/speech.opus -t 3", "a.wav").await?;
    let server = server().await?;
    let api = server.api()?;
    let transcribe = async |count: usize| {
        let terms = Vec::from_iter((0..count).map(|term| format!("Szczebrzeszyn{term}")));
        let body =
            json!({"source_url": origin.url("a.wav"), "language": "en", "word_boost": terms});
        let task = transcribed(&api, &body).await?;
        anyhow::Ok((task["warnings"].clone(), result(&api, &task).await?))
    };
    let (warnings, truncated) = transcribe(100).await?;
    assert_eq!(warnings[0]["path"], "word_boost", "{warnings}");
    let message = warnings[0]["message"].as_str().unwrap();
    let omitted: usize = message
        .split(' ')
        .find_map(|word| word.parse().ok())
        .unwrap();
    // Equal confidences show that the engine had the same prompt.
    assert_eq!(transcribe(100 - omitted).await?, (json!([]), truncated));
    Ok(())
}

#[tokio::test]
async fn each_excerpt_has_its_own_language_with_a_warm_cache() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let [english, spanish] = ["en_US", "es_MX"].map(|locale| {
        format!("-t 12 -i /usr/share/asterisk/sounds/{locale}_f_Allison/demo-nogo.wav")
    });
    ffmpeg(
        bench,
        &format!("{english} {spanish} -filter_complex [1]adelay=30s[v];[0][v]amix=normalize=0"),
        "both.wav",
    )
    .await?;
    let origin = bench.origin().await?;
    let server = server().await?;
    let api = server.api()?;
    let mut outputs = Vec::new();
    for (start, language) in [(0, None), (30, None), (30, Some("es"))] {
        let composition = json!({"width": 320, "height": 180, "frame_rate": 5, "elements": [
            {"type": "audio", "id": "a", "source_url": origin.url("both.wav"), "in_point": start, "duration": 4},
            {"type": "text", "transcript_source": "a", "language": language, "y": "50%"},
        ]});
        outputs.push(bench.rendered(&api, &composition).await?.render["output"]["sha256"].clone());
    }
    assert_eq!(outputs[1], outputs[2]);
    assert_eq!(metric(&server, TRANSCRIBED).await?, 2);
    Ok(())
}

#[tokio::test]
async fn a_script_gives_its_words_the_times_of_the_transcript() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    ffmpeg(&turn.bench, "-i tests/media/speech.opus -t 6.6", "a.wav").await?;
    let server = server().await?;
    let api = server.api()?;
    let mut body = json!({"source_url": origin.url("a.wav"), "language": "en"});
    let heard = result(&api, &transcribed(&api, &body).await?).await?;
    let [first, last] = [
        "Morning comes slowly 2 this green Meadowe!",
        "A big rabbit wakes up.",
    ];
    body["script"] = format!("{first} The reader has skipped this sentence. {last}").into();
    let task = transcribed(&api, &body).await?;
    assert_eq!(super::warning_codes(&task), ["script_mismatch"]);
    let scripted = result(&api, &task).await?;
    assert_eq!(scripted["text"], format!("{first} {last}"));
    for index in 0..12 {
        assert_eq!(
            scripted["words"][index]["start"], heard["words"][index]["start"],
            "{heard}"
        );
    }
    body["script"] = format!("HOST: **{first}** [Music]\n{last}").into();
    body["markup"] = true.into();
    let task = transcribed(&api, &body).await?;
    assert_eq!(super::warning_codes(&task), ["words_omitted"]);
    assert_eq!(result(&api, &task).await?["text"], scripted["text"]);
    Ok(())
}

#[tokio::test]
async fn an_opening_in_another_language_gets_its_words() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let [english, spanish] = [("en_US", 3), ("es_MX", 17)].map(|(locale, seconds)| {
        format!("-t {seconds} -i /usr/share/asterisk/sounds/{locale}_f_Allison/demo-instruct.wav")
    });
    let arguments = format!("{english} {spanish} -filter_complex concat=2:0:1");
    ffmpeg(bench, &arguments, "both.wav").await?;
    let origin = bench.origin().await?;
    let server = server().await?;
    let api = server.api()?;
    let task = transcribed(&api, &json!({"source_url": origin.url("both.wav")})).await?;
    let transcript = result(&api, &task).await?;
    let text = transcript["text"].as_str().unwrap();
    // Contractions and punctuation differ between CPUs.
    let words = transcript["words"].as_array().unwrap().iter();
    let opening = words.filter(|word| word["start"].as_u64() < Some(3000));
    let opening = Vec::from_iter(opening.filter_map(|word| word["text"].as_str())).join(" ");
    assert!(
        opening.contains("If you") && opening.contains("like to") && text.contains("usted desea"),
        "{transcript}"
    );
    Ok(())
}
