//! The percent sign or currency that is written beside a number.

pub(super) use framelane_composition::characters::is_currency_sign as is_symbol;

/// ISO 4217 codes, each followed by its currency symbols. Other letters, as in `3 MIO`, may change the amount.
const CURRENCIES: &str = "USD$＄ EUR€ GBP£￡ JPY円¥￥ CNY元¥￥ INRRs.₹₨ AED AFN؋ ALL AMD֏ ANG AOA ARS$ AUD$ AWG AZN₼ BAM BBD$ BDT৳ BGNлв. \
    BHD BIF BMD$ BND$ BOB BRL$ BSD$ BTN BWP BYN BZD$ CAD$ CDF CHFFr. CLP$ COP$ CRC₡ CUP$ CVE$ CZKKč DJF DKKkr. DOP$ DZD EGP£ ERN ETB \
    FJD$ FKP£ GEL₾ GHS₵ GIP£ GMD GNF GTQ GYD$ HKD$ HNL HTG HUFFt IDRRp ILS₪ IQD IRR﷼ ISKkr. JMD$ JOD KES KGS KHR៛ KMF KPW₩ KRW원₩￦ KWD \
    KYD$ KZT₸ LAK₭ LBP£ LKRRs.₨ LRD$ LSL LYD MAD MDL MGA MKD MMK MNT₮ MOP$ MRU MUR₨ MVR MWK MXN$ MYRRM MZN NAD$ NGN₦ NIO$ NOKkr. NPRRs.₨ \
    NZD$ OMR﷼ PAB PEN PGK PHP₱ PKRRs.₨ PLNzł PYG₲ QAR﷼ RONlei RSD RUBруб.₽ RWF SAR﷼ SBD$ SCR₨ SDG SEKkr. SGD$ SHP£ SLE SOS SRD$ SSP£ STN SVC \
    SYP£ SZL THB฿ TJS TMT TND TOP$ TRYTL₺ TTD$ TWD元$ TZS UAHгрн₴ UGX UYU$ UZS VES VND₫ VUV WST$ XAF XCD$ XCG XOF XPF YER﷼ ZAR ZMW ZWG";
/// The symbols above that consist of letters. A longer one precedes its prefix.
const ABBREVIATIONS: &str = "zł kr. kr Kč Ft lei Fr. Rp RM лв. лв TL руб. руб грн 円 元 원 Rs. Rs";
/// The codes that are more often words in a text.
const ENGLISH_CODES: &str = "ALL BOB CUP GEL MAD MOP PEN SOS TOP TRY";
const CODE_BYTES: usize = 3;
const MAX_SIGN_BYTES: usize = 8;

/// `None`: it is no currency's code.
fn symbols(code: &str) -> Option<&'static str> {
    if code.len() != CODE_BYTES || !code.bytes().all(|byte| byte.is_ascii_uppercase()) {
        return None;
    }
    CURRENCIES
        .split(' ')
        .find_map(|entry| entry.strip_prefix(code))
}

/// Whether two codes or symbols can mean one currency.
pub(super) fn agree(one: &str, other: &str) -> bool {
    let has_symbol = |code, symbol: &str| symbols(code).is_some_and(|known| known.contains(symbol));
    let are_synonyms = |entry: &str| {
        let known = &entry[CODE_BYTES..];
        known.contains(one) && known.contains(other)
    };
    one == other
        || has_symbol(one, other)
        || has_symbol(other, one)
        || CURRENCIES.split(' ').any(are_synonyms)
}

/// Whether an amount in `written` may be shown with `currency`, a symbol or the argument of the filter.
pub(super) fn may_show(written: &str, currency: &str) -> bool {
    let currency = currency.trim();
    // The filter rejects a code of another length, and takes any case.
    currency.is_empty()
        || currency.len() > MAX_SIGN_BYTES
        || agree(written, currency)
        || agree(written, &currency.to_ascii_uppercase())
}

/// Whether a word or a character of a template's text is a currency's sign.
fn is_sign(text: &str) -> bool {
    let mut words = ABBREVIATIONS.split(' ');
    text.len() <= MAX_SIGN_BYTES
        && (text.starts_with(is_symbol)
            || words.any(|word| word.trim_end_matches('.') == text)
            || symbols(text).is_some() && !ENGLISH_CODES.split(' ').any(|code| code == text))
}

/// The currency sign at the end of the text `before` a number, or else at the start of the text `after` it. Each comes
/// with whether another placeholder is at its far end, to which a sign may belong.
pub(super) fn beside<'a>(before: (&'a str, bool), after: (&'a str, bool)) -> Option<&'a str> {
    let is_space = |character: char| character.is_whitespace() && character != '\n';
    let is_letter = |character: char| character.is_alphabetic();
    let leading = || {
        let (literal, follows_placeholder) = before;
        let text = literal.trim_end_matches(is_space);
        let word = text
            .strip_suffix('.')
            .filter(|word| word.ends_with(['r', 's']));
        let text = word.unwrap_or(text);
        let rest = text
            .strip_suffix(is_symbol)
            .unwrap_or_else(|| text.trim_end_matches(is_letter));
        let owner = rest.trim_end();
        let is_taken = owner.ends_with(char::is_numeric) || owner.is_empty() && follows_placeholder;
        let sign = &text[rest.len()..];
        (is_sign(sign) && (literal.ends_with(sign) || !is_taken)).then_some(sign)
    };
    let trailing = || {
        let (literal, precedes_placeholder) = after;
        let text = literal.trim_start_matches(is_space);
        let rest = text
            .strip_prefix(is_symbol)
            .unwrap_or_else(|| text.trim_start_matches(is_letter));
        let is_taken =
            rest.starts_with(char::is_numeric) || rest.is_empty() && precedes_placeholder;
        let sign = &text[..text.len() - rest.len()];
        (is_sign(sign) && (literal.starts_with(sign) || !is_taken)).then_some(sign)
    };
    leading().or_else(trailing)
}

/// The `%`, currency code or abbreviation at either end of a number, unless a currency symbol contradicts it.
pub(super) fn affix(cell: &str) -> Option<&str> {
    let cell = cell
        .trim()
        .trim_start_matches(['-', '−', '+', '('])
        .trim_end_matches(')');
    let affix = if cell.starts_with('%') || cell.ends_with('%') {
        "%"
    } else if !cell.contains(char::is_alphabetic) {
        return None;
    } else if let Some(word) = ABBREVIATIONS
        .split(' ')
        .find(|word| cell.starts_with(word) || cell.ends_with(word))
    {
        word
    } else {
        let last = cell.len().checked_sub(CODE_BYTES)?;
        let mut ends = [cell.get(..CODE_BYTES), cell.get(last..)]
            .into_iter()
            .flatten();
        ends.find(|code| symbols(code).is_some())?
    };
    cell.matches(is_symbol)
        .all(|symbol| agree(affix, symbol))
        .then_some(affix)
}

/// `%`, a currency code or a currency symbol.
pub(super) fn of(cell: &str) -> Option<&str> {
    affix(cell).or_else(|| {
        let (start, symbol) = cell.match_indices(is_symbol).next()?;
        Some(match cell[..start].trim().trim_start_matches('(') {
            "R" => "BRL",
            "US" => "USD",
            "A" => "AUD",
            "CA" => "CAD",
            _ => symbol,
        })
    })
}
