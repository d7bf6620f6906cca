//! Text normalisation for speech: English numbers, dates, units and abbreviations in words.
//!
//! Each line is split into tokens. At each token, the first of the `classes` that matches reads it, with as many of the next
//! tokens as it needs. All other text is copied. The vocabulary is in `tables/`, and the test cases are in `cases/`.
//!
//! The words are spelled for eSpeak NG: `P.M` is read as letters, and `A-` is the letter rather than the article.

mod classes;
mod numbers;
mod reader;
mod table;
#[cfg(test)]
mod tests;
mod token;

pub use self::numbers::Dialect;
use self::reader::Reader;
use self::token::Token;

/// The spoken form of each of the consecutive `items` of a text, in American English. No ASCII digits are left.
///
/// An item is usually a word with its punctuation and trailing whitespace, both of which are kept.
pub fn english(items: &[String]) -> Vec<String> {
    english_in(Dialect::American, items)
}

/// As [`english`], in a dialect.
pub fn english_in(dialect: Dialect, items: &[String]) -> Vec<String> {
    let indentation = |item: &String| item[..item.len() - item.trim_start().len()].to_owned();
    let mut spoken: Vec<String> = items.iter().map(indentation).collect();
    for line in token::lines(items) {
        let mut reader = Reader::new(&line, dialect);
        while reader.peek(0).is_some() {
            if classes::read(&mut reader).is_none() {
                reader.copy();
            }
        }
        for (token, words) in line.iter().zip(reader.finish()) {
            append(&mut spoken[token.item], token, words.as_deref());
        }
    }
    spoken
}

/// Whether `word` probably starts a sentence when it follows the dot of an abbreviation.
pub fn opens_sentence(word: &str) -> bool {
    reader::OPENERS.contains(word)
}

/// Appends the `words` that replace a token, or else the token.
fn append(item: &mut String, token: &Token<'_>, words: Option<&str>) {
    let text = words.unwrap_or(token.text);
    if item.ends_with(char::is_alphanumeric) && text.starts_with(char::is_alphanumeric) {
        item.push(' ');
    }
    item.push_str(text);
    if token.space.is_empty() && words.is_some_and(|words| words.ends_with(',')) {
        item.push(' ');
    }
    item.push_str(token.space);
}
