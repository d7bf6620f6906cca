//! The names that `models pull` takes.

const WHISPER: [&str; 11] = [
    "tiny",
    "tiny.en",
    "base",
    "base.en",
    "small",
    "small.en",
    "medium",
    "medium.en",
    "large-v2",
    "large-v3",
    "large-v3-turbo",
];
const PIPER_QUALITIES: [&str; 4] = ["x_low", "low", "medium", "high"];

#[derive(Debug, Clone)]
pub(in crate::cli) struct Name {
    pub(super) text: String,
    pub(super) kind: Kind,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Kind {
    Whisper,
    /// With the voice's folder in the repository.
    Piper(String),
    Kokoro,
    Faces,
    People,
}

pub(super) fn parse(text: &str) -> Result<Name, String> {
    let Some(kind) = kind(text) else {
        return Err(format!(
            "expected a Whisper model ({}), a Kokoro voice such as af_heart, a Piper voice such as en_US-ljspeech-medium, faces or people",
            WHISPER.join(", ")
        ));
    };
    if text.starts_with("ja_") || (kind == Kind::Kokoro && text.starts_with(['j', 'z'])) {
        return Err(
            "Japanese voices and Kokoro's Chinese ones are not supported; use a speech provider"
                .to_owned(),
        );
    }
    Ok(Name {
        text: text.to_owned(),
        kind,
    })
}

fn kind(text: &str) -> Option<Kind> {
    if WHISPER.contains(&text) {
        return Some(Kind::Whisper);
    }
    // The name becomes part of paths and URLs.
    if !text
        .chars()
        .all(|letter| letter.is_alphanumeric() || "_-".contains(letter))
    {
        return None;
    }
    match Vec::from_iter(text.split('-'))[..] {
        ["faces"] => Some(Kind::Faces),
        ["people"] => Some(Kind::People),
        [locale, speaker, quality] if PIPER_QUALITIES.contains(&quality) => {
            let (language, _) = locale.split_once('_')?;
            Some(Kind::Piper(format!(
                "{language}/{locale}/{speaker}/{quality}"
            )))
        }
        [_] => match text.as_bytes() {
            [language, b'f' | b'm', b'_', _, ..] if b"abefhijpz".contains(language) => {
                Some(Kind::Kokoro)
            }
            _ => None,
        },
        _ => None,
    }
}
