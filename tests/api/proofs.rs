//! The rows of a batch's dry run, the validation of `proof`, and the corrections of a preview.

use framelane::composition::LateRequest;
use framelane::edge::Previewer;
use framelane::timeline::AppliedCorrection;
use framelane::worker::host::{Preview, PreviewError, PreviewRequest};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use serde_json::json;

use super::batches::post_csv;
use super::projects::{assert_has, project, template};
use super::world::World;

/// The only canvas width that [`FakePreviews`] draws.
const DRAWN_WIDTH: u32 = 346;

/// Corrects each element of a composition with the [`DRAWN_WIDTH`]. For any other, no node draws.
pub(crate) struct FakePreviews;

impl Previewer for FakePreviews {
    fn draw(
        &self,
        request: PreviewRequest,
        _: Option<LateRequest>,
    ) -> BoxFuture<'static, Result<Preview, PreviewError>> {
        let elements = request.composition.elements.iter();
        let corrections = elements.map(|element| AppliedCorrection {
            path: element.path().to_owned(),
            used_at: None,
            field: "font_size".to_owned(),
            value: 41.5.into(),
            message: "smaller".to_owned(),
        });
        let preview = Preview {
            bytes: Vec::new(),
            digests: Vec::new(),
            warnings: Vec::new(),
            corrections: corrections.collect(),
            layout: None,
        };
        let drawn = (request.composition.width == DRAWN_WIDTH).then_some(preview);
        std::future::ready(drawn.ok_or(PreviewError::Unavailable)).boxed()
    }
}

#[tokio::test]
async fn corrections_have_the_paths_of_the_template() {
    let world = World::new();
    let text = json!({"type": "text", "text": "a", "duration": 1});
    let body = json!({"proof": true, "width": DRAWN_WIDTH, "height": 200,
        "define": {"title": {"type": "box", "elements": [text]}},
        "elements": [
            {"repeat": {"over": "range(3)", "as": "n"}, "type": "text", "text": "a", "time": "{{n}}", "duration": 1},
            {"use": "title"}]});
    let preview = world.post("/v1/preview", &body).await.json();
    assert_eq!(
        preview["corrections"],
        json!([
            {"path": "elements[0]", "field": "font_size", "value": 41.5, "message": "smaller"},
            {"path": "elements[1]", "field": "font_size", "value": 41.5, "message": "smaller"},
            {"path": "define.title.elements[0]", "used_at": "elements[1]", "field": "font_size", "value": 41.5, "message": "smaller"},
        ]),
        "{preview}"
    );
    let schema = &world.document()["components"]["schemas"]["Correction"];
    assert_eq!(
        schema["required"],
        json!(["path", "field", "value", "message"])
    );
}

#[tokio::test]
async fn a_dry_run_returns_the_parsed_rows_on_request() {
    let world = World::new();
    let project = project(&world, &template())
        .await
        .replace("/v1/projects/", "project_id=");
    let post = async |options: &str, csv: &str| {
        post_csv(&world, &format!("{project}&{options}"), csv.to_owned()).await
    };
    let csv = "Name;Seconds;email\nAna;2,5;a@example.com\n\n\"Bo; Jr\";;\n";
    let with_rows = "dry_run=true&include_rows=true";
    let result = post(with_rows, csv).await.json();
    assert_eq!(
        result["rows"],
        json!([{"row": 1, "file_row": 2, "values": {"name": "Ana", "seconds": 2.5}}, {"row": 2, "file_row": 4, "values": {"name": "Bo; Jr"}}])
    );
    assert_eq!(
        result["extremes"][0],
        json!({"row": 2, "column": "name", "kind": "longest", "size": 6.0})
    );
    let plain = post("dry_run=true", csv).await.json();
    assert_eq!(plain["row_count"], 2);
    assert_eq!(plain.get("rows").or(plain.get("extremes")), None);
    assert_has(
        &post("include_rows=true", csv).await,
        422,
        "requires dry_run",
    );
    let unreadable = post(with_rows, "name,seconds\nAna,long\n").await.json();
    assert_eq!(unreadable["valid"], false);
    assert_eq!(unreadable.get("rows"), None);

    // Invalid rows are returned too. A null or blank number would replace the batch's value in a client's merge.
    let rows = json!([{"name": null, "seconds": ""}, {"name": "Ana", "seconds": 0}]);
    let body =
        json!({"render_request": template(), "rows": rows, "dry_run": true, "include_rows": true});
    let invalid = world.post("/v1/batches", &body).await.json();
    assert_eq!(invalid["valid"], false);
    assert_eq!(invalid["rows"][0]["values"], json!({}));
    assert_eq!(invalid["rows"][1]["values"], rows[1]);
}

#[tokio::test]
async fn a_proof_takes_no_time_and_no_example() {
    let world = World::new();
    let path = project(&world, &template()).await + "/preview";
    for (body, message) in [
        (json!({"proof": true}), "name is required"),
        (json!({"proof": 1}), "`proof` must be true or false"),
        (json!({"proof": true, "at": 1}), "`proof` excludes"),
        (
            json!({"proof": true, "contact_sheet": 4}),
            "`proof` excludes",
        ),
    ] {
        assert_has(&world.post(&path, &body).await, 422, message);
    }
}
