//! Security requirements, error responses and response headers that operations share.

use serde_json::{Value, json};

use super::BEARER;
use super::schemas::reference;
use crate::access::APPLIED_INDEX;
use crate::error::Code;

/// Adds the response headers and one error response per HTTP status to `components`.
pub(super) fn add_components(components: &mut Value) {
    for (name, kind, description) in [
        (
            "X-Request-Id",
            "string",
            "Request ID; echoes the request's `X-Request-Id` if that is valid",
        ),
        ("Retry-After", "integer", "Seconds to wait before retrying"),
        (
            "RateLimit-Policy",
            "string",
            "Burst size, and the seconds that it takes to refill",
        ),
        (
            "RateLimit",
            "string",
            "Remaining requests, and the seconds until one more is allowed",
        ),
        (
            APPLIED_INDEX.as_str(),
            "integer",
            "The response reflects the Raft log at least up to this index. Lists and admin \
             responses can lag behind other servers",
        ),
    ] {
        components["headers"][name] = json!({"description": description, "schema": {"type": kind}});
    }
    for code in Code::ALL {
        let status = code.status();
        let response = &mut components["responses"][format!("Error{}", status.as_str())];
        response["description"] = json!(match response["description"].as_str() {
            Some(codes) => format!("{codes}, `{}`", code.as_str()),
            None => format!("`{}`", code.as_str()),
        });
        response["content"] = json!({"application/json": {"schema": reference("Error")}});
        add_header(response, "X-Request-Id");
        if code.retry_after().is_some() {
            add_header(response, "Retry-After");
        }
        if *code == Code::RateLimited {
            add_header(response, "RateLimit");
            add_header(response, "RateLimit-Policy");
        }
    }
}

/// Adds the security requirement and the middleware's responses to an operation, and replaces
/// its error responses with references to the shared ones.
pub(super) fn complete(path: &str, operation: &mut Value) {
    // A route of /v1 that needs no key is marked with `security(())`.
    let needs_workspace_key = path.starts_with("/v1/") && operation.get("security").is_none();
    let needs_key = needs_workspace_key || path.starts_with("/admin/");
    operation["security"] = if needs_key {
        json!([{BEARER: []}])
    } else {
        json!([])
    };
    let Some(Value::Object(responses)) = operation.get_mut("responses") else {
        return;
    };
    let mut implied = vec![Code::Internal];
    if needs_key {
        implied.extend([Code::Unauthorized, Code::Forbidden]);
    }
    if needs_workspace_key {
        implied.extend([Code::WorkspaceSuspended, Code::RateLimited, Code::NoLeader]);
    }
    for code in implied {
        let response = responses.entry(code.status().as_str()).or_insert(json!({}));
        if let Some(Value::String(description)) = response.get_mut("description")
            && !description.contains(code.as_str())
        {
            description.insert_str(0, &format!("`{}`, ", code.as_str()));
        }
    }
    for (status, response) in responses.iter_mut() {
        if status.starts_with(['4', '5']) {
            let description = response["description"].take();
            *response = json!({"$ref": format!("#/components/responses/Error{status}")});
            // A handler's description overrides the shared one: it has this operation's codes.
            if description.is_string() {
                response["description"] = description;
            }
        } else {
            add_header(response, "X-Request-Id");
            if needs_key {
                add_header(response, APPLIED_INDEX.as_str());
            }
        }
    }
    responses.sort_keys();
}

/// Renames the error codes in an operation's responses to those of the hosted dialect.
pub(super) fn use_hosted_codes(operation: &mut Value) {
    for code in Code::ALL {
        let pointer = format!("/responses/{}/description", code.status().as_str());
        if let Some(Value::String(description)) = operation.pointer_mut(&pointer) {
            *description = description.replace(code.as_str(), code.as_hosted_str());
        }
    }
}

fn add_header(response: &mut Value, name: &str) {
    response["headers"][name] = json!({"$ref": format!("#/components/headers/{name}")});
}
