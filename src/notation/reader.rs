//! A backtracking cursor over the tokens of a line, which collects their spoken words.
//!
//! A class takes tokens, and then says words for them. A token that is taken without words is silent. The methods here take
//! nothing when they fail; any other function may, so its caller either fails too or wraps it in [`Reader::attempt`].

use std::ops::RangeInclusive;

use crate::numbers::Dialect;
use crate::table::{Entry, Table};
use crate::token::{Kind, Token};

pub(crate) static OPENERS: Table = Table::new("sentence openers");

pub(crate) const DASHES: &str = "-–‐‑−";
pub(crate) const APOSTROPHES: &str = "'’′";
/// The most groups of digits in one number. It keeps the cost of backtracking linear.
pub(crate) const MAX_GROUPS: usize = 12;

pub(crate) struct Reader<'a> {
    tokens: &'a [Token<'a>],
    /// The index of the next token.
    position: usize,
    /// The position at which it was created.
    origin: usize,
    said: Vec<Said>,
    pub(crate) dialect: Dialect,
}

struct Said {
    token: usize,
    /// `None`: the token as it is written.
    words: Option<String>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(tokens: &'a [Token<'a>], dialect: Dialect) -> Self {
        Self {
            tokens,
            position: 0,
            origin: 0,
            said: Vec::new(),
            dialect,
        }
    }

    /// The words that replace each token, or `None` for one that is copied.
    pub(crate) fn finish(self) -> Vec<Option<String>> {
        let mut spoken = vec![Some(String::new()); self.tokens.len()];
        for Said { token, words } in self.said {
            let earlier = spoken[token].as_deref().unwrap_or(self.tokens[token].text);
            spoken[token] = words.map(|words| match earlier {
                "" => words,
                _ if words.starts_with(',') => format!("{earlier}{words}"),
                _ => format!("{earlier} {words}"),
            });
        }
        spoken
    }

    /// Runs `read`, and undoes it if it fails.
    pub(crate) fn attempt<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let position = self.position;
        let said = self.said.len();
        let result = read(self);
        if result.is_none() {
            self.position = position;
            self.said.truncate(said);
        }
        result
    }

    /// Whether `read` would succeed.
    pub(crate) fn could<T>(&self, read: impl FnOnce(&mut Self) -> Option<T>) -> bool {
        read(&mut self.fork()).is_some()
    }

    /// A reader at the same position, for looking at the context.
    pub(crate) fn fork(&self) -> Self {
        Self {
            origin: self.position,
            said: Vec::new(),
            ..*self
        }
    }

    /// The token at `offset`: 0 is the next one, and -1 the last one taken.
    pub(crate) fn peek(&self, offset: isize) -> Option<&'a Token<'a>> {
        self.tokens.get(self.position.checked_add_signed(offset)?)
    }

    pub(crate) fn is(&self, offset: isize, test: impl FnOnce(&'a Token<'a>) -> bool) -> bool {
        self.peek(offset).is_some_and(test)
    }

    pub(crate) fn is_in(&self, offset: isize, table: &'static Table) -> bool {
        self.is(offset, |token| table.contains(token.text))
    }

    pub(crate) fn is_one_of(&self, offset: isize, set: &str) -> bool {
        self.is(offset, |token| token.is_one_of(set))
    }

    pub(crate) fn is_word(&self, offset: isize, word: &str) -> bool {
        self.is(offset, |token| token.text.eq_ignore_ascii_case(word))
    }

    /// Whether the next token touches the last one.
    pub(crate) fn is_joined(&self) -> bool {
        self.is(0, |token| token.is_joined)
    }

    /// Whether the position is between the letters and digits of one word.
    pub(crate) fn is_inside_word(&self) -> bool {
        let is_alphanumeric = |token: &Token<'_>| token.kind != Kind::Symbol;
        self.is_joined() && self.is(-1, is_alphanumeric) && self.is(0, is_alphanumeric)
    }

    /// Whether the word, or the number with its decimals, ends here.
    pub(crate) fn is_complete(&self) -> bool {
        !self.is_inside_word() && !self.could(|next| next.group(".,:"))
    }

    /// Whether the previous word is in `table`. A colon, a comma or a number sign may be in between.
    pub(crate) fn follows(&self, table: &'static Table) -> bool {
        self.is_in(-1, table) || (self.is_one_of(-1, ":,#") && self.is_in(-2, table))
    }

    /// Whether the next word is capitalised, but unlikely to start a sentence.
    pub(crate) fn precedes_name(&self) -> bool {
        self.is(0, Token::is_capitalised) && !self.is_in(0, &OPENERS)
    }

    pub(crate) fn take_if(&mut self, test: impl FnOnce(&'a Token<'a>) -> bool) -> Option<&'a str> {
        let token = self.peek(0).filter(|token| test(token))?;
        self.position += 1;
        Some(token.text)
    }

    pub(crate) fn one_of(&mut self, set: &str) -> Option<&'a str> {
        self.take_if(|token| token.is_one_of(set))
    }

    /// Takes a character of `set` that touches the last token.
    pub(crate) fn suffix(&mut self, set: &str) -> Option<&'a str> {
        self.take_if(|token| token.is_joined && token.is_one_of(set))
    }

    /// Takes a character of `set` that touches both of its neighbours.
    pub(crate) fn infix(&mut self, set: &str) -> Option<&'a str> {
        require(self.is(1, |token| token.is_joined))?;
        self.suffix(set)
    }

    pub(crate) fn digits(&mut self) -> Option<&'a str> {
        self.take_if(Token::is_number)
    }

    /// Takes one of the `separators` and the digits after it.
    pub(crate) fn group(&mut self, separators: &str) -> Option<&'a str> {
        require(self.is(1, Token::is_number))?;
        self.infix(separators)?;
        self.digits()
    }

    /// Takes a number of one or two digits.
    pub(crate) fn small(&mut self, range: RangeInclusive<usize>) -> Option<usize> {
        self.attempt(|reader| {
            let digits = reader.digits().filter(|digits| digits.len() <= 2)?;
            digits.parse().ok().filter(|value| range.contains(value))
        })
    }

    pub(crate) fn entry(&mut self, table: &'static Table) -> Option<&'static Entry> {
        let found = table.find(&self.tokens[self.position..])?;
        self.position += found.length;
        Some(found.entry)
    }

    /// Takes the dot of an abbreviation, unless it also ends the sentence.
    pub(crate) fn abbreviation_dot(&mut self) {
        let continues = |next: &Token<'_>| next.is_lower_case() || next.is_one_of(",;:!?-–/&(×");
        if self.is(1, continues) {
            self.suffix(".");
        }
    }

    /// The same for an abbreviation that names and numbers often follow.
    pub(crate) fn leading_dot(&mut self) {
        if self.is(1, |next| !next.is_one_of(".\"”")) && !self.is_in(1, &OPENERS) {
            self.suffix(".");
        }
    }

    /// Takes the next token as it is written.
    pub(crate) fn copy(&mut self) {
        self.said.push(Said {
            token: self.position,
            words: None,
        });
        self.position += 1;
    }

    /// Says `words` for the tokens that were taken since the last words. Each item among them gets a word, so that it has a
    /// time, and the last one gets the rest.
    pub(crate) fn say(&mut self, words: impl AsRef<str>) {
        let mut rest = words.as_ref();
        let first = self.said.last().map_or(self.origin, |said| said.token + 1);
        let last = self.position - 1;
        let mut has_text = false;
        for token in first..last {
            has_text |= self.tokens[token].kind != Kind::Symbol;
            if has_text
                && self.tokens[token].item != self.tokens[token + 1].item
                && let Some((word, others)) = rest.split_once(' ')
            {
                self.said.push(Said {
                    token,
                    words: Some(word.to_owned()),
                });
                rest = others;
                has_text = false;
            }
        }
        self.said.push(Said {
            token: last,
            words: Some(rest.to_owned()),
        });
    }

    /// Sets a full stop apart from a letter that was just said, as it would otherwise be taken for the dot of an initial.
    pub(crate) fn separate_full_stop(&mut self) {
        let words = self.said.last().and_then(|said| said.words.as_deref());
        let last = words.and_then(|words| words.rsplit([' ', '.']).next());
        if last.is_some_and(|last| last.len() == 1)
            && self.is(1, |next| !next.is_joined)
            && self.suffix(".").is_some()
        {
            self.say(" .");
        }
    }
}

/// A condition that `?` can check.
pub(crate) fn require(condition: bool) -> Option<()> {
    condition.then_some(())
}
