//! Counts a thread's work in steps, and stops it at a limit or when its result is no longer wanted.
//!
//! The helpers that all passes share call [`charge`], so a pass needs no code of its own. A stop unwinds the stack without
//! the panic hook. Code that may run inside [`limited`] or [`abandonable`] therefore follows two rules:
//!
//! - A lock ignores poisoning, and its data is consistent whenever a helper is called.
//! - A static whose initialiser calls a helper is a `OnceLock`. A `LazyLock` would stay poisoned.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

#[cfg(not(panic = "unwind"))]
compile_error!("slow requests are stopped by unwinding, so the panic strategy must be `unwind`");

/// The steps of reading a part of an element, or of a comparison.
pub const ACCESS: u64 = 1;
/// The steps of reducing a fraction, or of hashing a name.
pub const ARITHMETIC: u64 = 8;
/// The steps of creating a short string.
pub const ALLOCATION: u64 = 16;
/// The steps between two checks for abandonment.
const CHECK_INTERVAL: u64 = 1 << 14;

type IsAbandoned = Box<dyn Fn() -> bool>;

thread_local! {
    static SPENT: Cell<u64> = const { Cell::new(0) };
    static LIMIT: Cell<u64> = const { Cell::new(u64::MAX) };
    /// The value of `SPENT` at which [`check`] is due.
    static NEXT_CHECK: Cell<u64> = const { Cell::new(u64::MAX) };
    static IS_ABANDONED: RefCell<Option<IsAbandoned>> = const { RefCell::new(None) };
}

/// The payloads of the two stops.
struct Exceeded;
struct Abandoned;

/// The result of work that stayed within its limit.
#[derive(Debug)]
pub struct Counted<T> {
    /// What it returned.
    pub value: T,
    /// The steps that it took.
    pub steps: u64,
}

/// Counts `steps`. Inside [`limited`] or [`abandonable`], it may not return.
#[inline]
pub fn charge(steps: u64) {
    // Unlike `get`, `set` and `with`, `try_with` is inlined without LTO. These keys have no destructor, so it cannot fail.
    let spent = SPENT.try_with(|spent| {
        spent.set(spent.get().wrapping_add(steps));
        spent.get()
    });
    if let (Ok(spent), Ok(next_check)) = (spent, NEXT_CHECK.try_with(Cell::get))
        && spent >= next_check
    {
        check(spent);
    }
}

/// Counts a copy of so many bytes.
pub fn charge_copy(bytes: usize) {
    const BYTES_PER_STEP: usize = 4;
    charge((bytes / BYTES_PER_STEP) as u64);
}

#[cold]
fn check(spent: u64) {
    // Unwinding from a destructor would abort the process.
    if std::thread::panicking() {
        return;
    }
    if IS_ABANDONED.with_borrow(|test| test.as_ref().is_some_and(|test| test())) {
        resume_unwind(Box::new(Abandoned));
    }
    let limit = LIMIT.get();
    if spent > limit {
        resume_unwind(Box::new(Exceeded));
    }
    NEXT_CHECK.set(limit.min(spent.saturating_add(CHECK_INTERVAL)));
}

/// Runs `work` with a counter of its own, which replaces any outer one meanwhile. `None`: it exceeded `limit`.
pub fn limited<T>(limit: u64, work: impl FnOnce() -> T) -> Option<Counted<T>> {
    let outer_spent = SPENT.replace(0);
    let outer_limit = LIMIT.replace(limit);
    let outer_check = NEXT_CHECK.replace(0);
    let result = catch_unwind(AssertUnwindSafe(work));
    let steps = SPENT.replace(outer_spent);
    LIMIT.set(outer_limit);
    NEXT_CHECK.set(outer_check);
    let value = unless_stopped::<Exceeded, T>(result)?;
    Some(Counted { value, steps })
}

/// Runs `work` exempt from any outer limit. It can still be abandoned.
pub fn unlimited<T>(work: impl FnOnce() -> T) -> T {
    let counted = limited(u64::MAX, work);
    counted.expect("no count exceeds the maximum").value
}

/// Runs `work` until `is_abandoned`. `None`: it was stopped.
pub fn abandonable<T>(
    is_abandoned: impl Fn() -> bool + 'static,
    work: impl FnOnce() -> T,
) -> Option<T> {
    let outer = IS_ABANDONED.replace(Some(Box::new(is_abandoned)));
    let result = catch_unwind(AssertUnwindSafe(|| unlimited(work)));
    IS_ABANDONED.set(outer);
    unless_stopped::<Abandoned, T>(result)
}

/// Whether the thread is inside [`abandonable`].
pub fn is_abandonable() -> bool {
    IS_ABANDONED.with_borrow(Option::is_some)
}

/// `None` for the payload `Stop`. The other stop and panics continue to unwind.
fn unless_stopped<Stop: Any, T>(result: std::thread::Result<T>) -> Option<T> {
    match result {
        Ok(value) => Some(value),
        Err(payload) if payload.is::<Stop>() => None,
        Err(payload) => resume_unwind(payload),
    }
}

#[cfg(test)]
mod tests;
