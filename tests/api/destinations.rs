//! Which workspace may deliver where.

use framelane::edge::DestinationAccess;
use framelane::plan::RequestObject;
use framelane::store::{ObjectStore as _, keys};
use serde_json::json;

use super::world::{World, composition, id_of, post};

#[tokio::test]
async fn a_destination_has_its_workspaces_and_a_prefix_for_each() {
    let world = World::with(|config| {
        config.limits.composition.destinations = Some(vec!["films".into()]);
        let access = DestinationAccess {
            workspaces: vec!["a".into()],
            prefix: "out/{workspace}/".into(),
        };
        config.destinations.insert("films".into(), access);
    });
    let submit = async |workspace, key: &str| {
        let mut body = composition();
        body["destination"] = json!({"s3": {"bucket": "films", "key": key}});
        let request = post("/v1/renders").header(
            "authorization",
            format!("Bearer {}", world.key(Some(workspace))),
        );
        world
            .send(request.body(body.to_string().into()).unwrap())
            .await
            .json()
    };
    for (workspace, key, field) in [
        ("b", "1.mp4", "bucket"),
        ("a", "../b/1.mp4", "key"),
        ("a", &"é".repeat(512), "key"),
    ] {
        let error = &submit(workspace, key).await["error"];
        assert_eq!(
            error["details"][0]["path"],
            format!("destination.s3.{field}"),
            "{error}"
        );
    }
    let job = id_of(&submit("a", "1.mp4").await);
    let stored = world.store.get(&keys::composition(job)).await.unwrap();
    assert_eq!(
        RequestObject::from_bytes(&stored)
            .unwrap()
            .destination_prefix,
        "out/a/"
    );
}

#[test]
fn a_prefix_keeps_workspaces_apart_or_is_rejected() {
    for (prefix, is_valid) in [
        ("", true),
        ("film-", true),
        ("{workspace}/", true),
        ("a/x-{workspace}/film-", true),
        ("{workspace}", false),
        ("{workspace}-", false),
        ("{tenant}/", false),
        ("/a/", false),
        ("a//", false),
        ("../", false),
    ] {
        let access = DestinationAccess {
            prefix: prefix.into(),
            ..DestinationAccess::default()
        };
        assert_eq!(access.problem().is_none(), is_valid, "{prefix}");
    }
}
