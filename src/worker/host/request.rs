//! A render's stored request, as its tasks read it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use cluster::model::{Failure, ObjectRef};

use crate::composition::{Composition, Json, LateRequest, Limits, validate_request};
use crate::failure;
use crate::plan::{OwnFile, RequestObject};
use crate::store::ObjectStore;

/// A request that the edge accepted.
pub(super) struct Request {
    /// With `late`, a stand-in.
    pub(super) composition: Composition,
    pub(super) late: Option<LateRequest>,
    /// What the edge found wrong with a row of a batch, which it cannot reject.
    pub(super) failure: Option<Failure>,
    pub(super) is_transcription: bool,
    own_files: BTreeMap<String, OwnFile>,
}

impl Request {
    /// Validates it again, because only validation makes the type, but under no limits: those of this node may be older
    /// ones. What an earlier build does not know may render on another node.
    pub(super) async fn read(
        store: &dyn ObjectStore,
        request: &ObjectRef,
    ) -> Result<Self, Failure> {
        let bytes = store
            .get(&request.key)
            .await
            .map_err(|error| failure::of_store(&error))?;
        let request = RequestObject::from_bytes(&bytes)
            .map_err(|error| failure::engine(error.to_string()))?;
        let json = Json::parse(request.composition.to_string().as_bytes()).map_err(|error| {
            failure::engine(format!("failed to parse the stored request: {error}"))
        })?;
        let mut validated = validate_request(&json, &Limits::none()).map_err(|violations| {
            let first = violations.first();
            let message = first.map_or("the composition is not valid", |v| v.message.as_str());
            let path = first.map(|violation| violation.path.as_str());
            failure::passing("engine_error", message, path)
        })?;
        validated.composition.is_preview = request.is_preview;
        let failure = validated.composition.failure(&request.warnings);
        let failure =
            failure.map(|one| failure::permanent(&one.code, one.message.clone(), Some(&one.path)));
        if let Some(late) = &mut validated.late {
            request.apply_options(late, &mut validated.composition);
        }
        Ok(Self {
            composition: validated.composition,
            late: validated.late,
            failure,
            is_transcription: request.is_transcription,
            own_files: request.own_files,
        })
    }

    /// The composition that decides which byte ranges are read.
    pub(super) fn for_range_reads(&self) -> Cow<'_, Composition> {
        match &self.late {
            Some(late) => Cow::Owned(late.for_range_reads(self.composition.clone())),
            None => Cow::Borrowed(&self.composition),
        }
    }

    /// The composition of [`Self::for_range_reads`], and its sources that are files of earlier renders, by URL.
    pub(super) fn into_sources(self) -> (Composition, BTreeMap<String, OwnFile>) {
        let composition = match self.late {
            Some(late) => late.for_range_reads(self.composition),
            None => self.composition,
        };
        (composition, self.own_files)
    }
}

/// The composition of a stored request. With late values, it only tells what the render may read.
pub async fn composition(
    store: &dyn ObjectStore,
    request: &ObjectRef,
) -> Result<Composition, Failure> {
    let (composition, _) = Request::read(store, request).await?.into_sources();
    Ok(composition)
}
