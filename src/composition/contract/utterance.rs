//! Text that a voice speaks.

use std::collections::BTreeMap;

use super::composition::ALLOW;
use crate::Allowed;
use crate::fields::nested::Labels;
use crate::fields::numbers::Bool;
use crate::fields::numbers::Number;
use crate::fields::object::object;
use crate::fields::spelled::{NAME, PRONUNCIATIONS, SPOKEN_TEXT, VOICE, WebhookUrl};

object! {
    /// Text that a voice speaks.
    Utterance / UtteranceGiven = "speech" {
        /// Text to speak, up to 4,096 characters. An empty text gives no audio.
        text: String, required = SPOKEN_TEXT;
        /// `local`, or the name of a provider that the operator has configured.
        provider: String, or "\"local\"" = NAME;
        /// Voice name or ID; `GET /v1/capabilities` lists the local ones. Defaults to the provider's voice.
        voice: String, optional = VOICE;
        /// Speaking rate, 0.7 to 1.2.
        rate: f64, or "1" = Number { min: 0.7, max: 1.2, above: false };
        /// Up to 100 spoken replacements of whole words or phrases, such as `{"St.": "Street"}`. They are case-sensitive, and
        /// empty ones are ignored. Captions keep the text's spelling.
        pronunciations: BTreeMap<String, String>, or "{}" = PRONUNCIATIONS;
        /// `true` parses Markdown, SSML, pauses, labels and directions in `text`, and `false` reads and shows it literally. By
        /// default, only emphasis, SSML, pauses and entities are parsed.
        markup: bool, optional = Bool;
    }

    /// A request to synthesise speech.
    SpeakRequest / SpeakGiven = "speak" {
        /// Strings for the client's own use, returned with the task.
        metadata: BTreeMap<String, String>, or "{}" = Labels;
        /// HTTP(S) URL that receives this task's events instead of the registered webhook endpoints.
        webhook_url: String, optional = WebhookUrl;
        /// Failure codes, such as `source_incomplete`, that are reported as warnings instead.
        allow: Vec<Allowed>, or "[]" = ALLOW;
    } including {
        /// The text and its voice.
        speech: Utterance;
    }
}
