//! What only stored data needs: the formats of snapshots, and the rules that only earlier logs invoke.
//!
//! A snapshot is written in the previous release's format until the level rises above that release's.

mod chunks;
mod extras;
mod first;
mod retired;
mod second;

use std::io::{BufReader, Read, Write};

use self::first::First;
pub(super) use self::retired::replan_in_place;
use self::second::Second;
use super::{Index, State};
use crate::codec::{self, CodecError};
use crate::model::Level;

/// Encoding version of a snapshot of [`First`].
const FIRST: u8 = 1;

/// Encoding version of a snapshot of level 0.
const SECOND: u8 = 2;

/// Encoding version of a snapshot of [`State`], from level 1 on. This shape and all later ones
/// begin with the level, so that a build that does not know it reports that.
const WITH_LEVEL: u8 = 3;

/// Encoding version of level 8: the same, followed by [`State::deletions`].
const WITH_DELETIONS: u8 = 4;

/// Encoding version of level 9: the same, followed by [`State::key_roots`].
const WITH_KEY_ROOTS: u8 = 5;

/// Encoding version of level 10: the same, followed by [`State::library`].
const WITH_LIBRARY: u8 = 6;

/// Encoding version of levels 11 and 12: the same, followed by [`State::task_counts`].
const WITH_TASK_COUNTS: u8 = 7;
/// Encoding version of level 13: the same, followed by [`State::counters`] and the stages and costs of jobs.
const WITH_STAGES: u8 = 8;
/// Encoding version of level 14: the same, followed by [`State::counted`].
const WITH_COUNTED: u8 = 9;
/// Encoding version of level 15: the same, followed by [`State::erased`].
const WITH_ERASED: u8 = 10;
/// Encoding version of levels 16 to 18: the same, followed by [`State::tenants`].
const WITH_TENANTS: u8 = 11;
/// Encoding version of levels 19 to 22, which is also written for lower ones: the same, followed by the jobs' setbacks.
const WITH_SETBACKS: u8 = 12;
/// Encoding version from level 23 on: the same, followed by the times at which assets were renewed, and
/// [`State::has_former_key`].
const WITH_RENEWALS: u8 = 13;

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
pub fn decode(bytes: &[u8]) -> Result<State, CodecError> {
    decode_from(&mut BufReader::new(bytes), bytes.len() as u64)
}

/// Encodes a state for a snapshot into `writer`, in small pieces: the bytes are never in
/// memory at once.
///
/// # Errors
/// When a value in it has no bytes, or `writer` fails.
pub(crate) fn encode_into(state: &State, writer: &mut impl Write) -> Result<(), CodecError> {
    let with_stages = (
        state,
        &state.deletions,
        &state.key_roots,
        &state.library,
        &state.task_counts,
        &state.counters,
        extras::of(state),
    );
    let with_setbacks = (
        with_stages,
        &state.counted,
        &state.erased,
        &state.tenants,
        &state.setbacks,
    );
    if state.level < Level::RENEWAL {
        return codec::encode_version_into(&with_setbacks, WITH_SETBACKS, writer);
    }
    let with_renewals = (with_setbacks, extras::renewals(state), state.has_former_key);
    codec::encode_version_into(&with_renewals, WITH_RENEWALS, writer)
}

/// Decodes a state that any build up to this one encoded, in small pieces up to the end of
/// `reader`, which has `length` bytes.
///
/// # Errors
/// When the state is of a level that this build does not know, the bytes are something else, or
/// `reader` fails.
pub(crate) fn decode_from(
    reader: &mut BufReader<impl Read>,
    length: u64,
) -> Result<State, CodecError> {
    let with_stages = |(state, deletions, key_roots, library, task_counts, counters, jobs)| {
        let state = State {
            deletions,
            key_roots,
            library,
            task_counts,
            counters,
            ..state
        };
        extras::restore(state, jobs)
    };
    let with_setbacks = |((((earlier, counted), erased), tenants), setbacks)| State {
        counted,
        erased,
        tenants,
        setbacks,
        ..with_stages(earlier)
    };
    let mut state: State = match codec::read_version(reader)? {
        FIRST => codec::decode_payload_from::<First>(reader, length)
            .map(Second::from)
            .map(State::from),
        SECOND => codec::decode_payload_from::<Second>(reader, length).map(State::from),
        version => {
            codec::peek::<Level>(reader)?.known()?;
            match version {
                WITH_LEVEL => codec::decode_payload_from(reader, length),
                WITH_DELETIONS => codec::decode_payload_from(reader, length)
                    .map(|(state, deletions)| State { deletions, ..state }),
                WITH_KEY_ROOTS => codec::decode_payload_from(reader, length).map(
                    |(state, deletions, key_roots)| State {
                        deletions,
                        key_roots,
                        ..state
                    },
                ),
                WITH_LIBRARY => codec::decode_payload_from(reader, length).map(
                    |(state, deletions, key_roots, library)| State {
                        deletions,
                        key_roots,
                        library,
                        ..state
                    },
                ),
                WITH_TASK_COUNTS => codec::decode_payload_from(reader, length).map(
                    |(state, deletions, key_roots, library, task_counts)| State {
                        deletions,
                        key_roots,
                        library,
                        task_counts,
                        ..state
                    },
                ),
                WITH_STAGES => codec::decode_payload_from(reader, length).map(with_stages),
                WITH_COUNTED => {
                    codec::decode_payload_from(reader, length).map(|(earlier, counted)| State {
                        counted,
                        ..with_stages(earlier)
                    })
                }
                WITH_ERASED => codec::decode_payload_from(reader, length).map(
                    |((earlier, counted), erased)| State {
                        counted,
                        erased,
                        ..with_stages(earlier)
                    },
                ),
                WITH_TENANTS => codec::decode_payload_from(reader, length).map(
                    |(((earlier, counted), erased), tenants)| State {
                        counted,
                        erased,
                        tenants,
                        ..with_stages(earlier)
                    },
                ),
                WITH_SETBACKS => codec::decode_payload_from(reader, length).map(with_setbacks),
                WITH_RENEWALS => codec::decode_payload_from(reader, length).map(
                    |(earlier, renewals, has_former_key)| State {
                        has_former_key,
                        ..extras::renew(with_setbacks(earlier), renewals)
                    },
                ),
                _ => Err(CodecError::UnknownVersion(version)),
            }
        }
    }?;
    state.queues = state.queues_of_jobs();
    *state.index = Index::of(&state);
    Ok(state)
}
