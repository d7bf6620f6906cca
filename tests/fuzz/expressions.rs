//! Expands templates with arbitrary expressions and values.

use framelane_composition::Dialect;
use framelane_template::{Choices, Missing, Template, Values};
use serde_json::json;

/// A grammar of expressions that mostly pass the type check: `N` is a number, `S` a string, `L` a list, `A` any of them.
/// Each first production ends the expression.
const GRAMMAR: [(char, &str); 4] = [
    (
        'A',
        "t;N;N;N;S;S;S;L;u;none;r;(not A);(N < N);(S in S);(A in L);(A == A);(A is none);(N is odd);(A and A);(A if A)",
    ),
    (
        'N',
        "n;n;0;1;2;0.5;1e308;5e-324;2147483647;9223372036854775807;r.n;loop.index;A;(-N);(N+N);(N-N);(N*N);(N/N);(N//N);\
           (N%N);(N**N);N|round(N);N|abs;A|int;L|length;L|sum;L|max;(N or N);19.99;N|round(N,'floor');S|wordcount;N|sin;N|cos;\
           random(A);S|hue;S|luminance",
    ),
    (
        'S',
        "t;t;e;r.t;'';'é#';'0000-01-01';A;(A~A);S[N];S[N:N];S[::N];S|upper;S|lower;S|trim;S|last;L[N];L|join(S);L|min;\
           S|default(A);(S if A else A);N|number;N|number(N);N|percent(N);N|currency('chf');N|currency(S);S|date;N|plural(e,'#');\
           S|title;S|capitalize;S|striptags;S|trim(S);S|replace(S,S);S|replace(S,S,N);S|truncate(N);S|truncate(N,true,S,N);\
           S|initials;S|initials(N);N|currency('jpy',N);N|plural(zero=e,other='#');'<b>&amp';'3/5/26';'25 mar 2026 14:30';\
           S|date('long');S|date(order='dmy');S|date('short','mdy');S|date(order=S);S|date('full');S|time;N|duration;S|reverse;\
           S|contrast_color;'#f008';S|color;S|mix(S,N);S|readable_on(S,N);S|qr_escape;d;d",
    ),
    (
        'L',
        "l;[];[N,N];[S,A];L[N:];L[N:N:N];S|list;l|map(attribute='n');l|map(attribute='t');L|selectattr('n','eq',N);L|rejectattr('n','none');(L or L);\
           S|graphemes;S|split;S|split(S,N);L|unique;l|selectattr('t','lt',S);L|map('length');L|map('int');L|map('split');L|map('date');range(N);range(N,N,N);L|sort;L|sort(A,A);l|sort(attribute='t');L|reverse;L|ticks;L|ticks(N)",
    ),
];
const LOCALES: [&str; 6] = [
    "en",
    "ar-EG",
    "de-CH",
    "tr",
    "th-u-nu-thai-ca-buddhist",
    "yue",
];
/// Only the values contain it, so it shows where they went.
const MARK: char = '☃';

fn derive(choices: &[u8]) -> String {
    let mut source = "A".to_owned();
    let mut choices = choices.iter().take(64);
    while let Some((symbol, productions)) = source
        .chars()
        .find_map(|c| GRAMMAR.into_iter().find(|rule| rule.0 == c))
    {
        let choice = choices.next().map_or(0, |byte| usize::from(*byte));
        source = source.replacen(
            symbol,
            productions
                .split(';')
                .cycle()
                .nth(choice)
                .unwrap_or_default(),
            1,
        );
    }
    source
}

/// The first line is an expression, and also the choices that derive another. The rest gives the values.
///
/// # Panics
/// If a text reaches a field that allows none, or a URL without escaping.
pub fn expansions(bytes: &[u8]) {
    let mut lines = bytes.splitn(2, |byte| *byte == b'\n');
    let first = lines.next().unwrap_or_default();
    let rest = lines.next().unwrap_or_default();
    let text = format!("{MARK}{}", String::from_utf8_lossy(rest));
    let number = rest
        .first_chunk()
        .map_or(-3.0, |bits| f64::from_le_bytes(*bits));
    let item = json!({"t": text, "n": number});
    let mut values: Values = item.as_object().cloned().unwrap_or_default();
    values.insert("l".to_owned(), json!([item, {"t": "", "n": 2}]));
    let mut variables = json!({"t": {"type": "text"}, "n": {"type": "number", "default": null}});
    variables["l"] = json!({"type": "list", "fields": variables});
    variables["e"] = json!({"type": "enum", "options": ["a"], "default": "a"});
    variables["d"] = json!({"type": "date", "default": "2026-03-05T14:30Z"});
    variables["u"] = json!({"type": "url", "default": null});
    for source in [String::from_utf8_lossy(first).into_owned(), derive(first)] {
        let placeholder = format!("{{{{ {source} }}}}");
        for (range, _) in Choices::of_field(&placeholder).unwrap_or_default().literals {
            assert!(placeholder.get(range).is_some(), "{source}");
        }
        for (field, prefix) in [("if", ""), ("x", ""), ("source_url", "https://a.example/")] {
            let mut element = json!({"type": "image", "repeat": {"over": "l", "as": "r"}, field: format!("{prefix}{placeholder}")});
            let mut pointer = format!("/elements/0/{field}");
            // The result reaches the field directly, through a `let`, or as the items of an inner repeat.
            let named = format!("{prefix}{{{{v}}}}");
            match rest.len() % 4 {
                1 => {
                    element["let"] = json!({"v": "w", "w": source});
                    element[field] = named.into();
                }
                2 => {
                    let inner = json!({"type": "image", "repeat": {"over": source, "as": "v"}, field: named});
                    element =
                        json!({"type": "scene", "repeat": element["repeat"], "elements": [inner]});
                    pointer.insert_str(0, "/elements/0");
                }
                _ => {}
            }
            let request = json!({"variables": variables, "locale": LOCALES[bytes.len() % LOCALES.len()], "elements": [element]});
            let expanded = Template::new(request, Dialect::Native)
                .and_then(|template| template.expand(&[&values], Missing::Reject, 500, 1 << 20));
            if let Ok(expanded) = expanded
                && !source.contains([MARK, '\\'])
            {
                let result = json!(expanded.json.value().pointer(&pointer));
                assert!(!result.to_string().contains(MARK), "{source}: {result}");
            }
        }
    }
}
