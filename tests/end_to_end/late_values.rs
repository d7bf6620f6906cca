//! `format_source`, `phrase`, `fit_speed` and keywords, against `FFmpeg` and against requests with the numbers written out.

use anyhow::{Result, ensure};
use chaos::api::{Api, list};
use chaos::claim::{Bench, RENDER_LIMIT};
use chaos::client::Client;
use chaos::measure::probe::{probe, stream};
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};

use super::observe::until_finished;
use crate::support::clips::{self, decoded_numbers, decoded_sound, numbered_clip, vfr_clip};
use crate::support::server::{node, shared_turn};

fn ffmpeg(bench: &Bench, arguments: &str, name: &str) {
    clips::ffmpeg(
        &Vec::from_iter(arguments.split_whitespace()),
        &[],
        &bench.file(name),
    );
}

fn with(object: &Value, fields: &Value) -> Value {
    let mut object = object.clone();
    for (name, value) in fields.as_object().into_iter().flatten() {
        object[name] = value.clone();
    }
    object
}

fn codes(body: &Value) -> Vec<&str> {
    list(&body["warnings"])
        .iter()
        .filter_map(|warning| warning["code"].as_str())
        .collect()
}

async fn preview(api: &Api, request: &Value) -> Result<Value> {
    let accept = [("accept", "application/json")];
    let response = api
        .request("POST", "/v1/preview", &accept, Some(request.to_string()))
        .await?;
    ensure!(response.status == 200, "{}", response.body);
    Ok(response.body)
}

#[tokio::test]
async fn the_output_has_the_displayed_size_and_rate_of_its_source() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;
    ffmpeg(bench, "-f lavfi -i testsrc2=90x160:24:0.25", "portrait.mp4");
    let portrait = bench.file("portrait.mp4");
    ffmpeg(
        bench,
        &format!("-i {} -c copy -metadata:s:v rotate=90", portrait.display()),
        "rotated.mp4",
    );
    ffmpeg(
        bench,
        "-f lavfi -i testsrc2=120x90:25:0.2 -vf setsar=4/3",
        "anamorphic.mp4",
    );
    ffmpeg(
        bench,
        "-f lavfi -i testsrc=101x75:30000/1001:0.2 -pix_fmt yuv444p",
        "odd.mp4",
    );
    vfr_clip(bench.scratch(), "vfr.mp4", 51);
    for (name, width, height, rate) in [
        ("portrait.mp4", 90_u64, 160_u64, "24/1"),
        ("rotated.mp4", 160, 90, "24/1"),
        ("anamorphic.mp4", 160, 90, "25/1"),
        ("odd.mp4", 101, 75, "30000/1001"),
        ("vfr.mp4", 160, 88, "30/1"),
    ] {
        let request = json!({"duration": 0.2, "elements": [
            {"type": "text", "text": "Size", "font_size": "5vmin", "duration": "end"},
            {"type": "video", "id": "clip", "source_url": origin.url(name)}]});
        let late = bench
            .rendered(&api, &with(&request, &json!({"format_source": "clip"})))
            .await?;
        let probed = probe(&late.file).await?;
        let video = stream(&probed, "video").unwrap();
        assert_eq!(
            json!([video["width"], video["height"], video["r_frame_rate"]]),
            json!([width.next_multiple_of(2), height.next_multiple_of(2), rate]),
            "{name}"
        );
        let format = json!({"width": width, "height": height, "frame_rate": rate});
        let written = bench.rendered(&api, &with(&request, &format)).await?;
        for field in [
            "/output/sha256",
            "/frames",
            "/composition/frame_rate",
            "/warnings",
        ] {
            assert_eq!(
                late.render.pointer(field),
                written.render.pointer(field),
                "{name}"
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn batches_windows_and_purged_renders_have_the_format_of_their_source() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let mut server = node().start().await?;
    let client = Client::open(server.api()?);
    let api = client.api();
    ffmpeg(
        &turn.bench,
        "-f lavfi -i testsrc2=180x320:5:0.4",
        "portrait.mp4",
    );
    ffmpeg(
        &turn.bench,
        "-f lavfi -i testsrc2=160x120:5:0.4",
        "landscape.mp4",
    );
    let template = json!({"variables": {"url": {"type": "url"}}, "format_source": "clip",
        "elements": [{"type": "video", "id": "clip", "source_url": "{{url}}"}]});
    let rows = ["portrait.mp4", "landscape.mp4"].map(|name| json!({"url": origin.url(name)}));
    let batch = client
        .make(
            "/v1/batches",
            &json!({"render_request": template, "rows": rows}),
        )
        .await?;
    until_finished(api, &format!("/v1/batches/{batch}")).await?;
    let mut renders = client.list("/v1/renders").await?;
    renders.sort_by_key(|render| render["batch"]["row"].as_u64());
    let size = |object: &Value| json!([object["width"], object["height"]]);
    assert_eq!(size(&renders[0]["output"]), json!([180, 320]));
    assert_eq!(size(&renders[1]["output"]), json!([160, 120]));

    let portrait = with(&template, &json!({"values": rows[0]}));
    let project = client
        .make("/v1/projects", &json!({"render_request": template}))
        .await?;
    let window = json!({"values": rows[0], "window": {"from": 0.2}, "width": 90});
    let reduced = client
        .make(&format!("/v1/projects/{project}/preview"), &window)
        .await?;
    let reduced = api.completed(&reduced, RENDER_LIMIT).await?;
    assert_eq!(size(&reduced["output"]), json!([90, 160]));

    let without_size = with(
        &portrait,
        &json!({"format_source": null, "render_scale": 0.1}),
    );
    for (fields, canvas, output) in [
        (json!({}), [18, 32], [18, 32]),
        (json!({"values": rows[1]}), [1280, 720], [128, 72]),
        (
            json!({"width": 1280, "height": 720}),
            [1280, 720],
            [128, 72],
        ),
    ] {
        let request = with(&without_size, &fields);
        assert_eq!(codes(&preview(api, &request).await?), [""; 0]);
        let render = &turn.bench.rendered(api, &request).await?.render;
        assert_eq!(codes(render), [""; 0]);
        assert_eq!(size(&render["composition"]), json!(canvas));
        assert_eq!(size(&render["output"]), json!(output));
    }

    let id = renders[0]["id"].as_str().unwrap();
    assert_eq!(
        client
            .call("POST", &format!("/v1/renders/{id}/purge"), None)
            .await?
            .status,
        200
    );
    server.kill().await?;
    server.start_again().await?;
    let purged = server.api()?.render(id).await?;
    assert_eq!(size(&purged["composition"]), json!([180, 320]));
    assert_eq!(purged["composition"]["frame_rate"], 5);
    Ok(())
}

#[tokio::test]
async fn a_fitted_clip_fills_its_duration_and_keeps_its_pitch() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    numbered_clip(bench.scratch(), "numbers.mp4", "5", 15, &[]);
    ffmpeg(
        bench,
        "-f lavfi -i aevalsrc=sin(2*PI*440*t)*(0.2+0.7*gt(t\\,2.975)):d=3:s=48000",
        "tone.wav",
    );
    for seconds in [2, 5] {
        let request = json!({"format_source": "clip", "frame_rate": 10, "elements": [
            {"type": "video", "id": "clip", "source_url": origin.url("numbers.mp4"), "duration": seconds, "fit_speed": {}},
            {"type": "audio", "source_url": origin.url("tone.wav"), "duration": "end", "fit_speed": {"min": 0.5}}]});
        let output = bench.rendered(&server.api()?, &request).await?;
        let numbers = decoded_numbers(&output.file);
        assert_eq!(numbers.len(), 10 * seconds);
        assert_eq!([numbers[0], numbers[numbers.len() - 1]], [0, 14]);
        let left = Vec::from_iter(decoded_sound(&output.file).into_iter().step_by(2));
        let hertz = left[24_000..72_000]
            .windows(2)
            .filter(|pair| pair[0] < 0.0 && pair[1] >= 0.0)
            .count();
        assert!(hertz.abs_diff(440) <= 4, "{hertz} Hz");
        let tone = left[24_000..72_000].iter().copied().fold(0.0, f32::max);
        let click = left.iter().rposition(|sample| sample.abs() > 1.5 * tone);
        assert!(
            click.is_some_and(|click| click.abs_diff(48_000 * seconds) <= 1440),
            "{seconds} s: {click:?}"
        );
    }
    for (min, expected) in [(1.0, &[][..]), (0.9, &["duration_exceeds_source"])] {
        let request = json!({"output_format": "wav", "elements": [
            {"type": "audio", "source_url": origin.url("tone.wav"), "duration": 5, "fit_speed": {"min": min}}]});
        assert_eq!(
            codes(&bench.rendered(&server.api()?, &request).await?.render),
            expected
        );
    }
    Ok(())
}

/// Whole tenths of a second and powers of two make the expected numbers exact.
#[tokio::test]
async fn a_render_equals_that_with_the_numbers_written_out() -> Result<()> {
    const WORDS: [&str; 8] = [
        "red", "green", "blue", "white", "gold", "pink", "grey", "teal",
    ];
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().with("RENDER__FRAME_DIGESTS", &true).start().await?;
    let api = server.api()?;
    ffmpeg(bench, "-f lavfi -i testsrc2=54x96:10:1.2", "clip.mp4");
    ffmpeg(
        bench,
        "-f lavfi -i anoisesrc=d=1.6:a=0.2:seed=1",
        "voice.wav",
    );
    let cues = WORDS.iter().zip(0..).map(|(word, index)| {
        let [start, end] = [index, index + 1].map(|edge| f64::from(edge) / 5.0);
        format!("00:{start:06.3} --> 00:{end:06.3}\n{word}\n\n")
    });
    std::fs::write(
        bench.file("voice.vtt"),
        format!("WEBVTT\n\n{}", cues.collect::<String>()),
    )?;
    let word = |index: u32| WORDS[index as usize];
    let seconds = |tenths: u32| f64::from(tenths) / 10.0;
    let mut runner = TestRunner::default();
    let cases = (
        0..4_u32,
        0..2_u32,
        prop::sample::select(vec![1_u32, 2, 4]),
        2..5_u32,
        5..8_u32,
        0..2_u32,
    );
    for _ in 0..8 {
        let case = cases.new_tree(&mut runner).unwrap().current();
        let (start, skipped, tenths_per_word, first, second, offset) = case;
        let start_of = |index: u32| start + (index - skipped) * tenths_per_word;
        let cut = start_of(first + 1) + offset;
        let request = |format: Value,
                       voice: Value,
                       clip: Value,
                       title: Value,
                       durations: [Value; 2]| {
            let voice = with(
                &voice,
                &json!({"type": "audio", "id": "voice", "source_url": origin.url("voice.wav"),
                "time": seconds(start), "in_point": seconds(2 * skipped), "duration": seconds(start_of(8) - start)}),
            );
            let clip = with(
                &clip,
                &json!({"type": "video", "id": "clip", "source_url": origin.url("clip.mp4"), "duration": "end"}),
            );
            with(
                &format,
                &json!({"transitions": [{"type": "cross_dissolve", "duration": 0.2}], "elements": [
                {"type": "text", "captions_url": origin.url("voice.vtt"), "follow": "voice", "font_size": "20vmin"},
                {"type": "text", "text": "!", "font_size": "30vmin", "y": "20%", "time": title, "duration": 0.3},
                {"type": "scene", "duration": durations[0], "elements": [clip]},
                {"type": "scene", "duration": durations[1], "background_color": "navy"},
                voice]}),
            )
        };
        let late = request(
            json!({"format_source": "clip"}),
            json!({"fit_speed": {"min": 0.5}}),
            json!({"fit_speed": {}}),
            json!({"with": "voice", "phrase": word(second)}),
            [first, second].map(
                |index| json!({"until": "voice", "phrase": word(index), "offset": seconds(offset)}),
            ),
        );
        let written = request(
            json!({"width": 54, "height": 96, "frame_rate": 10}),
            json!({"speed": 2.0 / f64::from(tenths_per_word)}),
            json!({"speed": f64::from(12_000_u32.div_ceil(cut).clamp(500, 2000)) / 1000.0}),
            json!(seconds(start_of(second))),
            [cut, start_of(second + 1) + offset - cut].map(|tenths| json!(seconds(tenths))),
        );
        let ids = [api.submit(&late).await?, api.submit(&written).await?];
        let outputs = [
            bench.collected(&api, &ids[0]).await?,
            bench.collected(&api, &ids[1]).await?,
        ];
        let frames = api.frames(&ids[1]).await?;
        assert_eq!(api.frames(&ids[0]).await?, frames, "{case:?}");
        assert!(
            decoded_sound(&outputs[0].file) == decoded_sound(&outputs[1].file),
            "{case:?}"
        );
        let image = preview(&api, &with(&late, &json!({"at": seconds(cut)}))).await?;
        assert_eq!(image["frame_digests"][0], frames[cut as usize], "{case:?}");
    }
    Ok(())
}

#[tokio::test]
async fn keywords_are_drawn_as_the_words_of_a_text() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;
    let cue = "Free tour, AWAY from free fees!";
    std::fs::write(
        turn.bench.file("cues.srt"),
        format!("00:00:00,000 --> 00:00:03,000\n{cue}\n"),
    )?;
    let free = json!({"word": "free", "style": {"color": "gold", "font_size": 60}});
    let away = json!({"word": "away from", "style": {"italic": true, "underline": true}});
    let timed = cue.split(' ').zip(0..).map(|(word, index)| json!({"text": word, "start": f64::from(index) / 2.0, "end": f64::from(index + 1) / 2.0}));
    let timed = Value::from_iter(timed);
    for fields in [
        json!({}),
        json!({"text_fit": "shrink", "height": 50, "text_decoration": "underline"}),
        json!({"max_words": 3, "text_transform": "uppercase", "word_animation": {"style": "color", "color": "red"}}),
    ] {
        let style = with(
            &fields,
            &json!({"type": "text", "duration": 3, "font_size": 30}),
        );
        let captions = with(
            &style,
            &json!({"captions_url": origin.url("cues.srt"), "words": [away, {"word": "absent"}, free]}),
        );
        let mut text = with(&style, &json!({"text": cue, "words": [free, away, free]}));
        if text["word_animation"].is_object() {
            text["word_animation"]["words"] = timed.clone();
        }
        let request = |element| json!({"width": 320, "height": 180, "at": [0.3, 1.3, 2.8], "elements": [element]});
        let found = preview(&api, &request(captions)).await?;
        let expected = preview(&api, &request(text)).await?;
        assert_eq!(
            found["frame_digests"], expected["frame_digests"],
            "{fields}"
        );
        assert_eq!(codes(&found), codes(&expected));
    }
    Ok(())
}
