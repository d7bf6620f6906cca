//! `GET /v1/renders`: the workspace's renders, newest first, page by page.

use axum::extract::State;
use axum::response::Response;

use crate::body::RenderListBody;
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::Caller;
use crate::pages::PageRequest;
use crate::params::Params;
use crate::status;

/// List renders, newest first.
///
/// A cursor stays valid while new renders arrive: they come before the first page.
#[utoipa::path(
    get,
    path = "/v1/renders",
    tag = "renders",
    operation_id = "list_renders",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100,
            description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only renders with this status; `ingesting` is accepted and matches none"),
        ("page" = Option<usize>, Query, minimum = 1, maximum = 1,
            description = "Has no effect; use `cursor` for later pages"),
    ),
    responses(
        (status = 200, body = RenderListBody, description = "A page of renders"),
        (status = 400, body = ErrorBody, description = "`invalid_parameter`, `invalid_cursor`"),
    )
)]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    let params = params.only(&["limit", "cursor", "status", "page"])?;
    if params.text("page").is_some_and(|page| page != "1") {
        let message = "`page` must be 1; for later pages, pass `next_cursor` as `cursor`.";
        return Err(ApiError::parameter("page", "range", message));
    }
    let (standing, workspace) = (client.standing(), client.workspace);
    let page = PageRequest::read("renders", &workspace, &params, &["status"])?;
    // A status of the hosted API that no render has here.
    let is_ingesting = params.text("status") == Some("ingesting");
    let status = if is_ingesting {
        None
    } else {
        params.choice("status", &status::NAMES)?
    };
    let owner = workspace.clone();
    let select = move |edge: &Edge| {
        page.jobs(&edge.state(), |job| {
            !is_ingesting
                && job.workspace == owner
                && job.is_render()
                && status.is_none_or(|status| job.status == status)
        })
    };
    let page = edge.in_turn(&workspace, select).await?;
    let admitted = {
        let edge = edge.clone();
        move || standing.holds(&edge)
    };
    page.respond(admitted, move |id| {
        let edge = edge.clone();
        async move {
            let job = edge.state().jobs.get(&id).cloned();
            // Retention may have removed it, and its status may be another by now.
            match job.filter(|job| status.is_none_or(|status| job.status == status)) {
                Some(job) => edge.describe_item(&job).await.map(Some),
                None => Ok(None),
            }
        }
    })
    .await
}
