//! `framelane jobs`: what the cluster renders, and what an operator can do about it.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use reqwest::Method;
use serde_json::{Value, json};

use super::admin_api::{AdminCall, printable};

#[derive(Debug, Args)]
pub(super) struct JobsCall {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// List the latest jobs.
    List {
        /// Filter by state: queued, processing, completed, failed, cancelled.
        #[arg(long)]
        state: Option<String>,
        /// Filter by workspace.
        #[arg(long)]
        workspace: Option<String>,
        #[command(flatten)]
        choice: AdminCall,
    },
    /// Show a job with its tasks and attempts.
    Show {
        /// Job ID, such as `render_…`.
        id: String,
        #[command(flatten)]
        choice: AdminCall,
    },
    /// Cancel a job, or the unfinished rows of a batch.
    Cancel {
        /// Job ID, or a batch's ID such as `batch_…`.
        id: String,
        #[command(flatten)]
        choice: AdminCall,
    },
    /// Resubmit a failed or cancelled job as a new job, or repeat a failed delivery to a destination.
    ///
    /// A batch is retried as a new batch, which keeps its completed rows and renders the others.
    Retry {
        /// Job ID, or a batch's ID such as `batch_…`. A retried job belongs to no batch.
        id: String,
        #[command(flatten)]
        choice: AdminCall,
    },
    /// Set a job's queue priority.
    Priority {
        /// Job ID.
        id: String,
        /// Priority from -10 to 10; higher runs first.
        #[arg(allow_negative_numbers = true, value_parser = clap::value_parser!(i8).range(-10..=10))]
        priority: i8,
        #[command(flatten)]
        choice: AdminCall,
    },
}

pub(super) fn run(call: &JobsCall) -> anyhow::Result<ExitCode> {
    let mut change = None;
    let (method, path, choice) = match &call.what {
        What::List {
            state,
            workspace,
            choice,
        } => {
            let mut query = url::form_urlencoded::Serializer::new(String::from("?"));
            for (name, value) in [("state", state), ("workspace", workspace)] {
                if let Some(value) = value {
                    query.append_pair(name, value);
                }
            }
            (Method::GET, query.finish(), choice)
        }
        What::Show { id, choice } => (Method::GET, format!("/{id}"), choice),
        What::Cancel { id, choice } if id.starts_with("batch_") => {
            return change_batch(choice, id, "cancel");
        }
        What::Retry { id, choice } if id.starts_with("batch_") => {
            return change_batch(choice, id, "retry");
        }
        What::Cancel { id, choice } => (Method::POST, format!("/{id}/cancel"), choice),
        What::Retry { id, choice } => (Method::POST, format!("/{id}/retry"), choice),
        What::Priority {
            id,
            priority,
            choice,
        } => {
            change = Some(json!({"priority": priority}));
            (Method::PATCH, format!("/{id}"), choice)
        }
    };
    choice.ask(
        method,
        &format!("/jobs{path}"),
        change,
        |answer| match answer["data"].as_array() {
            Some(jobs) => jobs.iter().for_each(print),
            None => {
                print(answer);
                if let Some(row) = answer["batch"]["row"].as_u64() {
                    outln!("  row {row} of {}", printable(&answer["batch"]["id"]));
                }
                let tasks = answer["tasks"].as_array();
                tasks.into_iter().flatten().for_each(print_task);
            }
        },
    )?;
    Ok(ExitCode::SUCCESS)
}

fn change_batch(choice: &AdminCall, id: &str, action: &str) -> anyhow::Result<ExitCode> {
    let path = format!("/batches/{id}/{action}");
    choice.ask(Method::POST, &path, None, print_batch)?;
    Ok(ExitCode::SUCCESS)
}

fn print(job: &Value) {
    let text = |field: &str| job[field].as_str().unwrap_or_default();
    let reason = match (&job["waiting_reason"], &job["error"]["message"]) {
        (Value::String(reason), _) => format!("  waiting: {reason}"),
        (_, message @ Value::String(_)) => format!("  {}", printable(message)),
        _ => String::new(),
    };
    outln!(
        "{}  {:<10} {:>3}  {}  {}{reason}",
        text("id"),
        text("status"),
        job["priority"],
        text("created_at"),
        text("workspace"),
    );
}

fn print_batch(batch: &Value) {
    outln!(
        "{}  {}  {}  {} of {} rows completed",
        printable(&batch["id"]),
        printable(&batch["status"]),
        printable(&batch["workspace_id"]),
        batch["rows"]["completed"],
        batch["rows"]["total"],
    );
}

fn print_task(task: &Value) {
    let index = task["index"].as_u64().map(|index| format!(" {index}"));
    let attempts = task["attempts"].as_array().map_or(0, Vec::len);
    let plural = if attempts == 1 { "" } else { "s" };
    outln!(
        "  {}{:<8} {:<10} {attempts} attempt{plural}",
        task["kind"].as_str().unwrap_or_default(),
        index.unwrap_or_default(),
        task["state"].as_str().unwrap_or_default()
    );
    for attempt in task["attempts"].as_array().into_iter().flatten() {
        let outcome = attempt["outcome"].as_str().unwrap_or("running");
        let detail = match &attempt["error"] {
            Value::Null if outcome == "done" && task["from_cache"] == true => {
                " (cache hit)".to_owned()
            }
            Value::Null if outcome == "lost" => {
                ": the node restarted or its lease expired".to_owned()
            }
            Value::Null => String::new(),
            error => format!(
                ": {}: {}",
                printable(&error["code"]),
                printable(&error["message"])
            ),
        };
        outln!(
            "    attempt {} on node {}: {outcome}{detail}",
            attempt["attempt"],
            attempt["node"]
        );
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    #[test]
    fn a_priority_is_a_number_in_range() {
        let parsed = |words: &[&str]| {
            let words = ["framelane", "jobs"].iter().chain(words);
            crate::cli::Call::try_parse_from(words).map(drop)
        };
        assert!(parsed(&["priority", "render_1", "-10", "--json"]).is_ok());
        assert!(parsed(&["list", "--state", "failed"]).is_ok());
        for words in [
            &["cancel"][..],
            &["priority", "render_1", "11"],
            &["list", "7"],
        ] {
            assert_eq!(parsed(words).unwrap_err().exit_code(), 2, "{words:?}");
        }
    }
}
