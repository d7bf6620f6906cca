//! `GET /v1/renders`: the workspace's renders, newest first, page by page.

use axum::extract::State;
use axum::response::Response;
use cluster::model::{BatchId, JobId, ProjectId};
use cluster::state::JobClass;

use crate::body::RenderListBody;
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::Caller;
use crate::openapi::errors;
use crate::pages::Listing;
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
        ("project_id" = Option<String>, Query, description = "Only renders of this project, its batches included"),
        ("batch_id" = Option<String>, Query, description = "Only the rows of this batch"),
        ("page" = Option<usize>, Query, minimum = 1, maximum = 1,
            description = "Has no effect; use `cursor` for later pages"),
    ),
    responses(
        (status = 200, body = RenderListBody, description = "A page of renders"),
        errors::BadPage,
    )
)]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    const FILTERS: [&str; 3] = ["status", "project_id", "batch_id"];
    let mut params = params.only(&[&["limit", "cursor", "page"][..], &FILTERS].concat())?;
    if params.take("page").is_some_and(|page| page != "1") {
        let message = "`page` must be 1; for later pages, pass `next_cursor` as `cursor`.";
        return Err(ApiError::parameter("page", "range", message));
    }
    let listing = Listing::new(edge, client, "renders", params, &FILTERS)?;
    let params = &listing.params;
    // A status of the hosted API that no render has here.
    let is_ingesting = params.text("status") == Some("ingesting");
    let status = if is_ingesting {
        None
    } else {
        params.choice("status", &status::NAMES)?
    };
    let (project, batch) = (
        params.id::<ProjectId>("project_id")?,
        params.id::<BatchId>("batch_id")?,
    );
    listing
        .respond(
            move |state, workspace, page| {
                let range = page.range(workspace);
                let ids: Box<dyn Iterator<Item = JobId> + '_> = match (batch, project) {
                    _ if is_ingesting => Box::new(std::iter::empty()),
                    (Some(batch), _) => {
                        let rows = state.list_batch_jobs(range, status, batch);
                        Box::new(rows.filter(move |id| {
                            project.is_none() || state.project_of(*id) == project
                        }))
                    }
                    (None, Some(project)) => {
                        Box::new(state.list_project_jobs(range, status, project))
                    }
                    (None, None) => {
                        Box::new(state.list_jobs(range, status, |class| class == JobClass::Render))
                    }
                };
                page.of(ids, |id| id.0)
            },
            move |edge, id| async move {
                let job = edge.state().jobs.get(&id).cloned();
                // Retention may have removed it, and its status may be another by now.
                match job.filter(|job| status.is_none_or(|status| job.status == status)) {
                    Some(job) => edge.describe_item(&job).await.map(Some),
                    None => Ok(None),
                }
            },
        )
        .await
}
