//! Converts a Whisper model from the layout of Hugging Face's Transformers to whisper.cpp's ggml file.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use half::f16;
use serde::Deserialize;
use serde_json::Value;

/// The fields of `config.json` in the order of the header.
const SIZES: [&str; 10] = [
    "vocab_size",
    "max_source_positions",
    "d_model",
    "encoder_attention_heads",
    "encoder_layers",
    "max_target_positions",
    "d_model",
    "decoder_attention_heads",
    "decoder_layers",
    "num_mel_bins",
];
/// Replacements in tensor names, in order.
const NAMES: [(&str, &str); 17] = [
    ("model.", ""),
    (".layers.", ".blocks."),
    ("self_attn_layer_norm", "attn_ln"),
    ("encoder_attn_layer_norm", "cross_attn_ln"),
    ("final_layer_norm", "mlp_ln"),
    ("self_attn", "attn"),
    ("encoder_attn", "cross_attn"),
    ("q_proj", "query"),
    ("k_proj", "key"),
    ("v_proj", "value"),
    ("out_proj", "out"),
    ("fc1", "mlp.0"),
    ("fc2", "mlp.2"),
    ("encoder.layer_norm", "encoder.ln_post"),
    ("decoder.layer_norm", "decoder.ln"),
    ("embed_positions.weight", "positional_embedding"),
    ("embed_tokens", "token_embedding"),
];
/// The bins of the 400-point FFT, 40 Hz apart.
const BINS: u32 = 201;

/// An entry of a safetensors header.
#[derive(Deserialize)]
struct Tensor {
    dtype: String,
    shape: Vec<u32>,
    data_offsets: (u64, u64),
}

pub(super) fn convert(
    config: &Value,
    vocabulary: &Value,
    weights: &Path,
    to: &Path,
) -> anyhow::Result<()> {
    let mut out = BufWriter::new(File::create(to)?);
    let size = |name: &str| {
        u32::deserialize(&config[name]).with_context(|| format!("config.json has no {name}"))
    };
    numbers(&mut out, [u32::from_be_bytes(*b"ggml")])?;
    SIZES
        .iter()
        .try_for_each(|name| numbers(&mut out, [size(name)?]))?;
    // The 1 is the type of the weights: f16.
    numbers(&mut out, [1, size("num_mel_bins")?, BINS])?;
    numbers(
        &mut out,
        mel_filters(size("num_mel_bins")?).map(f32::to_bits),
    )?;
    let tokens: BTreeMap<_, _> = BTreeMap::<&str, u32>::deserialize(vocabulary)?
        .into_iter()
        .map(|(token, id)| (id, token))
        .collect();
    numbers(&mut out, [tokens.len().try_into()?])?;
    // GPT-2's vocabulary writes the unprintable bytes as the characters from U+0100 on.
    let unprintable: Vec<u8> = (0..=32).chain(127..=160).chain([173]).collect();
    for token in tokens.values() {
        let byte = |character| {
            u8::try_from(character)
                .ok()
                .or_else(|| unprintable.get(character as usize - 256).copied())
        };
        let bytes: Vec<u8> = token
            .chars()
            .map(byte)
            .collect::<Option<_>>()
            .context("vocab.json has an invalid token")?;
        numbers(&mut out, [bytes.len().try_into()?])?;
        out.write_all(&bytes)?;
    }
    tensors(&File::open(weights)?, &mut out)?;
    Ok(out.into_inner()?.sync_all()?)
}

fn numbers(out: &mut impl Write, numbers: impl IntoIterator<Item = u32>) -> anyhow::Result<()> {
    Ok(numbers
        .into_iter()
        .try_for_each(|number| out.write_all(&number.to_le_bytes()))?)
}

/// Slaney's triangular filters up to 8 kHz, each of unit area.
#[expect(clippy::cast_possible_truncation, reason = "to f32")]
fn mel_filters(count: u32) -> impl Iterator<Item = f32> {
    let step = 6.4_f64.ln() / 27.0;
    let hertz = move |edge: u32| match (15.0 + 8.0_f64.ln() / step) * f64::from(edge)
        / f64::from(count + 1)
    {
        mel if mel < 15.0 => mel * 200.0 / 3.0,
        mel => 1000.0 * (step * (mel - 15.0)).exp(),
    };
    (0..count * BINS).map(move |index| {
        let ([low, middle, high], at) = (
            [0, 1, 2].map(|edge| hertz(index / BINS + edge)),
            f64::from(index % BINS) * 40.0,
        );
        (((at - low) / (middle - low))
            .min((high - at) / (high - middle))
            .max(0.0)
            * 2.0
            / (high - low)) as f32
    })
}

fn tensors(file: &File, out: &mut impl Write) -> anyhow::Result<()> {
    let read = |start: u64, end: u64| {
        ensure!(
            start <= end && end <= file.metadata()?.len(),
            "the weights are truncated"
        );
        let mut bytes = vec![0; (end - start).try_into()?];
        file.read_exact_at(&mut bytes, start)?;
        Ok(bytes)
    };
    let data = u64::from_le_bytes(read(0, 8)?[..].try_into()?).saturating_add(8);
    let header: BTreeMap<String, Value> = serde_json::from_slice(&read(8, data)?)?;
    for (name, tensor) in header.iter().filter(|(name, _)| name.starts_with("model.")) {
        let Tensor {
            dtype,
            mut shape,
            data_offsets: (start, end),
        } = Tensor::deserialize(tensor)?;
        let name = NAMES
            .iter()
            .fold(name.clone(), |name, (from, to)| name.replace(from, to));
        let is_half = shape.len() > 1 && !name.contains("positional");
        if name.contains("conv") && name.ends_with("bias") {
            shape.push(1);
        }
        numbers(
            out,
            [
                shape.len().try_into()?,
                name.len().try_into()?,
                is_half.into(),
            ]
            .into_iter()
            .chain(shape.into_iter().rev()),
        )?;
        out.write_all(name.as_bytes())?;
        let bytes = read(data.saturating_add(start), data.saturating_add(end))?;
        match (&*dtype, is_half) {
            ("F16", true) | ("F32", false) => out.write_all(&bytes)?,
            ("F16", false) => numbers(
                out,
                bytes
                    .as_chunks()
                    .0
                    .iter()
                    .map(|value| f16::from_le_bytes(*value).to_f32().to_bits()),
            )?,
            ("F32", true) => bytes.as_chunks().0.iter().try_for_each(|value| {
                out.write_all(&f16::from_f32(f32::from_le_bytes(*value)).to_le_bytes())
            })?,
            _ => bail!("{name} has the unsupported type {dtype}"),
        }
    }
    Ok(())
}
