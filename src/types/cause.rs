//! The causes of a failure that are no field of the request. Stored logs have them in [`Failure::path`].

use super::{Failure, JobError};

/// The most inputs that one failure blames. The next join blames the rest.
const MAX_BLAMED: usize = 1000;

/// What has failed, if no field of the request is to blame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// There is no space for what was to be written.
    NoSpace,
    /// The object store does not work.
    Store,
    /// The plan cannot be read, for example because another build wrote it.
    Plan,
    /// The node's GPU is lost, or is not the registered one.
    Device,
    /// Perhaps an optimisation. The task runs again without any, and is not charged.
    Shortcut,
    /// A stage's payload or output is missing or damaged. The stages run again.
    Stages,
    /// The fetched sources are gone. They are fetched again.
    Sources,
    /// Perhaps the render's fingerprint. The leader asks for a plan on another.
    Fingerprint,
    /// These inputs of a join, counted by segments and then the audio, are missing or damaged. Their tasks run again.
    Inputs(Vec<u32>),
}

impl Cause {
    /// Its stored form.
    pub fn path(&self) -> String {
        let name = match self {
            Self::NoSpace => "storage",
            Self::Store => "store",
            Self::Plan => "plan",
            Self::Device => "gpu",
            Self::Shortcut => "shortcut",
            Self::Stages => "stages",
            Self::Sources => "sources",
            Self::Fingerprint => "fingerprint",
            Self::Inputs(inputs) => {
                let blamed = inputs.iter().take(MAX_BLAMED);
                let numbers: Vec<String> = blamed.map(ToString::to_string).collect();
                return format!("inputs[{}]", numbers.join(","));
            }
        };
        name.to_owned()
    }

    fn of(path: &str) -> Option<Self> {
        Some(match path {
            "storage" => Self::NoSpace,
            "store" => Self::Store,
            "plan" => Self::Plan,
            "gpu" => Self::Device,
            "shortcut" => Self::Shortcut,
            "stages" => Self::Stages,
            "sources" => Self::Sources,
            "fingerprint" => Self::Fingerprint,
            _ => {
                let list = path.strip_prefix("inputs[")?.strip_suffix(']');
                let numbers = list.unwrap_or_default().split(',').take(MAX_BLAMED);
                let inputs: Result<Vec<u32>, _> = numbers.map(str::parse).collect();
                // A malformed list blames none.
                Self::Inputs(inputs.unwrap_or_default())
            }
        })
    }
}

fn field(path: Option<&str>) -> Option<&str> {
    path.filter(|path| Cause::of(path).is_none())
}

impl Failure {
    /// What has failed, if that is no field of the request.
    pub fn cause(&self) -> Option<Cause> {
        Cause::of(self.path.as_deref()?)
    }

    /// The path of the field that is to blame, if one is.
    pub fn field(&self) -> Option<&str> {
        field(self.path.as_deref())
    }

    /// Whether the object store did not work.
    pub fn is_of_store(&self) -> bool {
        !self.permanent && self.cause() == Some(Cause::Store)
    }

    /// Whether there was no space for what was to be written.
    pub fn is_for_want_of_space(&self) -> bool {
        !self.permanent && self.cause() == Some(Cause::NoSpace)
    }
}

impl JobError {
    /// The path of the field that is to blame, if one is. An error keeps some causes of its last failure.
    pub fn field(&self) -> Option<&str> {
        field(self.path.as_deref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_paths_are_causes_or_fields() {
        for (path, cause) in [
            ("storage", Some(Cause::NoSpace)),
            ("store", Some(Cause::Store)),
            ("plan", Some(Cause::Plan)),
            ("gpu", Some(Cause::Device)),
            ("shortcut", Some(Cause::Shortcut)),
            ("stages", Some(Cause::Stages)),
            ("sources", Some(Cause::Sources)),
            ("fingerprint", Some(Cause::Fingerprint)),
            ("inputs[1,4,7]", Some(Cause::Inputs(vec![1, 4, 7]))),
            ("elements[1].source_url", None),
        ] {
            let failure = Failure {
                code: "engine_error".to_owned(),
                message: String::new(),
                path: Some(path.to_owned()),
                permanent: false,
            };
            assert_eq!(failure.cause(), cause);
            assert_eq!(failure.field(), cause.is_none().then_some(path));
            assert!(cause.is_none_or(|cause| cause.path() == path));
        }
    }
}
