//! The `OpenAPI` document suits client generators, and its viewer is self-contained.

use std::collections::BTreeSet;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};

use super::projects::{project, template};
use super::world::World;

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().expect("an object").iter()
}

/// Path, method and operation of everything in `paths` or `webhooks`.
fn operations(section: &Value) -> impl Iterator<Item = (&String, &String, &Value)> {
    entries(section).flat_map(|(path, item)| {
        entries(item).map(move |(method, operation)| (path, method, operation))
    })
}

#[tokio::test]
async fn operation_ids_are_unique_and_errors_are_shared() {
    let world = World::new();
    let document = world.document();
    let mut ids = BTreeSet::new();
    for (_, _, operation) in operations(&document["paths"]).chain(operations(&document["webhooks"]))
    {
        let id = operation["operationId"].as_str().expect("an ID");
        assert!(id.contains('_'), "{id} needs a verb and a noun");
        assert!(ids.insert(id), "duplicate {id}");
        for (status, response) in entries(&operation["responses"]) {
            let is_error = status.starts_with(['4', '5']);
            assert_eq!(response["$ref"].is_string(), is_error, "{id} {status}");
        }
    }
}

#[tokio::test]
async fn schemas_avoid_keywords_that_break_generators() {
    let world = World::new();
    for (name, schema) in entries(&world.document()["components"]["schemas"]) {
        let mut pending = vec![schema];
        while let Some(schema) = pending.pop() {
            for keyword in ["$defs", "$id", "$schema", "default", "prefixItems"] {
                assert!(schema.get(keyword).is_none(), "{name} has {keyword}");
            }
            assert!(!schema["items"].is_boolean(), "{name}");
            pending.extend(schema.get("items"));
            for keyword in ["anyOf", "oneOf", "allOf"] {
                pending.extend(schema[keyword].as_array().into_iter().flatten());
            }
            if let Some(properties) = schema["properties"].as_object() {
                assert!(schema.get("oneOf").is_none(), "{name} loses its fields");
                pending.extend(properties.values());
            }
        }
    }
}

#[tokio::test]
async fn elements_keep_the_fields_and_defaults_of_the_standalone_schema() {
    let world = World::new();
    let standalone = world.get("/schemas/composition.json").await.json();
    let element = &world.document()["components"]["schemas"]["Element"];
    let mapping = &element["discriminator"]["mapping"];
    assert_eq!(
        entries(mapping).count(),
        element["oneOf"].as_array().unwrap().len()
    );
    for (kind, target) in entries(mapping) {
        let component = world
            .document()
            .pointer(&target.as_str().unwrap()[1..])
            .unwrap();
        let original = &standalone["$defs"][kind];
        assert_eq!(component["properties"]["type"]["const"], *kind);
        assert_eq!(component["required"], original["required"]);
        for (name, field) in entries(&original["properties"]) {
            let description = component["properties"][name]["description"]
                .as_str()
                .expect(name);
            if let Some(default) = field.get("default") {
                assert!(description.ends_with(&format!("`{default}`.")), "{name}");
            }
        }
    }
}

#[tokio::test]
async fn every_event_type_has_a_webhook() {
    let world = World::new();
    let events =
        &world.document()["components"]["schemas"]["WebhookRequest"]["properties"]["events"];
    let events = events["anyOf"][0]["items"]["enum"].as_array().unwrap();
    let expected: BTreeSet<_> = events
        .iter()
        .filter_map(Value::as_str)
        .chain(["webhook.test"])
        .collect();
    let documented = entries(&world.document()["webhooks"]).map(|(name, _)| name.as_str());
    assert_eq!(documented.collect::<BTreeSet<_>>(), expected);
}

#[tokio::test]
async fn every_json_body_has_examples_that_the_server_accepts() {
    let document = World::new().document().clone();
    for (path, method, operation) in operations(&document["paths"]) {
        let Some(content) = operation["requestBody"]["content"].get("application/json") else {
            continue;
        };
        assert!(content["examples"].is_object(), "{path} has no example");
        for (name, example) in entries(&content["examples"]) {
            let mut body = example["value"].clone();
            let (world, mut uri) = (World::new(), path.replace("{name}", "films"));
            if path.starts_with("/v1/projects/") {
                uri = path.replace("/v1/projects/{id}", &project(&world, &template()).await);
            }
            // No render node runs here, and no job exists.
            match path.as_str() {
                "/v1/preview" | "/v1/projects/{id}/preview" => body["dry_run"] = json!(true),
                "/v1/probe" => uri.push_str("?wait=0"),
                "/admin/v1/jobs/{id}" => continue,
                _ => {}
            }
            let request = Request::builder()
                .method(method.to_uppercase().as_str())
                .uri(uri)
                .header("content-type", "application/json")
                .body(Body::from(body.to_string()));
            let response = world.send(request.unwrap()).await;
            assert!(response.status.is_success(), "{path} {name}: {response:?}");
            assert_ne!(response.json()["valid"], false, "{name}: {response:?}");
        }
    }
}

#[tokio::test]
async fn the_landing_page_and_viewer_link_only_to_this_server() {
    let world = World::new();
    for (path, count) in [("/", 8), ("/docs", 4)] {
        let page = world.get(path).await;
        let policy = page.header("content-security-policy").expect("a CSP");
        assert!(policy.contains("script-src 'self'; connect-src 'self';"));
        let html = String::from_utf8_lossy(&page.bytes);
        assert!(!html.contains("//"), "{html}");
        let links: Vec<_> = html
            .split('"')
            .filter_map(|text| text.strip_prefix('.'))
            .collect();
        assert_eq!(links.len(), count, "{html}");
        // The web pages are not part of the API. The browser tests load them.
        for link in links
            .into_iter()
            .filter(|link| !["/admin", "/play"].contains(link))
        {
            let status = world.get(link).await.status;
            assert!(
                status == 200 || (link == "/readyz" && status == 503),
                "{link}: {status}"
            );
        }
    }
    let script = world.get("/docs/swagger-initializer.js").await;
    assert!(String::from_utf8_lossy(&script.bytes).contains("./openapi.json"));
    assert_eq!(world.get("/docs/oauth2-redirect.html").await.status, 404);
}
