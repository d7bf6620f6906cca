//! Transcribes one chunk with whisper.cpp, on one thread.
//!
//! After the request, stdin has 16 kHz mono s16le; stdout gets the tokens as JSON. Without
//! audio it only checks the CPU, and that the model is complete.

use std::ffi::c_void;
use std::io::{self, Read as _, Write as _};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, bail, ensure};
use framelane_sandbox::{Mode, Policy};
use serde::Deserialize;
use serde_json::{Value, json};
use whisper_rs::{
    DtwMode, DtwModelPreset, FullParams, SamplingStrategy, WhisperContext,
    WhisperContextParameters, WhisperState, WhisperSysContext, WhisperSysState,
};

use crate::ggml::{Header, ModelFile};
use crate::unusable;

/// Shorter audio is padded: dynamic time warping aborts on it.
const MIN_SAMPLES: usize = 2 * 16_000;

/// The samples of one position of the encoder, which has 1,500.
const POSITION_SAMPLES: usize = 320;
/// 29.4 s. The tiled matrix product needs a multiple of 8, and a chunk has at most 28 s.
const POSITIONS: u16 = 1472;
/// The language is detected on 4.5 s, if that gives it this probability.
const DETECTION_SAMPLES: usize = 72_000;
const DETECTION_POSITIONS: u16 = 256;
const CERTAIN: f32 = 0.9;

/// 0.4 s. Mandarin is spoken faster, so a chunk with fewer characters may lack words.
const SAMPLES_PER_SLOW_SYLLABLE: usize = 6_400;

/// Of a longer prompt, whisper.cpp keeps only the end.
const MAX_PROMPT_TOKENS: usize = 223;

#[derive(Deserialize)]
pub(crate) struct Request {
    model: PathBuf,
    sandbox: Mode,
    language: Option<String>,
    prompt: String,
}

pub(crate) fn run(request: &Request) -> anyhow::Result<()> {
    #[cfg(target_arch = "x86_64")]
    ensure!(
        is_x86_feature_detected!("avx2")
            && is_x86_feature_detected!("fma")
            && is_x86_feature_detected!("f16c")
            && is_x86_feature_detected!("bmi2"),
        "this CPU lacks AVX2, FMA, F16C or BMI2"
    );
    #[cfg(target_arch = "aarch64")]
    ensure!(
        std::arch::is_aarch64_feature_detected!("fp16")
            && std::arch::is_aarch64_feature_detected!("dotprod"),
        "this CPU lacks the FP16 or dot product instructions of Armv8.2"
    );
    let failed = || format!("failed to read the model `{}`", request.model.display());
    let size = request.model.metadata().with_context(failed)?.len();
    let policy = Policy {
        mode: request.sandbox,
        input: Some(request.model.clone()),
        memory: 2 * size + (2 << 30),
        ..Policy::default()
    };
    framelane_sandbox::confine(&policy)?.seal()?;
    let damaged = || unusable(&request.model);
    let (file, header) = ModelFile::open(&request.model).with_context(damaged)?;
    let preset = alignment_heads(&header).with_context(failed)?;
    file.check_complete(&header).with_context(damaged)?;
    let mut pcm = Vec::new();
    io::stdin().read_to_end(&mut pcm)?;
    let mut samples: Vec<f32> = pcm
        .as_chunks()
        .0
        .iter()
        .map(|sample| f32::from(i16::from_le_bytes(*sample)) / 32_768.0)
        .collect();
    let result = if samples.is_empty() {
        json!({"language": "", "tokens": []})
    } else {
        samples.resize(samples.len().max(MIN_SAMPLES), 0.0);
        transcribe(request, preset, &samples)?
    };
    Ok(writeln!(io::stdout(), "{result}")?)
}

/// The attention heads that follow time, by the model's sizes.
fn alignment_heads(header: &Header) -> anyhow::Result<DtwModelPreset> {
    let layers = header.decoder_layers;
    let is_english_only = header.vocabulary == 51_864;
    Ok(match (layers, header.mel_bins, is_english_only) {
        (4, 80, true) => DtwModelPreset::TinyEn,
        (4, 80, false) => DtwModelPreset::Tiny,
        (6, 80, true) => DtwModelPreset::BaseEn,
        (6, 80, false) => DtwModelPreset::Base,
        (12, 80, true) => DtwModelPreset::SmallEn,
        (12, 80, false) => DtwModelPreset::Small,
        (24, 80, true) => DtwModelPreset::MediumEn,
        (24, 80, false) => DtwModelPreset::Medium,
        (32, 80, _) => DtwModelPreset::LargeV2,
        (32, 128, _) => DtwModelPreset::LargeV3,
        (4, 128, _) => DtwModelPreset::LargeV3Turbo,
        _ => bail!("word times are not supported for a model with {layers} decoder layers"),
    })
}

/// A prompt of as many leading `terms` as fit, and the others. Terms are separated by commas.
fn fit_prompt<'a>(context: &WhisperContext, terms: &'a str) -> anyhow::Result<(String, &'a str)> {
    let mut fitted = (String::new(), terms);
    let ends = terms
        .match_indices(", ")
        .map(|(end, _)| end)
        .chain([terms.len()]);
    for end in ends.filter(|end| *end > 0) {
        // Whisper imitates the prompt's punctuation.
        let stop = if terms[..end].ends_with('。') {
            ""
        } else {
            "."
        };
        let prompt = format!("{}{stop}", &terms[..end]);
        // A token has at least one byte.
        if context.tokenize(&prompt, prompt.len())?.len() > MAX_PROMPT_TOKENS {
            break;
        }
        fitted = (prompt, terms[end..].trim_start_matches(", "));
    }
    Ok(fitted)
}

fn parameters(language: &str, positions: u16) -> FullParams<'_, '_> {
    let mut parameters = FullParams::new(SamplingStrategy::Greedy { best_of: 1 });
    parameters.set_n_threads(1);
    parameters.set_language(Some(language));
    parameters.set_audio_ctx(positions.into());
    parameters.set_suppress_nst(true);
    parameters.set_print_progress(false);
    parameters
}

/// The most probable language of `samples`, and its probability.
fn language_of(
    state: &mut WhisperState,
    samples: &[f32],
    positions: u16,
) -> anyhow::Result<(&'static str, f32)> {
    // `full` would detect before it applies the size. For 100 ms, it only leaves that and the spectrogram in the state.
    let mut parameters = parameters("en", positions);
    parameters.set_duration_ms(100);
    state.full(parameters, samples)?;
    let (id, probabilities) = state.lang_detect(0, 1)?;
    let language = whisper_rs::get_lang_str(id).context("no language was detected")?;
    Ok((language, probabilities.into_iter().fold(0.0, f32::max)))
}

/// Tries the middle first, which costs a tenth of the whole. A greeting at the start may be in another language.
fn detect_language(state: &mut WhisperState, samples: &[f32]) -> anyhow::Result<&'static str> {
    let margin = samples.len().saturating_sub(DETECTION_SAMPLES) / 2;
    match language_of(
        state,
        &samples[margin..samples.len() - margin],
        DETECTION_POSITIONS,
    ) {
        Ok((language, probability)) if probability >= CERTAIN => Ok(language),
        _ => Ok(language_of(state, samples, POSITIONS)?.0),
    }
}

/// whisper.cpp continues after its last timestamp, and dynamic time warping aborts if that leaves under 160 ms.
fn skip_short_remainder(parameters: &mut FullParams<'_, '_>, samples: usize) {
    const MIN_REMAINDER: usize = 9 * POSITION_SAMPLES;
    static CONTINUES: AtomicBool = AtomicBool::new(true);
    extern "C" fn continues(
        _: *mut WhisperSysContext,
        _: *mut WhisperSysState,
        _: *mut c_void,
    ) -> bool {
        CONTINUES.load(Ordering::Relaxed)
    }
    CONTINUES.store(true, Ordering::Relaxed);
    parameters.set_progress_callback_safe(move |percent: i32| {
        // The percentage is rounded down.
        let remainder = samples * usize::try_from(99 - percent).unwrap_or(0) / 100;
        CONTINUES.store(remainder >= MIN_REMAINDER, Ordering::Relaxed);
    });
    #[expect(unsafe_code, reason = "whisper-rs has no safe form of this callback")]
    // SAFETY: the callback uses none of its pointers.
    unsafe {
        parameters.set_start_encoder_callback(Some(continues));
    }
}

fn transcribe(
    request: &Request,
    model_preset: DtwModelPreset,
    samples: &[f32],
) -> anyhow::Result<Value> {
    whisper_rs::install_logging_hooks();
    // With fewer positions than it was trained on, `tiny` makes more errors.
    let is_tiny = matches!(model_preset, DtwModelPreset::Tiny | DtwModelPreset::TinyEn);
    // Flash attention would turn dynamic time warping off.
    let mut options = WhisperContextParameters {
        flash_attn: false,
        ..WhisperContextParameters::default()
    };
    options.dtw_parameters.mode = DtwMode::ModelPreset { model_preset };
    let context = WhisperContext::new_with_params(&request.model, options)
        .with_context(|| format!("failed to load the model `{}`", request.model.display()))?;
    let language = request
        .language
        .as_deref()
        .or((!context.is_multilingual()).then_some("en"));
    ensure!(
        context.is_multilingual() || language == Some("en"),
        "the model knows only English"
    );
    let mut state = context.create_state()?;
    let language = match language {
        Some(language) => language,
        None => detect_language(&mut state, samples)?,
    };
    // Dynamic time warping aborts on audio beyond the encoder's positions. Zero means all of them.
    let fits = samples.len() < usize::from(POSITIONS) * POSITION_SAMPLES;
    let positions = if fits && !is_tiny { POSITIONS } else { 0 };
    let mut decode = |prompt: &str| {
        let mut parameters = parameters(language, positions);
        skip_short_remainder(&mut parameters, samples.len());
        if !prompt.is_empty() {
            parameters.set_initial_prompt(prompt);
        }
        state.full(parameters, samples)?;
        Decoded::of(&state, &context)
    };
    let terms = request.prompt.replace('\0', " ");
    let (prompt, omitted) = fit_prompt(&context, &terms)?;
    let mut decoded = decode(&prompt)?;
    // After the sentence that asks for a Chinese script, Whisper may summarise spontaneous speech.
    if let Some((_, terms)) = prompt.split_once('。')
        && decoded.letters * SAMPLES_PER_SLOW_SYLLABLE < samples.len()
    {
        let plain = decode(terms.trim_start_matches(", "))?;
        if plain.letters * 2 > decoded.letters * 3 {
            decoded = plain;
        }
    }
    Ok(json!({"language": language, "tokens": decoded.tokens, "omitted_terms": omitted}))
}

/// The result of one pass.
struct Decoded {
    tokens: Vec<Value>,
    letters: usize,
}

impl Decoded {
    fn of(state: &WhisperState, context: &WhisperContext) -> anyhow::Result<Self> {
        let mut tokens = Vec::new();
        let mut text = Vec::new();
        for segment in state.as_iter() {
            for token in (0..segment.n_tokens())
                .filter_map(|index| segment.get_token(index))
                .filter(|token| token.token_id() < context.token_eot())
            {
                let data = token.token_data();
                let end = u16::try_from(data.t_dtw * 10).context("a token has no time")?;
                let bytes = token.to_bytes()?;
                text.extend_from_slice(bytes);
                tokens.push(json!({"bytes": bytes, "end": end, "probability": data.p}));
            }
        }
        let text = String::from_utf8_lossy(&text);
        let letters = text.chars().filter(|one| one.is_alphanumeric()).count();
        Ok(Self { tokens, letters })
    }
}
