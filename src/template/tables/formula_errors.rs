//! What spreadsheets show for a failed formula, in their most common languages.

/// Without their `#`, `!` and `?`. Many are hashtags too.
const NAMES: &str = "N/A REF VALUE DIV/0 NAME NUM NULL SPILL CALC ERROR WERT BEZUG ZAHL VALEUR NOM N/D VALOR NOME \
    Н/Д ЗНАЧ ССЫЛКА ДЕЛ/0 ИМЯ ЧИСЛО ПУСТО N/B WAARDE VERW DEEL/0 NAAM GETAL VALORE RIF NOMBRE NÚM NULO ARG ADR DZIEL/0 \
    NAZWA LICZBA SAKNAS VÄRDEFEL REFERENS DIVISION/0 NAMN I/T VÆRDI VERDI NAVN PUUTTUU ARVO YOK DEĞER BAŞV HODNOTA \
    ODKAZ HIÁNYZIK ÉRTÉK ÜBERLAUF UNKNOWN FIELD BLOCKED CONNECT BUSY PYTHON EXTERNAL TIMEOUT UNBEKANNT FELD KALK";
/// The errors that have no punctuation, and that a hashtag may equal.
const BARE: &str = "#ERROR #SAKNAS #PUUTTUU #YOK #HIÁNYZIK #GETTING_DATA";
pub(crate) const IS_FORMULA_ERROR: &str = "is the error of a spreadsheet formula";
pub(super) const LIKE_FORMULA_ERROR: &str =
    "the cell looks like the error of a spreadsheet formula";

/// Whether a cell is such an error. Its punctuation distinguishes it from a hashtag.
pub(crate) fn is_formula_error(cell: &str) -> bool {
    let Some(name) = cell.strip_prefix('#') else {
        // LibreOffice numbers the errors that have no name.
        let mut codes = ["Err:", "Fehler:", "Ошибка:"]
            .into_iter()
            .filter_map(|word| cell.strip_prefix(word));
        return codes.any(|code| matches!(code.parse::<u16>(), Ok(500..600)));
    };
    let bare = name.trim_matches(['!', '?', '¡', '¿']);
    name == "NV"
        || (bare != name || name.contains('/')) && NAMES.split(' ').any(|known| known == bare)
}

/// Whether a cell may be such an error, or a number that was too wide for its column.
pub(super) fn resembles_formula_error(cell: &str) -> bool {
    cell.starts_with('#')
        && (BARE.split(' ').any(|error| error == cell)
            || cell.len() >= 3 && cell.bytes().all(|byte| byte == b'#'))
}
