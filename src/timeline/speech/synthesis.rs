//! The requests that an utterance makes of a voice, and what the timeline learns of the result.

use framelane_composition::Utterance;
use framelane_composition::speech::pronounced::Pause;
use framelane_composition::speech::pronounced::Pronounced;
use framelane_composition::speech::utterances::digest;
use framelane_composition::speech::words;
use framelane_types::{Digest, Label};
use serde::{Deserialize, Serialize};

use super::transcript::{ends_clause, ends_sentence};
use super::{Span, TimedWord};

/// The label of synthesis tasks, and the type of the standalone task.
pub const SPEAK: Label = Label::new("speak").expect("a valid label");
/// The usage counter of characters that providers have spoken.
pub const PROVIDER_CHARACTERS: Label = Label::new("provider_characters").expect("a valid label");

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

/// The length of what its voice says, with numbers, prices and dates in English words. Other languages are similar.
pub fn spoken_characters(utterance: &Utterance) -> usize {
    let items = Pronounced::of(utterance).items();
    let items: Vec<String> = items.into_iter().map(|(_, spoken)| spoken).collect();
    let spoken = framelane_notation::english(&items).concat();
    spoken.trim().chars().count()
}

/// Its calls, in order. A provider gets the whole text; a local voice gets chunks of sentences.
pub fn synthesis_requests(utterance: &Utterance) -> Vec<SynthesisRequest> {
    let pronounced = Pronounced::of(utterance);
    let (mut written, mut spoken): (Vec<_>, Vec<_>) = pronounced.items().into_iter().unzip();
    let mut pauses = pronounced.pauses();
    let mut requests = Vec::new();
    while !spoken.is_empty() {
        let count = if utterance.is_local() {
            chunk_length(&spoken)
        } else {
            spoken.len()
        };
        requests.push(SynthesisRequest {
            provider: (!utterance.is_local()).then(|| utterance.provider.clone()),
            voice: utterance.voice.clone(),
            rate: utterance.rate,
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

#[cfg(test)]
mod tests {
    use framelane_composition::example;
    use serde_json::json;

    use super::*;

    #[test]
    fn the_spoken_length_counts_numbers_as_words() {
        let length = |text: &str| {
            let utterance: Utterance = example(&json!({"text": text}));
            spoken_characters(&utterance)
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
            let request = &synthesis_requests(&utterance)[0];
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
        assert_eq!(
            synthesis_requests(&utterance)[0].timed(characters),
            expected
        );
    }

    #[test]
    fn local_chunks_end_with_sentences_and_lose_nothing() {
        for (text, count, ending) in [
            ("Ask Dr. Who, then go home. ".repeat(70), 3, "home."),
            ("on and on and so forth, ".repeat(70), 3, "forth,"),
            ("word ".repeat(400), 3, "word"),
            ("x".repeat(4096), 1, "x"),
        ] {
            let requests = synthesis_requests(&example::<Utterance>(&json!({"text": text})));
            let texts: Vec<String> = requests.iter().map(SynthesisRequest::text).collect();
            assert_eq!(texts.len(), count, "{ending}");
            assert!(texts.iter().all(|text| text.ends_with(ending)), "{texts:?}");
            assert_eq!(texts.join(" "), text.trim());
            let remote: Utterance = example(&json!({"text": text, "provider": "cloud"}));
            assert_eq!(synthesis_requests(&remote).len(), 1);
        }
    }
}
