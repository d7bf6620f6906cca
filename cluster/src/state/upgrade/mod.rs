//! What only stored data needs: the formats of snapshots, and the rules that only earlier logs invoke.
//!
//! A snapshot is written in the previous release's format until the level rises above that release's.

mod chunks;
mod extras;
mod first;
mod retired;
mod second;

use std::io::{BufReader, BufWriter, Read, Write};

use bincode::error::EncodeError;

use self::first::First;
pub(super) use self::retired::replan_in_place;
use self::second::Second;
use super::{Index, State};
use crate::codec::{self, CodecError, Payload};
use crate::model::Level;

/// Encoding version of a snapshot of [`First`].
const FIRST: u8 = 1;

/// Encoding version of a snapshot of level 0.
const SECOND: u8 = 2;

/// Encoding version of a snapshot of [`State`] alone. This format and all later ones start with the level, so that a
/// build that does not know it reports that. Each later version appends what [`read_state`] lists.
const WITH_LEVEL: u8 = 3;
/// That of levels 19 to 22, which is also written for lower ones.
const WITH_SETBACKS: u8 = 12;
/// That of levels 23 and 24.
const WITH_RENEWALS: u8 = 13;
/// That of level 25.
const WITH_READERS: u8 = 14;
/// That from level 26 on.
const WITH_ORDER: u8 = 15;

/// Encodes a state for a snapshot.
///
/// # Errors
/// When a value in it has no bytes.
pub fn encode(state: &State) -> Result<Vec<u8>, CodecError> {
    let mut bytes = Vec::new();
    encode_into(state, &mut bytes)?;
    Ok(bytes)
}

/// Decodes a state that any build up to this one encoded.
///
/// # Errors
/// When the state is of a level that this build does not know, or the bytes are something else.
pub fn decode(mut bytes: &[u8]) -> Result<State, CodecError> {
    let length = bytes.len() as u64;
    decode_from(&mut BufReader::new(&mut bytes), length)
}

/// Encodes a state for a snapshot into `writer`, in small pieces: the bytes are never in
/// memory at once.
///
/// # Errors
/// When a value in it has no bytes, or `writer` fails.
pub(crate) fn encode_into(state: &State, writer: &mut dyn Write) -> Result<(), CodecError> {
    let mut buffered = BufWriter::with_capacity(1024, writer);
    write_state(state, &mut buffered)?;
    buffered.into_inner().map_err(|error| EncodeError::Io {
        inner: error.into_error(),
        index: 0,
    })?;
    Ok(())
}

/// The writer has one type, as has the reader of [`decode_from`], because each further one compiles the whole codec again.
fn write_state(state: &State, writer: &mut BufWriter<&mut dyn Write>) -> Result<(), CodecError> {
    let with_setbacks = (
        state,
        &state.deletions,
        &state.key_roots,
        &state.library,
        &state.task_counts,
        &state.counters,
        extras::of(state),
        &state.counted,
        &state.erased,
        &state.tenants,
        &state.setbacks,
    );
    if state.level < Level::RENEWAL {
        return codec::encode_version_into(&with_setbacks, WITH_SETBACKS, writer);
    }
    let with_renewals = (with_setbacks, extras::renewals(state), state.has_former_key);
    if state.level < Level::READERS {
        return codec::encode_version_into(&with_renewals, WITH_RENEWALS, writer);
    }
    let with_readers = (with_renewals, &state.readers);
    if state.level < Level::DELIVERY_ORDER {
        return codec::encode_version_into(&with_readers, WITH_READERS, writer);
    }
    codec::encode_version_into(&(with_readers, &state.order), WITH_ORDER, writer)
}

/// Decodes a state that any build up to this one encoded, in small pieces up to the end of
/// `reader`, which has `length` bytes.
///
/// # Errors
/// When the state is of a level that this build does not know, the bytes are something else, or
/// `reader` fails.
pub(crate) fn decode_from(
    reader: &mut BufReader<&mut dyn Read>,
    length: u64,
) -> Result<State, CodecError> {
    let version = codec::read_version(reader)?;
    if version >= WITH_LEVEL {
        codec::peek::<Level>(reader)?.known()?;
    }
    let mut payload = Payload::new(reader, length)?;
    let mut state = match version {
        FIRST => Second::from(payload.read::<First>()?).into(),
        SECOND => payload.read::<Second>()?.into(),
        WITH_LEVEL..=WITH_ORDER => read_state(&mut payload, version)?,
        _ => return Err(CodecError::UnknownVersion(version)),
    };
    payload.finish()?;
    state.queues = state.queues_of_jobs();
    *state.index = Index::of(&state);
    Ok(state)
}

fn read_state(payload: &mut Payload<'_, impl Read>, version: u8) -> Result<State, CodecError> {
    let mut state: State = payload.read()?;
    for appended in WITH_LEVEL + 1..=version {
        match appended {
            4 => state.deletions = payload.read()?,
            5 => state.key_roots = payload.read()?,
            6 => state.library = payload.read()?,
            7 => state.task_counts = payload.read()?,
            8 => {
                state.counters = payload.read()?;
                state = extras::restore(state, payload.read()?);
            }
            9 => state.counted = payload.read()?,
            10 => state.erased = payload.read()?,
            11 => state.tenants = payload.read()?,
            WITH_SETBACKS => state.setbacks = payload.read()?,
            WITH_RENEWALS => {
                state = extras::renew(state, payload.read()?);
                state.has_former_key = payload.read()?;
            }
            WITH_READERS => state.readers = payload.read()?,
            WITH_ORDER => state.order = payload.read()?,
            _ => return Err(CodecError::UnknownVersion(version)),
        }
    }
    Ok(state)
}
