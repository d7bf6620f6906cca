//! The commands of level 23, for the fixtures.

use cluster::command::Command;
use cluster::model::*;

pub(crate) fn commands() -> [(&'static str, Command); 2] {
    let redeliver = Command::Redeliver {
        job: JobId(7),
        workspace: "acme".to_owned(),
    };
    let subscribe = Command::CreateEndpoint(Endpoint {
        id: EndpointId(1),
        workspace: "acme".to_owned(),
        url: "https://b.example/".to_owned(),
        events: vec![EventKind::RenderDeliveryFailed],
        secret: Secret {
            current: Sealed(vec![1]),
            previous: None,
        },
        disabled: None,
        created_at: LogTime(0),
    });
    [
        ("redeliver", redeliver),
        ("create_endpoint_for_failed_deliveries", subscribe),
    ]
}
