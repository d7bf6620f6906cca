//! The `Range` header of RFC 9110, for one range. Several ranges are answered with the whole
//! file, which the standard allows.

use http_range_header::parse_range_header;

/// Which part of a file a request is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    /// All of it.
    Whole,
    /// The bytes `start..=last`.
    Part {
        /// The first byte.
        start: u64,
        /// The last byte.
        last: u64,
    },
    /// Bytes that are not there.
    Unsatisfiable,
}

/// The part that `header` selects of a file of `size` bytes. A header that cannot be read counts as none.
pub(super) fn wanted(header: Option<&str>, size: u64) -> Wanted {
    let parsed = header.and_then(|header| parse_range_header(header).ok());
    let Some(ranges) = parsed.filter(|ranges| ranges.len() == 1) else {
        return Wanted::Whole;
    };
    match ranges.validate(size).as_deref() {
        Ok([range]) => Wanted::Part {
            start: *range.start(),
            last: *range.end(),
        },
        _ => Wanted::Unsatisfiable,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_read_as_the_standard_says() {
        let part = |start, last| Wanted::Part { start, last };
        for (header, wants) in [
            ("bytes=0-0", part(0, 0)),
            ("bytes=0-9", part(0, 9)),
            ("bytes=2-5", part(2, 5)),
            ("bytes=2-", part(2, 9)),
            ("bytes=2-99999999999999999999999", part(2, 9)),
            ("bytes=-3", part(7, 9)),
            ("bytes=-30", part(0, 9)),
            ("bytes= 2-5", part(2, 5)),
            ("bytes=2 - 5", Wanted::Whole),
            ("bytes=10-", Wanted::Unsatisfiable),
            ("bytes=10-12", Wanted::Unsatisfiable),
            ("bytes=-0", Wanted::Unsatisfiable),
            ("bytes=5-2", Wanted::Whole),
            ("bytes=-", Wanted::Whole),
            ("bytes=a-b", Wanted::Whole),
            ("bytes=1-2,4-5", Wanted::Whole),
            ("lines=1-2", Wanted::Whole),
            ("", Wanted::Whole),
        ] {
            assert_eq!(wanted(Some(header), 10), wants, "{header:?}");
        }
        assert_eq!(wanted(None, 10), Wanted::Whole);
        assert_eq!(wanted(Some("bytes=0-"), 0), Wanted::Unsatisfiable);
        assert_eq!(wanted(Some("bytes=-1"), 0), Wanted::Unsatisfiable);
    }
}
