//! eSpeak NG, which converts text to IPA. It is loaded at run time, so transcription does not need it.
#![expect(unsafe_code, reason = "calls a C library")]

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::mem::ManuallyDrop;
use std::ptr;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, ensure};
use libloading::Library;

/// Joins the letters of one phoneme, such as a diphthong. No phoneme contains it, unlike `^`.
pub(super) const TIE: char = '\u{200d}';
/// `espeakCHARS_UTF8`. SSML and `[[phonemes]]` stay off: only the synthesis functions turn them on.
const TEXT_MODE: c_int = 1;
/// `espeakPHONEMES_IPA | espeakPHONEMES_TIE`, and the tie.
const PHONEME_MODE: c_int = 0x02 | 0x80 | ((TIE as c_int) << 8);

type InitializePath = unsafe extern "C" fn(*const c_char);
type Initialize = unsafe extern "C" fn(*mut *mut c_void) -> c_int;
type SetVoiceByName = unsafe extern "C" fn(*const c_char) -> c_int;
type TextToPhonemes = unsafe extern "C" fn(*mut *const c_char, c_int, c_int) -> *const c_char;

/// The library's global state.
pub(super) struct Espeak {
    set_voice: SetVoiceByName,
    text_to_phonemes: TextToPhonemes,
}

impl Espeak {
    pub(super) fn load() -> anyhow::Result<Self> {
        static IS_LOADED: AtomicBool = AtomicBool::new(false);
        ensure!(
            !IS_LOADED.swap(true, Ordering::SeqCst),
            "eSpeak NG is already loaded"
        );
        // SAFETY: the signatures are those of espeak_ng.h and speak_lib.h, which allow both null pointers. The library is
        // initialised once and never unloaded.
        let espeak = unsafe {
            let library = Library::new("libespeak-ng.so.1")
                .context("failed to load eSpeak NG (install libespeak-ng1)")?;
            let library = ManuallyDrop::new(library);
            library.get::<InitializePath>(b"espeak_ng_InitializePath")?(ptr::null());
            // Unlike `espeak_Initialize`, it opens no audio device.
            let status = library.get::<Initialize>(b"espeak_ng_Initialize")?(ptr::null_mut());
            ensure!(
                status == 0,
                "failed to initialise eSpeak NG (install espeak-ng-data): status {status:#x}"
            );
            Self {
                set_voice: *library.get::<SetVoiceByName>(b"espeak_ng_SetVoiceByName")?,
                text_to_phonemes: *library.get::<TextToPhonemes>(b"espeak_TextToPhonemes")?,
            }
        };
        Ok(espeak)
    }

    /// Changes the language. `false`: it is not installed.
    pub(super) fn select(&mut self, language: &str) -> bool {
        // SAFETY: the library is initialised, and `name` is a C string.
        CString::new(language).is_ok_and(|name| unsafe { (self.set_voice)(name.as_ptr()) } == 0)
    }

    /// The phonemes of `text`, without punctuation. A change of language is marked as `(en)`.
    pub(super) fn ipa(&mut self, text: &str) -> String {
        // Without the space, a character that was read ahead could start the next text.
        let text = format!("{text} \0");
        let mut rest = text.as_ptr().cast::<c_char>();
        let mut ipa = String::new();
        while !rest.is_null() {
            // SAFETY: `rest` points into `text`, which ends with NUL. The call advances it by a clause, or sets it to null.
            let clause = unsafe { (self.text_to_phonemes)(&raw mut rest, TEXT_MODE, PHONEME_MODE) };
            if clause.is_null() {
                break;
            }
            // SAFETY: it is a C string, valid until the next call.
            ipa.push_str(&unsafe { CStr::from_ptr(clause) }.to_string_lossy());
            ipa.push(' ');
        }
        ipa
    }
}
