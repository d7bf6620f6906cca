//! Splits text into runs of digits, runs of letters, and single symbols.

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Kind {
    Digits,
    Letters,
    Symbol,
}

impl Kind {
    fn of(character: char) -> Self {
        match character {
            '0'..='9' => Self::Digits,
            // The ordinal indicator is often typed for a degree sign.
            'º' => Self::Symbol,
            _ if character.is_alphabetic() => Self::Letters,
            _ => Self::Symbol,
        }
    }
}

pub(crate) struct Token<'a> {
    pub(crate) text: &'a str,
    pub(crate) kind: Kind,
    /// The index of its item.
    pub(crate) item: usize,
    /// Whether it touches the previous token.
    pub(crate) is_joined: bool,
    /// The whitespace after it in its item.
    pub(crate) space: &'a str,
}

impl Token<'_> {
    pub(crate) fn is_capitalised(&self) -> bool {
        self.text.starts_with(char::is_uppercase)
    }

    pub(crate) fn is_upper_case(&self) -> bool {
        self.text.chars().all(char::is_uppercase)
    }

    pub(crate) fn is_lower_case(&self) -> bool {
        self.text.chars().all(char::is_lowercase)
    }

    pub(crate) fn is_word(&self) -> bool {
        self.kind == Kind::Letters
    }

    pub(crate) fn is_number(&self) -> bool {
        self.kind == Kind::Digits
    }

    /// Whether it is one of the characters of `set`.
    pub(crate) fn is_one_of(&self, set: &str) -> bool {
        self.text.chars().nth(1).is_none() && set.contains(self.text)
    }
}

pub(crate) fn split(text: &str, item: usize) -> Vec<Token<'_>> {
    let mut tokens: Vec<Token<'_>> = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let kind = Kind::of(first);
        let length = match kind {
            Kind::Symbol => Some(first.len_utf8()),
            Kind::Digits | Kind::Letters => rest.find(|next| Kind::of(next) != kind),
        };
        let (text, after) = rest.split_at(length.unwrap_or(rest.len()));
        rest = after.trim_start();
        tokens.push(Token {
            text,
            kind,
            item,
            is_joined: tokens.last().is_some_and(|last| last.space.is_empty()),
            space: &after[..after.len() - rest.len()],
        });
    }
    tokens
}

/// The tokens of each line. The end of an item separates tokens as a space does.
pub(crate) fn lines(items: &[String]) -> Vec<Vec<Token<'_>>> {
    let mut lines = Vec::new();
    let mut line = Vec::new();
    for (index, item) in items.iter().enumerate() {
        if item[..item.len() - item.trim_start().len()].contains('\n') {
            lines.push(std::mem::take(&mut line));
        }
        for token in split(item, index) {
            let ends_line = token.space.contains('\n');
            line.push(token);
            if ends_line {
                lines.push(std::mem::take(&mut line));
            }
        }
    }
    lines.push(line);
    lines
}
