//! The response of the Raft routes.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

use crate::ports::RaftBody;

/// [`RaftBody`] with the fields that it cannot gain, because callers build it.
#[derive(Debug, Serialize)]
pub(crate) struct GroupBody {
    #[serde(flatten)]
    raft: RaftBody,
    differing_settings: Vec<DifferingSetting>,
}

/// A retention, quota or limit setting that differs between the reachable coordinators.
#[derive(Debug, Serialize, ToSchema)]
struct DifferingSetting {
    /// Name, such as `retention.artifacts`.
    name: String,
    /// The value of each coordinator that reports one.
    #[schema(inline)]
    values: Vec<SettingValue>,
}

#[derive(Debug, Serialize, ToSchema)]
struct SettingValue {
    /// The coordinator's advertised address.
    address: String,
    /// Its value.
    value: String,
}

impl GroupBody {
    /// `differences` has each setting's value by the coordinator's address.
    pub(super) fn new(
        raft: RaftBody,
        differences: BTreeMap<String, BTreeMap<String, String>>,
    ) -> Self {
        let mut differing_settings = Vec::new();
        for (name, values) in differences {
            let values = values.into_iter();
            let values = values.map(|(address, value)| SettingValue { address, value });
            differing_settings.push(DifferingSetting {
                name,
                values: values.collect(),
            });
        }
        Self {
            raft,
            differing_settings,
        }
    }
}

type SchemaOrRef = utoipa::openapi::RefOr<utoipa::openapi::Schema>;

/// A derived schema would be an `allOf`, and change the type in generated clients.
impl utoipa::PartialSchema for GroupBody {
    fn schema() -> SchemaOrRef {
        let mut schema = <RaftBody as utoipa::PartialSchema>::schema();
        if let SchemaOrRef::T(utoipa::openapi::Schema::Object(object)) = &mut schema {
            let settings = utoipa::openapi::ArrayBuilder::new()
                .items(utoipa::openapi::Ref::from_schema_name(
                    DifferingSetting::name(),
                ))
                .description(Some("Settings that differ between coordinators."));
            let name = "differing_settings".to_owned();
            object.properties.insert(name, settings.into());
        }
        schema
    }
}

impl ToSchema for GroupBody {
    fn name() -> Cow<'static, str> {
        RaftBody::name()
    }

    fn schemas(schemas: &mut Vec<(String, SchemaOrRef)>) {
        RaftBody::schemas(schemas);
        schemas.push((
            DifferingSetting::name().into(),
            <DifferingSetting as utoipa::PartialSchema>::schema(),
        ));
    }
}
