//! What trimming removes.

use std::collections::BTreeSet;

use framelane_types::LogTime;

use super::*;
use crate::sweep::Sweep;

/// Nothing is needed by name.
fn needs(used_from: LogTime, used_here_from: Option<Instant>) -> Needs {
    Needs {
        used_from,
        used_here_from,
        named: BTreeSet::new(),
    }
}

async fn trim(bench: &Bench, max_bytes: u64, needs: Needs) {
    let sweep = Sweep::new("eviction");
    let trimmed = bench.fetcher.trim(&sweep, max_bytes, || needs);
    trimmed.await.unwrap();
}

#[tokio::test]
async fn trimming_spares_what_was_used_lately_by_either_clock() {
    let (address, _) = server().await;
    let bench = Bench::new();
    let object = bench.fetch(&format!("http://{address}/ok")).await.unwrap();
    let needs = |used_from, used_here_from| needs(LogTime(used_from), used_here_from);
    let later = Instant::now();
    let stays = [
        ("any use of this process counts", needs(u64::MAX, None)),
        ("used later by the store's clock", needs(0, Some(later))),
    ];
    for (what, needs) in stays {
        trim(&bench, 0, needs).await;
        let found = bench.store.head(&object.key).await.unwrap();
        assert_eq!(found, Some(object.size), "{what}");
    }
    let needs = needs(u64::MAX, Some(later));
    trim(&bench, 0, needs).await;
    assert_eq!(bench.store.head(&object.key).await.unwrap(), None);
}

#[tokio::test]
async fn a_source_ends_at_the_mark_of_the_disk_and_makes_room_for_others() {
    let (address, _) = server().await;
    let mut bench = Bench::new();
    let url = format!("http://{address}/ok");
    let kept = bench.fetch(&url).await.unwrap();
    let available = Arc::new(AtomicU64::new(2499));
    let free = Arc::clone(&available);
    let look = move || {
        Ok(framelane_types::disk_space::DiskSpace {
            available: free.load(Ordering::SeqCst),
            total: 10_000,
        })
    };
    let marks = Arc::new(Marks::looking(Box::new(look), 25, 10));
    bench.fetcher = bench.fetcher.within(marks);
    let refused = bench.fetch(&format!("http://{address}/moved")).await;
    assert!(
        matches!(refused, Err(FetchError::StorageFull)),
        "{refused:?}"
    );
    let needs = needs(LogTime(u64::MAX), Some(Instant::now()));
    trim(&bench, u64::MAX, needs).await;
    assert_eq!(bench.store.head(&kept.key).await.unwrap(), None);
}

#[tokio::test]
async fn what_was_not_used_for_long_goes_however_much_room_there_is() {
    const KEPT: u64 = 3_600_000;
    let (address, _) = server().await;
    let mut bench = Bench::new();
    bench.fetcher = bench.fetcher.keeping_for(Duration::from_millis(KEPT));
    let object = bench.fetch(&format!("http://{address}/ok")).await.unwrap();
    let used_at = bench.store.list(keys::SOURCES).await.unwrap()[0].used_at;
    let later = Some(Instant::now());
    let (limit, due) = (used_at.plus_millis(KEPT), used_at.plus_millis(KEPT + 1));
    let named = Needs {
        named: BTreeSet::from([object.key.clone()]),
        ..needs(due, later)
    };
    for (what, needs, stays) in [
        ("used here, by this process's clock", needs(due, None), true),
        ("used within the time", needs(limit, later), true),
        ("of an upload, or of a render under way", named, true),
        ("unused for longer", needs(due, later), false),
    ] {
        trim(&bench, u64::MAX, needs).await;
        let found = bench.store.head(&object.key).await.unwrap();
        assert_eq!(found.is_some(), stays, "{what}");
    }
}
