//! The compositions that the claims are tried with.

use anyhow::Result;
use serde_json::{Value, json};

use crate::fixture;
use crate::origin::Origin;

/// The minimal example of the contract, its source at `clip`.
pub fn minimal(clip: &str) -> Value {
    json!({
        "width": 1920, "height": 1080, "duration": 10.0, "frame_rate": 30, "output_format": "mp4",
        "elements": [
            {"type": "video", "id": "clip1", "source_url": clip,
             "time": 0, "in_point": 0, "out_point": 10},
            {"type": "text", "id": "title", "text": "Hello World", "time": 0, "duration": 5,
             "x": "50%", "y": "50%", "font_size": 72, "text_color": "#ffffff"},
        ],
    })
}

/// `clip` shown from `in_point` (a decimal) on, filling the canvas.
pub fn excerpt(clip: &str, in_point: f64, frames: u64, rate: &Rate) -> Value {
    json!({
        "width": 320, "height": 180,
        "duration": rate.duration(frames), "frame_rate": rate.value(),
        "elements": [{"type": "video", "id": "numbered", "source_url": clip, "in_point": in_point}],
    })
}

/// An output rate as a client writes it.
#[derive(Debug, Clone, Copy)]
pub struct Rate(pub u32);

impl Rate {
    fn value(self) -> Value {
        json!(self.0)
    }

    /// The length of so many frames in seconds.
    #[expect(clippy::cast_precision_loss, reason = "test renders are short")]
    fn duration(self, frames: u64) -> f64 {
        frames as f64 / f64::from(self.0)
    }
}

/// Pictures and sound of `clip` for `seconds`, a moving tower of work: the clip over and
/// over, a translucent turned copy over it, a title.
pub fn busy(clip: &str, size: (u32, u32), seconds: u32) -> Value {
    let mut elements = Vec::new();
    let mut start = 0;
    while start < seconds {
        let length = (seconds - start).min(5);
        elements.push(json!({
            "type": "video", "id": format!("base-{start}"), "source_url": clip,
            "time": start, "out_point": length,
        }));
        elements.push(json!({
            "type": "video", "id": format!("inset-{start}"), "source_url": clip,
            "time": start, "out_point": length, "volume": 0, "z_index": 1, "opacity": 70,
            "width": "40%", "height": "40%", "x": "75%", "y": "30%", "z_rotation": 8,
        }));
        start += length;
    }
    elements.push(json!({
        "type": "text", "id": "title", "text": "Frames in, frames out", "duration": seconds,
        "y": "85%", "font_size": size.1 / 12, "z_index": 2,
    }));
    json!({
        "width": size.0, "height": size.1, "duration": seconds, "frame_rate": 30,
        "elements": elements,
    })
}

/// One second for each kind of segment under `rate_control: auto`: footage, a moving photo, graphics that stop halfway, and
/// moving graphics.
pub fn mixed_content(clip: &str, photo: &str, (width, height): (u32, u32)) -> Value {
    let title = |time: u32, moving: f64| {
        json!({"type": "text", "text": "Title", "time": time, "duration": 1, "font_size": height / 4,
            "keyframes": {"x": [{"time": 0, "value": width / 4}, {"time": moving, "value": width / 2}]}})
    };
    json!({"width": width, "height": height, "background_color": "teal", "elements": [
        {"type": "video", "source_url": clip, "duration": 1},
        {"type": "image", "source_url": photo, "time": 1, "duration": 1, "motion": [{"type": "ken_burns_in"}]},
        title(2, 0.5),
        title(3, 1.0),
    ]})
}

/// [`busy`] with smart copy, and the inset and the title only in parts: copied segments alternate with conformed ones.
///
/// # Errors
/// When ffmpeg cannot write the clip that qualifies, `copied.mp4` beside `clip.mp4` at `origin`.
pub async fn partly_copied(
    origin: &Origin,
    (width, height): (u32, u32),
    seconds: u32,
) -> Result<Value> {
    let [clip, copied] =
        ["clip.mp4", "copied.mp4"].map(|name| origin.root().join(name).display().to_string());
    let options = format!(
        "-s {width}x{height} -r 30 -g 15 -preset veryfast -ac 2 -colorspace bt709 -color_range tv"
    );
    fixture::write(
        ["-v", "error", "-y", "-i", &clip]
            .into_iter()
            .chain(options.split(' '))
            .chain([&*copied]),
    )
    .await?;
    let mut composition = busy(&origin.url("copied.mp4"), (width, height), seconds);
    composition["encoding"] = json!({"smart_copy": true});
    for element in composition["elements"]
        .as_array_mut()
        .into_iter()
        .flatten()
        .filter(|element| element["z_index"].is_u64())
    {
        element["duration"] = 2.9.into();
    }
    Ok(composition)
}

/// `clip`, which lasts 10 s, over and over for `seconds`, with a title: a long video as clients make them.
pub fn long_clip(clip: &str, size: (u32, u32), seconds: u32) -> Value {
    let clips = (0..seconds).step_by(10).map(|time| {
        let length = (seconds - time).min(10);
        json!({"type": "video", "source_url": clip, "time": time, "out_point": length})
    });
    let title = json!({
        "type": "text", "text": "A long video", "duration": seconds, "y": "85%",
        "font_size": size.1 / 12, "z_index": 1, "keyframes": drift(),
    });
    let elements: Vec<Value> = clips.chain([title]).collect();
    json!({
        "width": size.0, "height": size.1, "duration": seconds, "frame_rate": 30,
        "elements": elements,
    })
}

/// Keyframes that make every frame differ, so that none is skipped and no segment is reused.
pub(crate) fn drift() -> Value {
    json!({"x": [{"time": 0, "value": "49%"}, {"time": "100%", "value": "51%"}]})
}

/// One plain colour with a word on it for `seconds`, at a size that gives an encoder some work.
pub fn plain_for(word: &str, seconds: u32) -> Value {
    json!({
        "width": 640, "height": 360, "duration": seconds, "frame_rate": 30,
        "background_color": "#204060",
        "elements": [{"type": "text", "text": word, "duration": seconds, "font_size": 40, "keyframes": drift()}],
    })
}

/// One plain colour with a word on it: the cheapest thing that is a render.
pub fn plain(word: &str) -> Value {
    json!({
        "width": 320, "height": 180, "duration": 1, "frame_rate": 30,
        "background_color": "#204060",
        "elements": [{"type": "text", "text": word, "duration": 1, "font_size": 40}],
    })
}

/// All that pictures can do, one after the other within `seconds`. `files` is where `clip.mp4` (10 s), `picture.jpg`,
/// `warm.cube` and `words.srt` are.
pub fn everything(files: &str, size: (u32, u32), seconds: u32) -> Value {
    let part = f64::from(seconds) / 4.0;
    let url = |name: &str| format!("{files}{name}");
    let video = |id: &str, time: f64, fields: &Value| {
        let mut video = json!({
            "type": "video", "id": id, "source_url": url("clip.mp4"), "time": time * part, "duration": part, "volume": 0,
        });
        for (name, value) in fields.as_object().into_iter().flatten() {
            video[name] = value.clone();
        }
        video
    };
    let em = size.1 / 10;
    let words: Vec<Value> = ["every", "frame", "the", "same"]
        .into_iter()
        .zip(0_u8..)
        .map(|(word, n)| json!({"text": word, "start": f64::from(n) * part, "end": f64::from(n + 1) * part}))
        .collect();
    json!({
        "width": size.0, "height": size.1, "duration": seconds, "frame_rate": 30,
        "background_image_url": url("picture.jpg"),
        "elements": [
            video("a", 0.0, &json!({
                "in_point": 1, "speed": 1.5, "exposure": 10, "contrast": 10, "saturation": -20, "sharpness": 30,
                "noise": 20, "vignette": 50, "lut_url": url("warm.cube"),
                "motion": [{"type": "ken_burns_in", "time": 0, "duration": part}],
            })),
            video("b", 1.0, &json!({
                "in_point": 2, "out_point": 2.5, "loop": true, "width": "80%", "height": "80%", "y_rotation": 20,
                "border_radius": "10%", "border_width": 4, "border_color": "#ffffff", "shadow_color": "#000000a0",
                "shadow_blur": 12, "shadow_y": 4, "effects": [{"type": "echo"}, {"type": "rgb_split"}],
            })),
            video("c", 2.0, &json!({
                "in_point": 4, "effects": [{"type": "chroma_key"}, {"type": "box_blur", "intensity": 30}, {"type": "sepia"}],
                "motion": [{"type": "slide_left", "duration": part / 2.0}],
            })),
            video("d", 3.0, &json!({
                "freeze_at": 5, "crop_left": 0.2, "hue_rotate": 40, "blur": 5,
                "effects": [{"type": "mosaic", "intensity": 40}, {"type": "posterize", "intensity": 60}, {"type": "invert", "intensity": 20}],
                "motion": [{"type": "rotate_cw", "reversed": true, "duration": part / 2.0}],
            })),
            {
                "type": "image", "id": "logo", "source_url": url("picture.jpg"), "duration": seconds, "width": "20%",
                "height": "auto", "x": "85%", "y": "20%", "z_index": 1, "blend_mode": "screen", "flip_horizontal": true,
                "color_overlay": "#00aaff40", "motion": [{"type": "bounce"}, {"type": "wipe_up", "reversed": true}],
            },
            {
                "type": "text", "text": "By character", "duration": seconds, "y": "30%", "font_size": em, "z_index": 2,
                "stroke_color": "#000000", "stroke_width": 0.05, "text_decoration": "underline", "shadow": true,
                "motion": [
                    {"type": "slide_up", "scope": "character", "duration": part},
                    {"type": "fade", "scope": "character", "reversed": true, "duration": part},
                ],
            },
            {
                "type": "text", "text": "Every frame the same", "duration": seconds, "y": "85%", "font_size": em,
                "z_index": 2, "word_animation": {"style": "box", "words": words},
            },
            {
                "type": "text", "captions_url": url("words.srt"), "duration": seconds, "y": "60%", "font_size": em,
                "z_index": 2, "word_animation": {"style": "fly_in"},
            },
            {
                "type": "text", "text": "From all around", "duration": seconds, "y": "10%", "font_size": em, "z_index": 2,
                "animation_preset": "explode",
            },
        ],
        "transitions": [
            {"type": "cube", "duration": part / 2.0, "from_id": "a", "to_id": "b"},
            {"type": "iris", "duration": part / 2.0, "from_id": "b", "to_id": "c"},
            {"type": "cross_dissolve", "duration": part / 2.0},
        ],
    })
}
