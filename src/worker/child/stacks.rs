//! The stack size of the threads that GStreamer and codecs start.

use std::mem::MaybeUninit;

/// Rust's default, and glibc's where `ulimit -s` is unlimited.
const STACK_BYTES: usize = 2 << 20;

/// Reduces their stacks from the usual 8 MiB, all of which counts against the worker's memory limit although little is used.
#[expect(unsafe_code, reason = "the standard library has no such call")]
pub(super) fn reduce_default() {
    unsafe extern "C" {
        fn pthread_setattr_default_np(attributes: *const libc::pthread_attr_t) -> libc::c_int;
    }
    let mut storage = MaybeUninit::uninit();
    let attributes = storage.as_mut_ptr();
    // SAFETY: the attributes are initialised before their use, and glibc copies them. A failure leaves the default.
    unsafe {
        if libc::pthread_attr_init(attributes) == 0 {
            libc::pthread_attr_setstacksize(attributes, STACK_BYTES);
            pthread_setattr_default_np(attributes);
            libc::pthread_attr_destroy(attributes);
        }
    }
}
