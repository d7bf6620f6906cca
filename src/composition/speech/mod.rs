//! What a request says about speech: scripts, their markup and words, and the voices that are heard.

pub mod markup;
pub mod pronounced;
mod unheard;
pub mod utterances;
pub mod voice_overs;
pub mod words;
