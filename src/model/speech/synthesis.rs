//! The requests that an utterance makes of a voice, and what the timeline learns of the result.

use framelane_types::{Digest, Label};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::markup::{Reading, Script};
use super::pronounced::Pronounced;
use super::transcript::{ends_clause, ends_sentence};
use super::{Span, TimedWord};
use crate::capability::Capability;
use crate::composition::{Composition, Element, ElementKind, Utterance};
use crate::timeline::words;

/// The label of synthesis tasks, and the type of the standalone task.
pub const SPEAK: Label = Label::new("speak").expect("a valid label");
/// The usage counter of characters that providers have spoken.
pub const PROVIDER_CHARACTERS: Label = Label::new("provider_characters").expect("a valid label");

/// The scheme of the URL that stands for an utterance's audio. Requests cannot name it.
const SCHEME: &str = "speech:";
/// Characters in a request to a local voice. Each request loads the model, which takes up to 3 CPU seconds.
const MAX_CHUNK: usize = 800;

/// One call of a voice.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SynthesisRequest {
    /// `None`: a local voice.
    pub provider: Option<String>,
    /// `None`: the default one.
    pub voice: Option<String>,
    /// The speaking rate.
    pub rate: f64,
    /// The words as captions show them. An empty one stands for a provider's tag.
    pub written: Vec<String>,
    /// Each of them as it is spoken, with the whitespace after it.
    pub spoken: Vec<String>,
    /// The pauses of a local voice, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pauses: Vec<Pause>,
}

/// Silence that a script asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pause {
    /// The index of the next item of `spoken`, or its length.
    pub before: usize,
    /// Its length in milliseconds.
    pub millis: u32,
}

impl SynthesisRequest {
    /// Its identity in caches.
    pub fn digest(&self) -> Digest {
        digest(self)
    }

    /// The text to speak.
    pub fn text(&self) -> String {
        self.spoken.concat().trim().to_owned()
    }

    /// Its words, from a provider's timed `characters`; or their words, if the provider has changed the text. The times
    /// never decrease.
    pub fn timed<'a>(&self, characters: impl Iterator<Item = (&'a str, Span)>) -> Vec<TimedWord> {
        let mut text = String::new();
        // Those of each byte.
        let mut times: Vec<Span> = Vec::new();
        for (character, (start, end)) in characters {
            let start = start.max(times.last().map_or(0, |previous| previous.1));
            text += character;
            times.resize(text.len(), (start, end.max(start)));
        }
        let timed = |written: &str, spoken: &str, offset: usize| {
            let last = offset + spoken.rfind(char::is_alphanumeric)?;
            Some(TimedWord::new(written, (times[offset].0, times[last].1)))
        };
        if text.trim_end() != self.spoken.concat().trim_end() {
            let words = words::ranges(&text)
                .into_iter()
                .map(|word| (word.start, text[word].trim_end()));
            return words
                .filter_map(|(offset, word)| timed(word, word, offset))
                .collect();
        }
        let mut end = 0;
        let words = self
            .written
            .iter()
            .zip(&self.spoken)
            .filter_map(|(written, spoken)| {
                end += spoken.len();
                timed(written, spoken, end - spoken.len()).filter(|_| !written.is_empty())
            });
        words.collect()
    }
}

/// What is known of a synthesised source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Synthesised {
    /// Where the times of its words come from.
    pub timing: Timing,
    /// The words that the voice has timed.
    pub words: Vec<TimedWord>,
    /// The number of words that it could not read.
    pub unread: usize,
    /// Why it may have mispronounced others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub misreadings: Vec<super::Misreading>,
    /// `None`: it is not a provider's audio.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub coverage: Option<super::Coverage>,
}

impl Synthesised {
    /// Gives the `words` of its text their spoken forms, if the voice reports them. That of a word which it has not timed is empty.
    pub(crate) fn add_spoken_forms(&self, mut words: &mut [TimedWord]) {
        if self.words.iter().all(|own| own.spoken.is_none()) {
            return;
        }
        for word in words.iter_mut() {
            word.spoken = Some(String::new());
        }
        for own in &self.words {
            if let Some(index) = words.iter().position(|word| word.text == own.text) {
                words[index].spoken.clone_from(&own.spoken);
                words = &mut words[index + 1..];
            }
        }
    }
}

/// The origin of word times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Timing {
    /// The voice.
    Reported,
    /// A transcription of the audio.
    Transcribed,
    /// The words' lengths, within the detected speech.
    Estimated,
    /// The words' lengths. The audio is silence that stands in for the speech in a preview.
    Pending,
    /// The same for speech after the output's end, which is never synthesised.
    Unheard,
}

/// Whether `url` stands for an utterance's audio, which is synthesised instead of fetched.
pub fn is_synthesised(url: &str) -> bool {
    url.starts_with(SCHEME)
}

fn digest(value: &impl Serialize) -> Digest {
    Digest(Sha256::digest(serde_json::to_vec(value).unwrap_or_default()).into())
}

impl Utterance {
    /// The URL that stands for its audio. Equal utterances are one source.
    pub fn url(&self) -> String {
        format!("{SCHEME}{}", digest(self))
    }

    /// Whether a node's own voice speaks it.
    pub fn is_local(&self) -> bool {
        self.provider == "local"
    }

    /// Whether its text has only the markup that is parsed by default.
    pub(crate) fn is_fully_parsed(&self) -> bool {
        let script = Script::parse(&self.text);
        let default = script.by_default().filter(|_| self.markup.is_none());
        default.is_some_and(|reading| {
            words::split(&reading.text) == words::split(&script.for_voice().text)
        })
    }

    /// Its text as captions show it, and its markup.
    pub(crate) fn reading(&self) -> Reading {
        let parsed = match self.markup {
            Some(true) => Some(Script::parse(&self.text).for_voice()),
            Some(false) => None,
            None => Script::parse(&self.text).by_default(),
        };
        parsed.unwrap_or_else(|| Reading::literal(&self.text))
    }

    /// The seconds of the pauses that its markup asks of a local voice.
    pub fn pause_seconds(&self) -> f64 {
        if self.is_local() {
            self.reading().pause_seconds()
        } else {
            0.0
        }
    }

    /// Whether there is anything to speak.
    pub fn has_words(&self) -> bool {
        self.reading().text.contains(char::is_alphanumeric)
    }

    /// What a node needs to speak it.
    pub fn capability(&self) -> Capability {
        if self.is_local() {
            Capability::Voice(self.voice.clone())
        } else {
            Capability::Provider(self.provider.clone())
        }
    }

    /// The length of the text that its voice gets.
    pub fn characters(&self) -> usize {
        Pronounced::of(self).characters()
    }

    /// The length of what its voice says, with numbers, prices and dates in English words. Other languages are similar.
    pub fn spoken_characters(&self) -> usize {
        let items = Pronounced::of(self).items();
        let items: Vec<String> = items.into_iter().map(|(_, spoken)| spoken).collect();
        let spoken = framelane_notation::english(&items).concat();
        spoken.trim().chars().count()
    }

    /// Its calls, in order. A provider gets the whole text; a local voice gets chunks of sentences.
    pub fn requests(&self) -> Vec<SynthesisRequest> {
        let pronounced = Pronounced::of(self);
        let (mut written, mut spoken): (Vec<_>, Vec<_>) = pronounced.items().into_iter().unzip();
        let mut pauses = pronounced.pauses();
        let mut requests = Vec::new();
        while !spoken.is_empty() {
            let count = if self.is_local() {
                chunk_length(&spoken)
            } else {
                spoken.len()
            };
            requests.push(SynthesisRequest {
                provider: (!self.is_local()).then(|| self.provider.clone()),
                voice: self.voice.clone(),
                rate: self.rate,
                written: written.drain(..count).collect(),
                spoken: spoken.drain(..count).collect(),
                pauses: pauses
                    .extract_if(.., |pause| pause.before <= count)
                    .collect(),
            });
            for pause in &mut pauses {
                pause.before -= count;
            }
        }
        requests
    }
}

/// The number of `words` in the first chunk. It ends with a sentence, or else with a clause, if it has one.
fn chunk_length(words: &[String]) -> usize {
    let mut characters = 0;
    let excess = words.iter().position(|word| {
        characters += word.chars().count();
        characters > MAX_CHUNK
    });
    let Some(fitting) = excess else {
        return words.len();
    };
    let last = |ends: fn(&str, &str) -> bool| {
        (1..=fitting).rfind(|next| {
            let word = &words[next - 1];
            word.contains('\n') || ends(word.trim_end(), &words[*next])
        })
    };
    last(ends_sentence)
        .or_else(|| last(ends_clause))
        .unwrap_or(fitting.max(1))
}

impl Element {
    /// The `speech` of an audio element.
    pub(crate) fn utterance(&self) -> Option<&Utterance> {
        match &self.kind {
            ElementKind::Audio(audio) => audio.speech.as_ref(),
            _ => None,
        }
    }
}

impl Composition {
    /// The visible elements with `speech`.
    pub fn utterances(&self) -> impl Iterator<Item = (&Element, &Utterance)> {
        let visible = self.elements.iter().filter(|element| element.is_visible());
        visible.filter_map(|element| Some((element, element.utterance()?)))
    }

    /// The utterance that a source's URL stands for.
    pub fn utterance_at(&self, url: &str) -> Option<&Utterance> {
        let mut utterances = self.utterances();
        let found = utterances
            .find(|(element, _)| element.kind.source().is_some_and(|(own, _)| own == url));
        found.map(|(_, utterance)| utterance)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::composition::example;

    #[test]
    fn the_spoken_length_counts_numbers_as_words() {
        let length = |text: &str| {
            let utterance: Utterance = example(&json!({"text": text}));
            utterance.spoken_characters()
        };
        assert_eq!(length("Call today."), "Call today.".len());
        assert_eq!(length("Only $45."), "Only forty-five dollars.".len());
    }

    #[test]
    fn pronunciations_replace_whole_words_once() {
        let pronunciations = json!({
            "St.": "Street", "St. Ives": "Saint Ives", "SQL": "sequel SQL", "Ada": "", "": "x", "東京": "とうきょう",
            "O'Néil": "Oneel",
        });
        for (text, expected) in [
            ("Main St., St. Ives!", "Main |Street, |Saint Ives|!"),
            (
                "SQL, MySQL (SQL) sql",
                "sequel SQL, |MySQL |(sequel SQL) |sql",
            ),
            ("O’Néil O'Ne\u{301}il", "Oneel |Oneel"),
            ("Ada\nwins", "Ada\n|wins"),
            ("東京へ", "とうきょう|へ"),
        ] {
            let utterance: Utterance =
                example(&json!({"text": text, "pronunciations": pronunciations}));
            let request = &utterance.requests()[0];
            assert_eq!(request.spoken.join("|"), expected);
            assert_eq!(request.written, words::split(text));
            assert_eq!(utterance.characters(), request.text().chars().count());
        }
    }

    #[test]
    fn replaced_words_get_the_times_of_their_replacements() {
        let utterance: Utterance = example(
            &json!({"text": "SQL AWS", "pronunciations": {"SQL": "ess queue el", "AWS": "oz"}}),
        );
        let characters = "ess queue el oz"
            .split_inclusive(|_| true)
            .zip((0..).map(|at| (at, at + 1)));
        let expected = [
            TimedWord::new("SQL", (0, 12)),
            TimedWord::new("AWS", (13, 15)),
        ];
        assert_eq!(utterance.requests()[0].timed(characters), expected);
    }

    #[test]
    fn local_chunks_end_with_sentences_and_lose_nothing() {
        for (text, count, ending) in [
            ("Ask Dr. Who, then go home. ".repeat(70), 3, "home."),
            ("on and on and so forth, ".repeat(70), 3, "forth,"),
            ("word ".repeat(400), 3, "word"),
            ("x".repeat(4096), 1, "x"),
        ] {
            let requests = example::<Utterance>(&json!({"text": text})).requests();
            let texts: Vec<String> = requests.iter().map(SynthesisRequest::text).collect();
            assert_eq!(texts.len(), count, "{ending}");
            assert!(texts.iter().all(|text| text.ends_with(ending)), "{texts:?}");
            assert_eq!(texts.join(" "), text.trim());
            let remote: Utterance = example(&json!({"text": text, "provider": "cloud"}));
            assert_eq!(remote.requests().len(), 1);
        }
    }
}
