//! What a voice may leave out although it has letters: bracketed glosses, emoticons and ornaments.

use unicode_script::{Script, UnicodeScript as _};

const OPENING: [char; 3] = ['(', '（', '['];
const CLOSING: [char; 3] = [')', '）', ']'];
/// The most items of a gloss.
const MAX_GLOSS: usize = 6;
/// The marks that a word may have, unlike an emoticon's eyes and arms.
const PUNCTUATION: &str = ".,;:!?…'\"‘’“”«»-–—、。，！？「」・";

/// Follows the characters of a script's items.
pub(super) struct Asides<'a> {
    items: &'a [String],
    /// Whether each item has a letter that the voice reads.
    is_read: Vec<bool>,
    /// Without any, nothing is left that an aside could be beside.
    has_words: bool,
    item: usize,
    is_in_gloss: bool,
    is_in_emoticon: bool,
}

impl<'a> Asides<'a> {
    pub(super) fn new(items: &'a [String], is_readable: impl Fn(char) -> bool) -> Self {
        let is_read =
            |item: &String| item.contains(|one: char| one.is_alphanumeric() && is_readable(one));
        let is_read = Vec::from_iter(items.iter().map(is_read));
        Self {
            items,
            has_words: is_read.contains(&true),
            is_read,
            item: 0,
            is_in_gloss: false,
            is_in_emoticon: false,
        }
    }

    /// Starts the item with this index.
    pub(super) fn enter(&mut self, item: usize) {
        self.item = item;
        let text = self.items[item].trim();
        self.is_in_emoticon =
            !self.is_read[item] && text.contains(char::is_alphabetic) && is_emoticon(text);
    }

    /// Whether `character` is an arm or an eye in the current item, such as a slash, which a voice would name.
    pub(super) fn is_drawing(&self, character: char) -> bool {
        self.is_in_emoticon && !PUNCTUATION.contains(character)
    }

    /// Whether the item's next `character` is in an aside.
    pub(super) fn contains(&mut self, character: char) -> bool {
        if OPENING.contains(&character) {
            let mut next = self.items[self.item..].iter().take(MAX_GLOSS);
            self.is_in_gloss = next.any(|item| item.contains(CLOSING));
        } else if CLOSING.contains(&character) {
            self.is_in_gloss = false;
        }
        let is_ornament = matches!(
            character.script(),
            Script::Egyptian_Hieroglyphs | Script::Cuneiform
        );
        self.has_words && (self.is_in_gloss || self.is_in_emoticon || is_ornament)
    }
}

/// A bracketed face with a symbol, or two equal eyes around a mouth, as in `ಠ_ಠ`.
fn is_emoticon(item: &str) -> bool {
    let is_mark =
        |one: char| PUNCTUATION.contains(one) || OPENING.contains(&one) || CLOSING.contains(&one);
    let is_symbol = |one: char| !one.is_alphanumeric() && !is_mark(one);
    let face = Vec::from_iter(item.trim_matches(is_mark).chars());
    matches!(face[..], [left, mouth, right] if left == right && is_symbol(mouth))
        || item.contains(OPENING) && item.contains(CLOSING) && item.contains(is_symbol)
}
