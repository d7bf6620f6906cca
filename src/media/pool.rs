//! Recycled memory for frames. Fresh pages cost more than most compositing kernels, because the kernel has to map
//! and clear them.

use std::ops::{Deref, DerefMut};
use std::sync::{Mutex, PoisonError};

use bytes::Bytes;

use crate::Plane;

/// The allocator recycles smaller blocks itself.
const MIN_POOLED_BYTES: usize = 256 << 10;
const MAX_FREE_BUFFERS: usize = 48;
const MAX_FREE_BYTES: usize = 96 << 20;

/// Oldest first.
static FREE: Mutex<Vec<Vec<u8>>> = Mutex::new(Vec::new());

/// A writable plane. Its memory returns to a process-wide pool when the last frame that uses it is dropped.
#[derive(Debug)]
pub struct PlaneBuffer {
    memory: Vec<u8>,
    stride: usize,
    length: usize,
}

impl PlaneBuffer {
    /// `rows` rows of `stride` bytes with stale content, all of which the caller must overwrite.
    #[must_use]
    pub fn new(stride: usize, rows: usize) -> Self {
        let length = stride * rows;
        let memory = if length < MIN_POOLED_BYTES {
            vec![0; length]
        } else {
            // Size classes let a layer whose size changes reuse its buffer. Untouched pages cost no memory.
            let class = length.next_multiple_of(length.next_power_of_two() / 4);
            let mut free = FREE.lock().unwrap_or_else(PoisonError::into_inner);
            match free.iter().rposition(|memory| memory.len() == class) {
                Some(found) => free.remove(found),
                None => vec![0; class],
            }
        };
        Self {
            memory,
            stride,
            length,
        }
    }

    /// Row `y`.
    #[inline]
    pub fn row(&mut self, y: usize) -> &mut [u8] {
        &mut self.memory[y * self.stride..][..self.stride]
    }

    /// Makes it immutable and cheap to clone.
    #[must_use]
    pub fn freeze(self) -> Plane {
        Plane {
            stride: self.stride,
            data: Bytes::from_owner(self),
        }
    }
}

impl Deref for PlaneBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.memory[..self.length]
    }
}

impl DerefMut for PlaneBuffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.memory[..self.length]
    }
}

impl AsRef<[u8]> for PlaneBuffer {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl Drop for PlaneBuffer {
    fn drop(&mut self) {
        if self.length < MIN_POOLED_BYTES {
            return;
        }
        let mut free = FREE.lock().unwrap_or_else(PoisonError::into_inner);
        free.push(std::mem::take(&mut self.memory));
        while free.len() > MAX_FREE_BUFFERS
            || free.iter().map(Vec::len).sum::<usize>() > MAX_FREE_BYTES
        {
            free.remove(0);
        }
    }
}
