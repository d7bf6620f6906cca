//! The direction and the Han forms of pages and lines.

use framelane_composition::{
    ElementKind, HanForms, Json, Limits, TextDirection, TextStyle, validate,
};
use framelane_types::Digest;
use serde_json::{Value, json};

use crate::captioning::subtitles::probe;
use crate::speech::Speech;
use crate::testing::{Lines, sound, timeline};
use crate::{Source, Timeline};

/// The styles of the pages of `cues`, which all start together.
fn pages(locale: Option<&str>, cues: &[&str], mut element: Value) -> Vec<TextStyle> {
    let timed = cues
        .iter()
        .map(|cue| format!("00:00:00,000 --> 00:00:06,000\n{cue}\n\n"));
    let file = probe(String::from_iter(timed).as_bytes()).unwrap();
    element["type"] = json!("text");
    element["captions_url"] = json!("http://a.example/a");
    let timeline = timeline(
        &json!({"locale": locale, "elements": [element]}),
        vec![file],
    );
    styles(timeline)
}

fn plain(locale: &str, text: &str) -> TextStyle {
    in_language(Some(locale), None, text)
}

fn in_language(locale: Option<&str>, language: Option<&str>, text: &str) -> TextStyle {
    let element = json!({"type": "text", "text": text, "language": language, "duration": 1});
    let mut timeline = timeline(
        &json!({"locale": locale, "elements": [element]}),
        Vec::new(),
    );
    match timeline.composition.elements.remove(0).kind {
        ElementKind::Text(text) => text.style,
        _ => unreachable!(),
    }
}

fn forms(style: &TextStyle) -> Option<&'static str> {
    let text = style.text.as_deref().unwrap();
    style.han_forms(text).map(HanForms::suffix)
}

/// The styles of `cues` that follow one another, three seconds apart, in a file.
fn in_file(locale: Option<&str>, cues: &[&str], mut element: Value) -> Vec<TextStyle> {
    let timed = (0..)
        .step_by(3)
        .zip(cues)
        .map(|(start, cue)| format!("00:00:{start:02},000 --> 00:00:{start:02},900\n{cue}\n\n"));
    let file = probe(String::from_iter(timed).as_bytes()).unwrap();
    element["type"] = json!("text");
    element["captions_url"] = json!("http://a.example/a");
    styles(timeline(
        &json!({"locale": locale, "elements": [element]}),
        vec![file],
    ))
}

/// The same as the pages of one text with timed words.
fn inline(cues: &[&str]) -> Vec<TextStyle> {
    let text = cues.join(" ");
    let words = (0..).zip(text.split(' '));
    let words = words.map(|(start, word)| json!({"text": word, "start": start, "end": start + 1}));
    let element = json!({"type": "text", "text": text, "duration": 30, "page_breaks": "punctuation",
        "word_animation": {"style": "color", "words": Vec::from_iter(words)}});
    styles(timeline(&json!({"elements": [element]}), Vec::new()))
}

/// The same as a transcript. With a script, only that has their punctuation.
fn transcribed(cues: &[&str], has_script: bool) -> Vec<TextStyle> {
    let mut words = Vec::new();
    for (cue_start, cue) in (0..).step_by(3000).zip(cues) {
        for (start, word) in (cue_start..).step_by(200).zip(cue.split(' ')) {
            let heard = word.trim_end_matches(|one| has_script && ".。".contains(one));
            words.push(json!({"text": heard, "start": start, "end": start + 200}));
        }
    }
    let speech = json!({"regions": {"1": [[0, 9000]]}, "chunks": [{
        "chunk": {"track": 1, "span": [0, 9300], "regions": [], "prompt": ""}, "language": "en", "words": words}]});
    let speech: Speech = serde_json::from_value(speech).unwrap();
    let request = json!({"elements": [{"type": "audio", "id": "a", "source_url": "http://a.example/a"},
        {"type": "text", "transcript_source": "a", "script": has_script.then(|| cues.join(" "))}]});
    let limits = Limits::default();
    let (composition, _) = validate(&Json::new(request), &limits).unwrap();
    let source = Source {
        digest: Digest([1; 32]),
        info: sound(10),
    };
    let resolved = Timeline::resolve(composition, vec![source], &[speech], &Lines, &limits);
    styles(resolved.unwrap().0)
}

fn styles(timeline: Timeline) -> Vec<TextStyle> {
    Vec::from_iter(timeline.captions.into_iter().map(|page| page.style))
}

/// `<` or `>` for each line, as the Unicode bidirectional algorithm resolves it.
fn arrows(style: &TextStyle) -> String {
    let text = style.text.as_deref().unwrap();
    let mut start = 0;
    let arrow = |line: &str| {
        let direction = style.paragraph_direction(text, start..start + line.len());
        start += line.len() + 1;
        match (direction, unicode_bidi::get_base_direction(line)) {
            (TextDirection::Rtl, _) | (TextDirection::Auto, unicode_bidi::Direction::Rtl) => '<',
            _ => '>',
        }
    };
    text.split('\n').map(arrow).collect()
}

#[test]
fn pages_and_lines_take_the_direction_of_their_cue() {
    let arabic = "اشتريت أمس هاتف iPhone جديد جدا";
    let brand = "iPhone חדש יצא היום";
    for (locale, cues, fields, expected) in [
        (None, &[arabic][..], json!({"max_words": 3}), "< <"),
        (None, &[arabic], json!({"max_words": 1}), "< < < < < <"),
        (
            None,
            &[arabic],
            json!({"max_words": 3, "text_direction": "ltr"}),
            "> >",
        ),
        (None, &[brand], json!({"max_words": 2}), "> >"),
        (Some("he"), &[brand], json!({"max_words": 2}), "< <"),
        (Some("he"), &["Hello, world!"], json!({}), ">"),
        (None, &["קניתי אתמול\niPhone חדש\n15!"], json!({}), "<<<"),
        (None, &["שלום עולם\nHello world!"], json!({}), "<>"),
        (
            None,
            &["שלום עולם\nHello world!"],
            json!({"max_words": 3}),
            "<> >",
        ),
        (Some("ar"), &["Hello world!\nשלום עולם"], json!({}), "><"),
        (
            None,
            &["One\ntwo", "שלום\niPhone חדש", "Bye!"],
            json!({}),
            ">><<>",
        ),
    ] {
        let found = Vec::from_iter(pages(locale, cues, fields).iter().map(arrows));
        assert_eq!(found.join(" "), expected, "{cues:?} in {locale:?}");
    }
    let text = format!("{brand}\nHello!");
    assert_eq!(
        [arrows(&plain("he-IL", &text)), arrows(&plain("en", &text))],
        ["<>", ">>"]
    );
}

#[test]
fn the_cue_and_then_the_locale_decide_the_han_forms() {
    for (locale, text, expected) in [
        ("ja-JP", "写真直送", Some("JP")),
        ("ko", "直送", Some("KR")),
        ("zh-TW", "直送", Some("TC")),
        ("zh-Hant", "直送", Some("TC")),
        ("zh_HK", "直送", Some("HK")),
        ("zh-Hans-HK", "直送", Some("SC")),
        ("zh-TW", "写真を直送", Some("JP")),
        ("de", "直送", None),
    ] {
        assert_eq!(forms(&plain(locale, text)), expected, "{locale}");
    }
    let paged = pages(Some("zh-CN"), &["写真 を 直送"], json!({"max_words": 1}));
    assert_eq!(Vec::from_iter(paged.iter().map(forms)), [Some("JP"); 3]);
}

#[test]
fn a_stated_language_beats_a_stray_letter_but_not_a_sentence() {
    for (locale, language, text, expected) in [
        (Some("zh-TW"), None, "茶の魔手 新店開幕", "TC"),
        (Some("zh-TW"), None, "鮮の味", "TC"),
        (Some("zh"), None, "鲜の味", "SC"),
        (Some("zh-HK"), None, "今天去ユニクロ買衣服", "HK"),
        (Some("zh-TW"), None, "歡迎光臨すき家", "TC"),
        (Some("zh-CN"), None, "这家店的김치很好吃", "SC"),
        (Some("ja"), None, "韓国直送 김", "JP"),
        (Some("ko"), None, "直送の店", "KR"),
        (Some("ko"), None, "写真を直送", "JP"),
        (Some("zh-TW"), None, "東京都知事選挙が告示", "JP"),
        (Some("zh-TW"), None, "本日限定の特別価格です", "JP"),
        (Some("zh-TW"), None, "タイムセール開催中", "JP"),
        (Some("zh-TW"), None, "大韓民國은 民主共和國이다", "KR"),
        (Some("ja"), None, "오늘 直送 상품", "KR"),
        (None, None, "東京の天気", "JP"),
        (None, None, "맛있는 라멘の直送", "KR"),
        (None, Some("ja"), "写真直送", "JP"),
        (Some("ja"), Some("zh-TW"), "鮮の味", "TC"),
        (Some("ja"), Some("zh"), "直送", "SC"),
        (Some("zh-TW"), Some("zh"), "直送", "TC"),
        (None, Some("yue"), "直送", "HK"),
    ] {
        let found = forms(&in_language(locale, language, text));
        assert_eq!(found, Some(expected), "{text} in {locale:?}, {language:?}");
    }
}

#[test]
fn the_language_of_a_plain_text_decides_direction_and_case() {
    for (locale, language, expected) in [("en", "he", "<"), ("en", "ckb", "<"), ("he", "en", ">")] {
        let style = in_language(Some(locale), Some(language), "iPhone חדש");
        assert_eq!(arrows(&style), expected, "{language}");
    }
    for (locale, language, expected) in [("en", "tr", "İZMİR"), ("tr", "en", "IZMIR")] {
        let fields = json!({"language": language, "text_transform": "uppercase"});
        let cues = in_file(Some(locale), &["izmir"], fields);
        assert_eq!(cues[0].caption().text, expected);
    }
}

#[test]
fn the_other_cues_decide_the_han_forms() {
    let (japanese, kanji, chinese) = ("今日は晴れです", "写真直送", "你們好嗎");
    for (locale, cues, expected) in [
        (None, &[japanese, kanji][..], "JP JP"),
        (
            None,
            &[kanji, "東京駅前", "OK", "東京の天気"],
            "JP JP JP JP",
        ),
        (None, &["오늘은 맑습니다", "直送"], "KR KR"),
        (Some("zh-TW"), &[japanese, kanji, japanese], "JP JP JP"),
        (None, &[japanese, chinese, japanese, kanji], "JP - JP -"),
        (None, &["欢迎光临", "直送", "ありがとう"], "- - JP"),
        (Some("zh-TW"), &[japanese, "今天是晴天"], "JP TC"),
        (Some("zh-TW"), &["鮮の味", kanji], "TC TC"),
        (
            None,
            &[
                japanese, japanese, japanese, japanese, japanese, chinese, kanji,
            ],
            "JP JP JP JP JP - JP",
        ),
    ] {
        for fields in [json!({}), json!({"max_words": 100})] {
            let styles = in_file(locale, cues, fields);
            let found = Vec::from_iter(styles.iter().map(|one| forms(one).unwrap_or("-")));
            assert_eq!(found.join(" "), expected, "{cues:?} in {locale:?}");
        }
    }
}

#[test]
fn the_other_cues_decide_the_direction() {
    let (hebrew, brand, english) = ("שלום לכולם", "iPhone חדש", "Welcome to the first lesson");
    for (cues, expected) in [
        (&[hebrew, brand][..], "<<"),
        (&["Galaxy Tab Pro وصل", "مرحبا بكم"], "<<"),
        (&[hebrew, brand, hebrew, "Hello!"], "<<<>"),
        (&[english, "Say שלום", "שלום"], ">><"),
        (&[english, "שלום means peace"], ">>"),
        (&["OK", "קניתי iPhone Pro"], "><"),
        (&["Welcome! שלום"], ">"),
    ] {
        for fields in [json!({}), json!({"max_words": 100})] {
            let found = String::from_iter(in_file(None, cues, fields).iter().map(arrows));
            assert_eq!(found, expected, "{cues:?}");
        }
    }
}

#[test]
fn cues_decide_for_one_another_wherever_they_come_from() {
    type Read = fn(&[&str]) -> Vec<TextStyle>;
    let origins: [(&str, Read); 3] = [
        ("inline", inline),
        ("transcript", |cues| transcribed(cues, false)),
        ("script", |cues| transcribed(cues, true)),
    ];
    for (origin, read) in origins {
        let hebrew = read(&["iPhone חדש.", "שלום לכולם."]);
        assert_eq!(
            String::from_iter(hebrew.iter().map(arrows)),
            "<<",
            "{origin}"
        );
        let japanese = read(&["写真。", "です。"]);
        assert_eq!(
            Vec::from_iter(japanese.iter().map(forms)),
            [Some("JP"); 2],
            "{origin}"
        );
    }
}

#[test]
fn the_cues_that_a_trim_removes_still_decide() {
    let file = "00:00:00,0 --> 00:00:01,0\n今日は晴れです\n\n00:00:03,0 --> 00:00:04,0\n写真直送\n";
    let request = json!({"elements": [{"type": "audio", "id": "a", "source_url": "http://a.example/a", "in_point": 2},
        {"type": "text", "captions_url": "http://a.example/b", "follow": "a"}]});
    let sources = vec![sound(10), probe(file.as_bytes()).unwrap()];
    let cues = styles(timeline(&request, sources));
    assert_eq!(Vec::from_iter(cues.iter().map(forms)), [Some("JP")]);
}
