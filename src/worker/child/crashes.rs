//! Tells a crash at the memory limit from any other. Native code that does not check an allocation dies of SIGSEGV or
//! SIGABRT without a message, which would count against the node.

use std::mem::MaybeUninit;
use std::ptr::null_mut;
use std::sync::OnceLock;

/// A worker that cannot get this many bytes is at its limit.
const HEADROOM: usize = 64 << 20;
/// It has the form of the allocator's message, which the slot recognises.
const REPORT: &str = "memory allocation of 67108864 bytes failed after a crash\n";

/// The actions that the handler has replaced. Rust's for SIGSEGV reports a stack overflow.
static PREVIOUS: [(libc::c_int, OnceLock<libc::sigaction>); 2] = [
    (libc::SIGSEGV, OnceLock::new()),
    (libc::SIGABRT, OnceLock::new()),
];

/// Calls [`report_exhaustion`] when the process crashes.
#[expect(unsafe_code, reason = "the standard library has no such call")]
pub(super) fn watch() {
    for (signal, previous) in &PREVIOUS {
        // SAFETY: zeroes are a valid action, and the handler is async-signal-safe.
        unsafe {
            let mut action: libc::sigaction = MaybeUninit::zeroed().assume_init();
            let mut replaced = action;
            action.sa_sigaction = on_crash as *const () as libc::sighandler_t;
            action.sa_flags = libc::SA_ONSTACK;
            if libc::sigaction(*signal, &raw const action, &raw mut replaced) == 0 {
                let _ = previous.set(replaced);
            }
        }
    }
}

#[expect(unsafe_code, reason = "the standard library has no such call")]
extern "C" fn on_crash(signal: libc::c_int) {
    report_exhaustion();
    let known = PREVIOUS.iter().find(|(known, _)| *known == signal);
    // SAFETY: both calls are async-signal-safe, and the action came from the kernel.
    unsafe {
        if let Some(previous) = known.and_then(|(_, previous)| previous.get()) {
            libc::sigaction(signal, previous, null_mut());
        }
        // A faulting instruction repeats by itself.
        if signal == libc::SIGABRT {
            libc::raise(signal);
        }
    }
}

/// Tells the parent on stderr if the process is at its memory limit. It allocates nothing and takes no lock.
#[expect(unsafe_code, reason = "the standard library has no such call")]
pub(super) fn report_exhaustion() {
    let access = libc::PROT_READ | libc::PROT_WRITE;
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE;
    // SAFETY: the mapping is new and never used, and the text is valid for its length.
    unsafe {
        let mapping = libc::mmap(null_mut(), HEADROOM, access, flags, -1, 0);
        if mapping == libc::MAP_FAILED {
            libc::write(libc::STDERR_FILENO, REPORT.as_ptr().cast(), REPORT.len());
        } else {
            libc::munmap(mapping, HEADROOM);
        }
    }
}
