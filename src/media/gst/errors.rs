//! Decoding errors that libavcodec only logs: most of its decoders hide damage as well as they can
//! and give the picture without a flag. Its log goes through `GStreamer`'s, on the thread that
//! decodes, and names no decoder; who decodes there is noted before each packet.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use gstreamer as gst;
use gstreamer::prelude::*;

use super::packets::rank_of;

/// Category that libavcodec's log appears in.
const CATEGORY: &str = "libav";
/// Parts of what is logged of damage; other errors are of streams that begin amid a group.
const DAMAGE: [&str; 17] = [
    "error while decoding",
    "concealing",
    "damaged",
    "error at mb",
    "bad vlc",
    "error dc",
    "error y=",
    "error count",
    "overread",
    "invalid plane data",
    "crc mismatch",
    "slice mismatch",
    "mismatching checksum",
    "invalid mb type",
    "skipped mb in i-frame",
    // H.265.
    "cabac_max_bin",
    "outside the valid range",
];
/// What the H.265 decoder logs when it substitutes a grey frame for a reference. A stream that begins amid a group lacks
/// some too, so it is not damage.
const MISSING_REFERENCE: &str = "Could not find ref";
/// What gst-libav logs when it drops an intact packet.
const DROPPED_PACKET: &str = "Couldn't get codec frame";
/// Ranks that are kept of one decoder.
const MOST: usize = 100_000;

/// Ranks of packets in which a decoder found errors.
#[derive(Debug, Default)]
pub(super) struct DecodeErrors {
    ranks: Mutex<BTreeSet<u64>>,
    /// Rank of the packet that it was given last.
    given: AtomicU64,
    lacks_reference: AtomicBool,
}

thread_local! {
    /// The decoder that is given a packet on this thread.
    static DECODING: RefCell<Option<Arc<DecodeErrors>>> = const { RefCell::new(None) };
    static HAS_DROPPED_PACKET: Cell<bool> = const { Cell::new(false) };
}

/// Whether a decoder on this thread has dropped an intact packet since the last call.
///
/// H.264 that starts at a recovery point has a gap in `frame_num`, which libavcodec fills with placeholder frames. When
/// it frees one, gst-libav forgets the current packet, so the keyframe is lost and its whole GOP is corrupt. Each
/// attempt closes a part of the gap.
pub(super) fn take_dropped_packet() -> bool {
    HAS_DROPPED_PACKET.take()
}

/// Decoders that decode on threads of their own.
static THREADED: Mutex<Vec<Weak<DecodeErrors>>> = Mutex::new(Vec::new());

impl DecodeErrors {
    /// Notes the errors of a decoder from now on.
    pub(super) fn of(decoder: &gst::Element) -> Arc<Self> {
        listen();
        let errors = Arc::new(Self::default());
        let is_threaded = decoder.find_property("max-threads").is_some()
            && decoder.property_value("max-threads").get::<i32>().ok() != Some(1);
        if is_threaded {
            let mut threaded = THREADED.lock().unwrap_or_else(PoisonError::into_inner);
            threaded.retain(|one| one.strong_count() > 0);
            threaded.push(Arc::downgrade(&errors));
        }
        if let Some(pad) = decoder.static_pad("sink") {
            let given = Arc::clone(&errors);
            pad.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
                if let Some(time) = info.buffer().and_then(|buffer| buffer.pts()) {
                    given.given.store(rank_of(time), Ordering::Relaxed);
                }
                let now = Some(Arc::clone(&given));
                drop(DECODING.try_with(|decoding| decoding.replace(now)));
                gst::PadProbeReturn::Ok
            });
        }
        errors
    }

    /// Whether errors were found in the packet of a rank.
    pub(super) fn contains(&self, rank: u64) -> bool {
        let ranks = self.ranks.lock().unwrap_or_else(PoisonError::into_inner);
        ranks.contains(&rank)
    }

    /// Whether errors were found in any packet.
    pub(super) fn any(&self) -> bool {
        let ranks = self.ranks.lock().unwrap_or_else(PoisonError::into_inner);
        !ranks.is_empty()
    }

    /// Whether a frame has referred to one that the decoder did not have.
    pub(super) fn lacks_reference(&self) -> bool {
        self.lacks_reference.load(Ordering::Relaxed)
    }

    fn note_missing_reference(&self) {
        self.lacks_reference.store(true, Ordering::Relaxed);
    }

    fn note_damage(&self) {
        let mut ranks = self.ranks.lock().unwrap_or_else(PoisonError::into_inner);
        if ranks.len() < MOST {
            ranks.insert(self.given.load(Ordering::Relaxed));
        }
    }
}

/// Has the library's log read, once for the process. Its category exists from when the first of its
/// elements is made: a decoder of another library may come before.
fn listen() {
    static IS_LISTENING: Mutex<bool> = Mutex::new(false);
    let mut is_listening = IS_LISTENING.lock().unwrap_or_else(PoisonError::into_inner);
    if *is_listening {
        return;
    }
    let Some(category) = gst::DebugCategory::get(CATEGORY) else {
        return;
    };
    *is_listening = true;
    // If a log was requested, it stays.
    if std::env::var_os("GST_DEBUG").is_none() {
        gst::log::remove_default_log_function();
    }
    // Concealed damage is logged at the level of information.
    if category.threshold() < gst::DebugLevel::Info {
        category.set_threshold(gst::DebugLevel::Info);
    }
    gst::log::set_active(true);
    gst::log::add_log_function(move |from, level, _, _, _, _, message| {
        if from != category || level > gst::DebugLevel::Info {
            return;
        }
        match message.get() {
            Some(text) if is_damage(&text) => report(DecodeErrors::note_damage),
            Some(text) if text.contains(MISSING_REFERENCE) => {
                report(DecodeErrors::note_missing_reference);
            }
            Some(text) if text.contains(DROPPED_PACKET) => HAS_DROPPED_PACKET.set(true),
            _ => {}
        }
    });
}

fn is_damage(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    DAMAGE.iter().any(|part| text.contains(part))
}

/// Calls `note` for the decoder that has logged.
fn report(note: fn(&DecodeErrors)) {
    // The library may log while a thread ends, when its values are gone already.
    let decoding = DECODING.try_with(|decoding| decoding.try_borrow().ok()?.clone());
    let is_known = decoding.ok().flatten().is_some_and(|errors| {
        note(&errors);
        true
    });
    if is_known {
        return;
    }
    // On a thread of the library's own: of any of those that have some.
    let threaded = THREADED.lock().unwrap_or_else(PoisonError::into_inner);
    for errors in threaded.iter().filter_map(Weak::upgrade) {
        note(&errors);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_is_distinguished_from_what_a_stream_that_begins_amid_a_group_logs() {
        for text in [
            "error while decoding MB 6 14, bytestream -18",
            "concealing 299 DC, 299 AC, 299 MV errors in P frame",
            "ac tex damaged 512, 512",
            "Error at MB: 11",
            "CABAC_MAX_BIN : 7",
            "The cu_qp_delta 41 is outside the valid range [-26, 25].",
        ] {
            assert!(is_damage(text), "{text}");
        }
        for text in [
            "mmco: unref short failure",
            "co located POCs unavailable",
            "Could not find ref with POC 12",
        ] {
            assert!(!is_damage(text), "{text}");
        }
    }
}
