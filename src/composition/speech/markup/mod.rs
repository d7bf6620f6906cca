//! Parses a script with markup into what is shown, what is spoken, and pauses.
//!
//! `markdown` reduces it to a `document` of plain text, in which `tags`, `citations`, `directions` and `labels`
//! claim ranges. What none of them claims is prose. Without the field `markup`, only `unambiguous` markup is read.

mod citations;
mod directions;
mod document;
mod labels;
mod markdown;
mod reading;
mod ssml;
mod tags;
mod unambiguous;
mod vocabulary;

use std::cell::RefCell;
use std::rc::Rc;

pub use reading::{Mark, Reading, list};

thread_local! {
    /// The script that was parsed last. Several rules read each one, and a repeat copies it hundreds of times.
    static LATEST: RefCell<Option<(String, Rc<Script>)>> = const { RefCell::new(None) };
}

/// What a part of a script is.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Kind {
    Prose,
    /// A heading, a parenthesis or a possible label. A voice speaks it, but a person may not.
    Optional,
    /// A label or a direction.
    Direction,
    /// A direction that a provider may perform, such as `[whispers]`.
    AudioTag,
    /// Milliseconds. `None`: the length is invalid.
    Pause(Option<u32>),
    Ssml,
    /// Text that a local voice replaces by this.
    Alias(String),
    /// A mark without words, and the whitespace that replaces it.
    Formatting(&'static str),
}

#[derive(Debug)]
struct Part {
    kind: Kind,
    text: String,
}

/// A parsed script.
#[derive(Debug)]
pub struct Script {
    parts: Vec<Part>,
    has_markdown: bool,
    /// The parts if only unambiguous markup is read. `None`: it has none.
    unambiguous: Option<Vec<Part>>,
}

impl Script {
    /// Parses `source`. Each thread caches its latest script.
    pub fn parse(source: &str) -> Rc<Self> {
        LATEST.with_borrow_mut(|latest| {
            latest.take_if(|(text, _)| text.as_str() != source);
            let (_, script) =
                latest.get_or_insert_with(|| (source.to_owned(), Rc::new(Self::read(source))));
            Rc::clone(script)
        })
    }

    fn read(source: &str) -> Self {
        let normalized = ssml::normalized(source);
        let source = normalized.as_deref().unwrap_or(source);
        let mut document = markdown::read(source);
        tags::claim(&mut document);
        citations::claim(&mut document);
        directions::claim(&mut document);
        labels::claim(&mut document);
        let mut script = Self {
            parts: document.parts(),
            has_markdown: document.has_markdown,
            unambiguous: None,
        };
        if script.has_markup() {
            script.unambiguous = unambiguous::parts(source);
        }
        script
    }

    /// Whether its literal reading would have marks or directions.
    pub fn has_markup(&self) -> bool {
        let is_markup = |part: &Part| !matches!(part.kind, Kind::Prose | Kind::Optional);
        self.has_markdown || self.parts.iter().any(is_markup)
    }

    /// As a voice reads it.
    pub fn for_voice(&self) -> Reading {
        Reading::new(&self.parts, |part| self.parts[part].kind == Kind::Optional)
    }

    /// As a voice reads it by default. `None`: literally.
    pub(crate) fn by_default(&self) -> Option<Reading> {
        Some(Reading::new(self.unambiguous.as_ref()?, |_| false))
    }

    /// As a person reads it who speaks only the `heard` ones of the parts that may be omitted. They are in order.
    pub fn for_person(&self, heard: &[usize]) -> Reading {
        Reading::new(&self.parts, |part| heard.binary_search(&part).is_ok())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{Json, Limits, validate};

    #[test]
    fn the_copies_of_a_script_are_parsed_once() {
        let text = "HOST: [sighs] Hello.";
        let element = json!({"type": "audio", "speech": {"text": text, "markup": true}});
        let composition = Json::new(json!({"elements": vec![element; 20]}));
        let first = Script::parse(text);
        validate(&composition, &Limits::default()).unwrap();
        assert!(Rc::ptr_eq(&first, &Script::parse(text)));
        assert_eq!(Script::parse("Bye.").for_voice().text, "Bye.");
    }

    #[test]
    fn ssml_is_read_as_xml() {
        let plain =
            r#"<speak>Fish &amp; chips <break time="1s"/> cost <emphasis>less</emphasis>.</speak>"#;
        let read = |source: &str| {
            let script = Script::parse(source);
            [script.by_default().unwrap(), script.for_voice()].map(|reading| {
                let marks = Vec::from_iter(reading.marks.iter().map(|mark| mark.text.clone()));
                (reading.text, marks)
            })
        };
        assert_eq!(read(plain)[0].0, "Fish & chips cost less.");
        for source in [
            format!(
                "<?xml version=\"1.0\"?>\n<!DOCTYPE speak PUBLIC \"-//W3C//DTD SYNTHESIS 1.0//EN\" \"synthesis.dtd\">\n{plain}"
            ),
            plain.replace("chips", "chips<!-- <b>was</b> fries -->"),
            plain.replace("Fish &amp; chips", "<![CDATA[Fish & chips]]>"),
            plain
                .replace("Fish ", "\n    Fish\n\n    ")
                .replace("less", "\n        less\n    "),
        ] {
            assert_eq!(read(&source), read(plain), "{source}");
        }
        let prose = "<b>One</b>\ntwo";
        assert_eq!(Script::parse(prose).for_voice().text, "One\ntwo");
    }

    #[test]
    fn underscores_in_a_user_name_are_no_emphasis() {
        for (source, expected) in [
            ("By @__bo__ and @_al_", "By @__bo__ and @_al_"),
            ("By __bo__", "By bo"),
        ] {
            let script = Script::parse(source);
            assert_eq!(script.for_voice().text, expected);
            assert_eq!(
                script
                    .by_default()
                    .map_or(source.to_owned(), |reading| reading.text),
                expected
            );
        }
    }
}
