//! Every route there is, once: the router and the `OpenAPI` document are made from the same
//! list, so neither can name a route that the other does not have. Only the web pages, MCP and
//! unsupported task types are left out.

use axum::extract::Request;
use axum::http::Uri;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::IntoResponse;
use axum::routing::post;
use axum::{Extension, Router};
use tower_http::catch_panic::CatchPanicLayer;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::context::Edge;
use super::error::ApiError;
use super::openapi::Document;
use super::{
    access, admin, api_keys, batches, capabilities, console, cors, envelope, files, imports, mcp,
    openapi, ops, pool, preview, probes, projects, renders, sources, tasks, unread, uploads,
    webhooks, workspace,
};

/// The client API and, if it is configured so, the admin API.
///
/// Serve it with connect info of `SocketAddr`, or the admin API stays closed.
pub fn router(edge: Edge) -> Router {
    let mut routes = client_routes(&edge).merge(operations_routes());
    if edge.config().admin_on_edge {
        routes = routes.merge(guarded_admin_routes(&edge));
    }
    let api = finished(routes, edge.clone());
    enveloped(mcp::routes(edge, api.clone())).merge(api)
}

/// The admin API alone, for a listener of its own.
pub fn admin_router(edge: Edge) -> Router {
    // Signed URLs are for the console's player.
    let routes = operations_routes()
        .routes(routes!(files::file))
        .merge(guarded_admin_routes(&edge));
    finished(routes, edge)
}

fn client_routes(edge: &Edge) -> OpenApiRouter<Edge> {
    let signed = OpenApiRouter::new()
        .routes(routes!(uploads::content))
        .routes(routes!(uploads::part))
        .routes(routes!(files::file))
        .route_layer(from_fn_with_state(edge.clone(), access::latest))
        .layer(cors::everyone());
    let offloaded = OpenApiRouter::new()
        .routes(routes!(preview::preview))
        .routes(routes!(projects::store::create, projects::read::list))
        .routes(routes!(
            projects::read::read,
            projects::store::rename,
            projects::store::delete
        ))
        .routes(routes!(projects::store::edit))
        .routes(routes!(projects::render::render))
        .routes(routes!(projects::render::preview))
        .routes(routes!(batches::create::create, batches::read::list))
        .route_layer(from_fn_with_state(edge.clone(), pool::offload));
    let keyed = OpenApiRouter::new()
        .routes(routes!(renders::submit, renders::list))
        .routes(routes!(renders::read, renders::cancel))
        .routes(routes!(renders::events))
        .routes(routes!(renders::download))
        .routes(routes!(renders::purge))
        .routes(routes!(tasks::transcribe))
        .routes(routes!(tasks::speak))
        .routes(routes!(tasks::remove_background))
        .routes(routes!(tasks::list))
        .routes(routes!(tasks::read, tasks::cancel))
        .routes(routes!(tasks::download))
        .routes(routes!(tasks::purge))
        .route("/v1/tasks/gaze-redirect", post(tasks::unsupported))
        .route("/v1/tasks/super-resolution", post(tasks::unsupported))
        .merge(offloaded)
        .routes(routes!(batches::read::read, batches::stop::cancel))
        .routes(routes!(crate::workbooks::to_csv))
        .routes(routes!(batches::rows::rows))
        .routes(routes!(batches::rows::manifest))
        .routes(routes!(batches::archive::download))
        .routes(routes!(batches::retry::retry))
        .routes(routes!(batches::stop::purge))
        .routes(routes!(workspace::read))
        .routes(routes!(workspace::assets))
        .routes(routes!(access::usage))
        .routes(routes!(uploads::create, uploads::list))
        .routes(routes!(uploads::read, uploads::remove))
        .routes(routes!(uploads::purge))
        .routes(routes!(uploads::complete))
        .routes(routes!(imports::create, imports::list))
        .routes(routes!(imports::read, imports::remove))
        .routes(routes!(imports::purge))
        .routes(routes!(probes::create))
        .routes(routes!(probes::read))
        .routes(routes!(sources::source))
        .routes(routes!(webhooks::create, webhooks::list))
        .routes(routes!(webhooks::secret))
        .routes(routes!(webhooks::rotate_workspace))
        .routes(routes!(webhooks::read, webhooks::delete))
        .routes(routes!(webhooks::rotate))
        .routes(routes!(webhooks::test))
        .routes(routes!(webhooks::all_deliveries))
        .routes(routes!(webhooks::retry_any))
        .routes(routes!(webhooks::retry));
    let keyed = if edge.config().is_hosted() {
        keyed
            .routes(routes!(webhooks::attempts))
            .routes(routes!(api_keys::create, api_keys::list))
            .routes(routes!(api_keys::revoke))
            .route_layer(from_fn(envelope::hosted_codes))
    } else {
        keyed.routes(routes!(webhooks::deliveries))
    };
    let keyed = keyed
        .route_layer(from_fn_with_state(edge.clone(), access::scoped))
        .route_layer(from_fn_with_state(edge.clone(), access::meter))
        .route_layer(from_fn_with_state(edge.clone(), access::hold))
        .route_layer(from_fn_with_state(edge.clone(), access::current));
    let open = OpenApiRouter::new()
        .routes(routes!(capabilities::capabilities))
        .routes(routes!(openapi::schema));
    let unsigned = keyed.merge(open);
    let unsigned = match cors::of(&edge.config().cors_origins) {
        Some(layer) => unsigned.layer(layer),
        None => unsigned,
    };
    unsigned
        .merge(signed)
        .merge(console::PLAY.routes().merge(console::samples()).into())
}

fn operations_routes() -> OpenApiRouter<Edge> {
    OpenApiRouter::new()
        .routes(routes!(openapi::openapi))
        .routes(routes!(openapi::viewer::index))
        .routes(routes!(openapi::viewer::docs))
        .routes(routes!(openapi::viewer::asset))
        .routes(routes!(ops::health))
        .routes(routes!(ops::ready))
        .routes(routes!(ops::scrape))
}

fn guarded_admin_routes(edge: &Edge) -> OpenApiRouter<Edge> {
    OpenApiRouter::new()
        .routes(routes!(admin::raft))
        .routes(routes!(admin::add_member))
        .routes(routes!(admin::remove_member))
        .routes(routes!(admin::nodes))
        .routes(routes!(admin::drain))
        .routes(routes!(admin::undrain))
        .routes(routes!(admin::readmit))
        .routes(routes!(admin::jobs))
        .routes(routes!(admin::job, admin::change_job))
        .routes(routes!(admin::frames))
        .routes(routes!(admin::render))
        .routes(routes!(admin::composition))
        .routes(routes!(admin::files))
        .routes(routes!(admin::overview))
        .routes(routes!(batches::read::list_all))
        .routes(routes!(batches::read::read_any))
        .routes(routes!(batches::stop::cancel_any))
        .routes(routes!(batches::retry::retry_any))
        .routes(routes!(webhooks::admin_deliveries))
        .routes(routes!(admin::cancel_job))
        .routes(routes!(admin::retry_job))
        .routes(routes!(admin::actors))
        .routes(routes!(admin::keys, admin::create_key))
        .routes(routes!(admin::revoke_key))
        .routes(routes!(admin::workspaces::list))
        .routes(routes!(admin::workspaces::read, admin::workspaces::update))
        .routes(routes!(admin::workspaces::erase))
        .routes(routes!(admin::usage::daily))
        .route_layer(from_fn_with_state(edge.clone(), admin::guard))
        .merge(console::ADMIN.routes().into())
}

fn finished(routes: OpenApiRouter<Edge>, edge: Edge) -> Router {
    let (router, described) = routes.split_for_parts();
    let document = Document::new(described, edge.config().clone());
    let router = router.fallback(|uri: Uri| async move { ApiError::unknown_route(uri.path()) });
    enveloped(router.with_state(edge).layer(Extension(document)))
}

fn enveloped(router: Router) -> Router {
    router
        .layer(CatchPanicLayer::custom(envelope::panicked))
        .layer(from_fn(|request: Request, next| async {
            envelope::finish(request, next).await.into_response()
        }))
        .layer(from_fn(unread::close))
}
