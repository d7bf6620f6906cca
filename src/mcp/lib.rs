//! The Model Context Protocol (MCP) server: tools that call `/v1`. It keeps no state for a client, so any edge can serve any
//! request.

mod arguments;
mod clients;
mod local_files;
mod manual;
mod previews;
mod tools;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderValue, Method, header};
use axum::response::Response;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, CallToolResult, ContentBlock, Implementation,
    ListToolsResult, PaginatedRequestParams, ServerCapabilities, ServerConfig, Tool,
};
use rmcp::service::RequestContext;
use rmcp::transport::streamable_http_server::session::never::NeverSessionManager;
use rmcp::transport::{StreamableHttpServerConfig, StreamableHttpService};
use rmcp::{ErrorData, RoleServer, ServerHandler, ServiceExt as _};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};

pub use manual::EXAMPLES;

/// The `Accept` header of every call: JSON, with a preview as JPEG in it.
pub const ACCEPT: &str = "application/json, image/jpeg;matte=checkerboard;q=0.5";

/// A request to `/v1`.
#[derive(Debug, Clone)]
pub struct Call {
    /// Its method.
    pub method: Method,
    /// Its path and query.
    pub path: String,
    /// JSON, or nothing.
    pub body: Vec<u8>,
    /// Its `Idempotency-Key`.
    pub idempotency_key: Option<String>,
}

/// The body of an error response.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ApiError(pub Value);

/// A server's API and, over stdio, the client's files.
pub trait Backend: Send + Sync + 'static {
    /// Whether [`Self::upload`] and [`Self::save`] work.
    const HAS_FILES: bool = false;

    /// The body of a successful response; a text file as a string. An error response is an [`ApiError`].
    fn call(&self, call: Call) -> impl Future<Output = anyhow::Result<Value>> + Send;

    /// Awaits a tool, which parses and serialises arguments and responses of any size.
    fn run_tool<T: Send + 'static>(
        &self,
        tool: impl Future<Output = anyhow::Result<T>> + Send + 'static,
    ) -> impl Future<Output = anyhow::Result<T>> + Send {
        tool
    }

    /// The local CSV file, or the `sheet` of the workbook, at `path`, as the value of a list or of a batch's rows.
    ///
    /// # Errors
    /// It cannot be read.
    fn table(
        &self,
        _path: &str,
        _sheet: Option<&str>,
        _filtered_rows: Option<&str>,
    ) -> anyhow::Result<Value> {
        anyhow::bail!("this server has no local files")
    }

    /// The JSON in the local file that a template includes.
    ///
    /// # Errors
    /// It cannot be read.
    fn included(&self, _file: &std::path::Path) -> anyhow::Result<Value> {
        anyhow::bail!("this server has no local files")
    }

    /// The entries of the local directory `path`. `None`: it is no such directory.
    fn list(&self, _path: &str) -> Option<Value> {
        None
    }

    /// If `url` is a path, or an upload of a file that has changed since, uploads the file and replaces it with the upload's URL.
    fn upload(&self, _url: &mut Value) -> impl Future<Output = anyhow::Result<()>> + Send {
        async { Ok(()) }
    }

    /// Downloads a render's `output` to `path`. Returns the file's absolute path.
    fn save(
        &self,
        _output: &Value,
        _path: &str,
    ) -> impl Future<Output = anyhow::Result<String>> + Send {
        async { anyhow::bail!("files can be saved only over stdio") }
    }
}

struct Server<B>(Arc<B>);

impl<B: Backend> ServerHandler for Server<B> {
    fn get_info(&self) -> ServerConfig {
        ServerConfig::new(ServerCapabilities::builder().enable_tools().build())
            .with_server_info(Implementation::new("framelane", env!("CARGO_PKG_VERSION")))
            .with_instructions("Renders videos from JSON compositions. Call get_capabilities first, for the guide.")
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        Ok(ListToolsResult::with_all_items(
            arguments::tools(B::HAS_FILES).to_vec(),
        ))
    }

    fn get_tool(&self, name: &str) -> Option<Tool> {
        arguments::tool(B::HAS_FILES, name).cloned()
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        context: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        let Some(tool) = arguments::tool(B::HAS_FILES, &request.name) else {
            return Err(ErrorData::invalid_params(
                format!("unknown tool {:?}", request.name),
                None,
            ));
        };
        let backend = Arc::clone(&self.0);
        let work = async move {
            let arguments = arguments::read(tool, request.arguments.unwrap_or_default())?;
            tools::run(&*backend, &tool.name, arguments).await
        };
        let work = self.0.run_tool(Box::pin(work));
        let outcome = context.ct.run_until_cancelled(work).await;
        let result = match outcome.unwrap_or_else(|| Err(anyhow::anyhow!("cancelled"))) {
            Ok(content) => CallToolResult::success(content),
            Err(error) => CallToolResult::error(text(match error.downcast() {
                Ok(ApiError(body)) => body,
                Err(error) => json!({"error": {"message": format!("{error:#}")}}),
            })),
        };
        Ok(result.into())
    }
}

/// JSON as text, without its null fields. Several clients drop the image of a result that has `structuredContent`.
fn text(mut result: Value) -> Vec<ContentBlock> {
    if let Value::Object(fields) = &mut result {
        fields.retain(|_, value| !value.is_null());
    }
    vec![ContentBlock::text(result.to_string())]
}

/// Responds to one request of the Streamable HTTP transport. The caller checks `Host`, `Origin`, the key and the body's size.
pub async fn serve_http<B: Backend>(backend: B, request: Request) -> Response {
    let config = StreamableHttpServerConfig::default()
        .with_legacy_session_mode(false)
        .with_json_response(true)
        .with_max_request_body_bytes(usize::MAX)
        .disable_allowed_hosts();
    let backend = Arc::new(backend);
    let service = StreamableHttpService::new(
        move || Ok(Server(Arc::clone(&backend))),
        Arc::new(NeverSessionManager::default()),
        config,
    );
    let (mut parts, body) = request.into_parts();
    // Responses are always JSON, so a client need not accept an event stream.
    parts.headers.insert(
        header::ACCEPT,
        HeaderValue::from_static("application/json, text/event-stream"),
    );
    parts.headers.remove(header::CONTENT_LENGTH);
    let body = axum::body::to_bytes(body, usize::MAX)
        .await
        .unwrap_or_default();
    let body = clients::repair_message(&body).map_or_else(|| Body::from(body), Body::from);
    service
        .handle(Request::from_parts(parts, body))
        .await
        .map(Body::new)
}

/// Serves one client on stdin and stdout, until it closes stdin.
///
/// # Errors
/// When the client does not speak MCP.
pub async fn serve_stdio(backend: impl Backend) -> anyhow::Result<()> {
    let (stdin, stdout) = rmcp::transport::io::stdio_pipes();
    let (repaired, mut pipe) = tokio::io::duplex(64 << 10);
    tokio::spawn(async move {
        let mut lines = BufReader::new(stdin).split(b'\n');
        while let Some(line) = lines.next_segment().await? {
            pipe.write_all(&clients::repair_message(&line).unwrap_or(line))
                .await?;
            pipe.write_all(b"\n").await?;
        }
        std::io::Result::Ok(())
    });
    let service = Server(Arc::new(backend)).serve((repaired, stdout)).await?;
    service.waiting().await?;
    Ok(())
}
