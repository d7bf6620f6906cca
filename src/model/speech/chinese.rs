//! Chinese transcripts in the script that `language` asks for. Whisper has one language for both, and mixes them.

use super::TimedWord;
use crate::composition::HanForms;
use crate::timeline::words::is_unspaced;

/// A sentence whose script and punctuation Whisper imitates.
pub(crate) fn prompt(forms: HanForms) -> Option<&'static str> {
    match forms {
        HanForms::Simplified => Some("以下是普通话的句子，带有标点。"),
        HanForms::Taiwan | HanForms::HongKong => Some("以下是普通話的句子，帶有標點。"),
        HanForms::Japanese | HanForms::Korean => None,
    }
}

/// `text` without the difference between Traditional and Simplified characters.
pub(super) fn simplified(text: &str) -> String {
    if text.contains(is_unspaced) {
        hanconv::t2s(text)
    } else {
        text.to_owned()
    }
}

/// Converts the characters that the prompt has not, and gives Chinese words full-width punctuation.
pub(crate) fn convert(words: &mut [TimedWord], forms: HanForms) {
    for word in words
        .iter_mut()
        .filter(|word| word.text.contains(is_unspaced))
    {
        let plain = simplified(&word.text);
        word.text = match forms {
            HanForms::Simplified => plain,
            HanForms::Japanese | HanForms::Korean => return,
            // It is Traditional already, and may have characters such as 台 that both scripts use.
            _ if plain != word.text => word.text.clone(),
            HanForms::Taiwan => hanconv::s2tw(plain),
            HanForms::HongKong => hanconv::s2hk(plain),
        };
        for (narrow, wide) in [(',', '，'), ('?', '？'), ('!', '！')] {
            if let Some(bare) = word.text.strip_suffix(narrow) {
                word.text = format!("{bare}{wide}");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mixed_words_get_one_script() {
        for (forms, expected) in [
            (HanForms::Simplified, "广州市 头发， 台湾 发展？ OK,"),
            (HanForms::Taiwan, "廣州市 頭髮， 台灣 發展？ OK,"),
            (HanForms::Japanese, "廣州市 头发, 台灣 发展? OK,"),
        ] {
            let mut words = ["廣州市", "头发,", "台灣", "发展?", "OK,"]
                .map(|word| TimedWord::new(word, (0, 1)));
            convert(&mut words, forms);
            assert_eq!(words.map(|word| word.text).join(" "), expected);
        }
    }
}
