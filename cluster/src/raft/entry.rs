//! Rows of the log as bytes.

use openraft::BasicNode;
use openraft::{Entry, EntryPayload, Membership};
use serde::Deserialize;

use super::{RaftLogId, TypeConfig};
use crate::codec::{self, CodecError};
use crate::command::WithoutRan;

/// Encoding version of commands that carry only log time. It is only read.
const WITHOUT_RAN: u8 = 1;

/// Encoding version of entries whose command carries running time.
const WITH_RAN: u8 = 2;

/// The shape of version 1; fields and variants in openraft's order.
#[derive(Deserialize)]
struct OldEntry {
    log_id: RaftLogId,
    payload: OldPayload,
}

#[derive(Deserialize)]
enum OldPayload {
    Blank,
    Normal(Box<WithoutRan>),
    Membership(Membership<u64, BasicNode>),
}

/// The bytes of a row.
pub(super) fn encode(entry: &Entry<TypeConfig>) -> Result<Vec<u8>, CodecError> {
    codec::encode_version(entry, WITH_RAN)
}

/// Reads a row that any build up to this one wrote.
pub(super) fn decode(bytes: &[u8]) -> Result<Entry<TypeConfig>, CodecError> {
    match codec::version_of(bytes)? {
        WITHOUT_RAN => {
            let old: OldEntry = codec::decode_version(bytes, WITHOUT_RAN)?;
            Ok(Entry {
                log_id: old.log_id,
                payload: match old.payload {
                    OldPayload::Blank => EntryPayload::Blank,
                    OldPayload::Normal(stamped) => EntryPayload::Normal((*stamped).into()),
                    OldPayload::Membership(membership) => EntryPayload::Membership(membership),
                },
            })
        }
        _ => codec::decode_version(bytes, WITH_RAN),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use openraft::CommittedLeaderId;

    use super::*;
    use crate::command::{Command, Stamped};
    use crate::model::{LogTime, RanTime};

    fn entry(payload: EntryPayload<TypeConfig>) -> Entry<TypeConfig> {
        Entry {
            log_id: RaftLogId::new(CommittedLeaderId::new(3, 1), 7),
            payload,
        }
    }

    fn entries(ran: Option<RanTime>) -> [Entry<TypeConfig>; 3] {
        let nodes = BTreeMap::from([(1, BasicNode::new("127.0.0.1:7900"))]);
        let stamped = Stamped {
            at: LogTime(1_700_000_000_000),
            ran,
            command: Command::ExpireUploads,
        };
        [
            entry(EntryPayload::Blank),
            entry(EntryPayload::Membership(Membership::new(
                vec![[1].into()],
                nodes,
            ))),
            entry(EntryPayload::Normal(stamped)),
        ]
    }

    #[test]
    fn rows_of_level_0_are_read() {
        // What the builds before levels wrote of these entries.
        let kept = [
            "f10103010700",
            "f1010301070201010101010e3132372e302e302e313a37393030",
            "f10103010701fd0068e5cf8b0100000f",
        ];
        for (entry, kept) in entries(None).iter().zip(kept) {
            let byte = |at| u8::from_str_radix(&kept[at..at + 2], 16).unwrap();
            let bytes: Vec<u8> = (0..kept.len()).step_by(2).map(byte).collect();
            assert_eq!(decode(&bytes).unwrap(), *entry);
        }
    }

    #[test]
    fn a_row_reads_back() {
        for entry in entries(None).into_iter().chain(entries(Some(RanTime(5)))) {
            assert_eq!(decode(&encode(&entry).unwrap()).unwrap(), entry);
        }
    }
}
