//! The warning about a mistyped workspace name. The server accepts any valid name, so a command succeeds with it.

use reqwest::Method;
use serde_json::Value;

use crate::cli::admin_api::{AdminCall, printable};

const MAX_SUGGESTIONS: usize = 3;

/// Warns if nothing is stored under `name`. The command's own request reports a server that cannot be reached.
pub(super) fn warn_if_empty(name: &str, server: &AdminCall) {
    if let Ok(list) = server.fetch(Method::GET, "/workspaces", None)
        && let Some(workspaces) = list["data"].as_array()
        && let Some(warning) = warning(name, workspaces)
    {
        errln!("warning: {warning}");
    }
}

fn warning(name: &str, workspaces: &[Value]) -> Option<String> {
    let has_data = |workspace: &Value| workspace["has_data"] == true;
    let own = workspaces
        .iter()
        .find(|workspace| workspace["name"] == name);
    let is_erased = |own: &Value| own["status"] == "erasing" || own["status"] == "erased";
    if own.is_some_and(|own| has_data(own) || is_erased(own)) {
        return None;
    }
    let max_edits = (name.len() / 3).max(1);
    let mut similar: Vec<(usize, String)> = workspaces
        .iter()
        .filter(|workspace| has_data(workspace))
        .map(|workspace| printable(&workspace["name"]))
        .map(|other| (strsim::osa_distance(name, &other), other))
        .filter(|(edits, other)| *edits <= max_edits || other.starts_with(name))
        .collect();
    similar.sort();
    let names: Vec<String> = similar
        .iter()
        .take(MAX_SUGGESTIONS)
        .map(|(_, other)| format!("`{other}`"))
        .collect();
    let remedy = if names.is_empty() {
        "check the name with `framelane workspaces list`".to_owned()
    } else {
        format!("did you mean {}?", names.join(" or "))
    };
    Some(format!(
        "nothing was stored under the workspace name `{name}`; {remedy}"
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_name_without_data_gets_a_warning_with_the_nearest_names() {
        let workspaces = [
            json!({"name": "ads", "status": "erased", "has_data": false}),
            json!({"name": "films-eu", "status": "active", "has_data": true}),
            json!({"name": "films", "status": "active", "has_data": true}),
            json!({"name": "flims", "status": "suspended", "has_data": false}),
        ];
        for (name, remedy) in [
            ("films", None),
            ("ads", None),
            ("flims", Some("did you mean `films`?")),
            ("film", Some("did you mean `films` or `films-eu`?")),
            (
                "news",
                Some("check the name with `framelane workspaces list`"),
            ),
        ] {
            let warning = warning(name, &workspaces);
            let found = warning.as_deref().and_then(|text| text.split("; ").nth(1));
            assert_eq!(found, remedy, "{name}");
        }
    }
}
