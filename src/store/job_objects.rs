//! The kinds of objects under a job's prefix. Retention and purges both decide by them what to delete.

use framelane_types::{JobId, ObjectKey};

use crate::keys;

/// What an object of a job is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum JobObject {
    /// The request or the findings, from which the job's record is made.
    Record,
    /// A reference to data outside the job's prefix, by which a purge finds it. It must last as long as the job can
    /// be purged, and is deleted only after that data.
    Marker,
    /// An output or a working file.
    File,
}

impl JobObject {
    /// The kind of `key`, which belongs to `job`.
    pub fn of(job: JobId, key: &ObjectKey) -> Self {
        let is_under =
            |prefixes: &[String]| prefixes.iter().any(|prefix| key.0.starts_with(prefix));
        if is_under(&[keys::cache_uses(job), keys::source_uses(job)]) {
            Self::Marker
        } else if is_under(&[
            keys::composition(job).0,
            keys::findings_prefix(job),
            keys::findings_of_level_0(job).0,
        ]) {
            Self::Record
        } else {
            Self::File
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use framelane_types::{Digest, Epoch, TaskKind};

    use super::*;

    /// The functions of `keys` that make a key or a prefix for a job.
    fn key_functions() -> BTreeSet<&'static str> {
        include_str!("keys.rs")
            .split("fn ")
            .filter_map(|function| function.split_once('{')?.0.split_once('('))
            .filter(|(_, signature)| signature.contains(": JobId"))
            .filter(|(_, signature)| !signature.contains(": &ObjectKey"))
            .map(|(name, _)| name)
            .collect()
    }

    #[test]
    fn every_key_of_a_job_has_a_declared_kind() {
        let job = JobId(7);
        let digest = Digest([1; 32]);
        let mut checked = BTreeSet::new();
        macro_rules! check {
            ($kind:ident, $function:ident $arguments:tt, $suffix:literal) => {
                let key = ObjectKey(format!("{}{}", keys::$function $arguments, $suffix));
                assert_eq!(JobObject::of(job, &key), JobObject::$kind, "{key}");
                checked.insert(stringify!($function));
            };
        }
        check!(Record, composition(job), "");
        check!(Record, findings(job, Epoch(1)), "");
        check!(Record, findings_prefix(job), "a");
        check!(Record, findings_of_level_0(job), "");
        check!(Marker, cache_uses(job), "a");
        check!(Marker, cache_uses(job), "any-cache/a/b");
        check!(Marker, source_uses(job), "a");
        check!(Marker, source_use(job, digest), "");
        check!(File, fetched(job, Epoch(1)), "");
        check!(File, fetched_so_far(job), "");
        check!(File, recording(job, digest), "");
        check!(File, attempt(job, TaskKind::Audio, Epoch(1), "mp4"), "");
        check!(File, join_prefix(job), "a");
        check!(File, job_prefix(job), "a");
        assert_eq!(checked, key_functions(), "state the kind of each key above");
    }
}
