//! `framelane workspaces`: tenants, with their quotas, status and usage.

mod typos;

use std::io::{self, Write as _};
use std::process::ExitCode;

use anyhow::Context as _;
use bytesize::ByteSize;
use clap::{Args, Subcommand};
use humantime_serde::re::humantime::parse_rfc3339;
use reqwest::Method;
use serde_json::{Map, Value, json};

use super::admin_api::{AdminCall, printable, workspace_name};

#[derive(Debug, Args)]
pub(super) struct WorkspacesCall {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// List the workspaces, with their usage of the last 30 days.
    List(AdminCall),
    /// Show a workspace's usage of the last 30 days, and its quotas.
    Show(Target),
    /// Override a workspace's quotas. `unlimited` or 0 lifts one, and `default` restores the server's setting.
    Quota {
        #[command(flatten)]
        overrides: Overrides,
        #[command(flatten)]
        target: Target,
    },
    /// Reject a workspace's requests and pause its batches. Accepted renders finish.
    Suspend(Target),
    /// End a suspension, or reopen the name of an erased workspace.
    Resume(Target),
    /// Delete a suspended workspace's keys, records and files. Its usage stays.
    Erase {
        /// Confirm the erasure, which cannot be undone.
        #[arg(long, required = true)]
        yes: bool,
        #[command(flatten)]
        target: Target,
    },
    /// Print usage by day (UTC) and workspace. Default: the last 30 days.
    Usage(UsageCall),
}

#[derive(Debug, Args)]
struct Target {
    /// Name of the workspace.
    #[arg(value_parser = workspace_name)]
    name: String,
    #[command(flatten)]
    choice: AdminCall,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
struct Overrides {
    /// Minutes of output in 30 days.
    #[arg(long, value_name = "MINUTES", value_parser = count_override)]
    render_minutes: Option<Value>,
    /// Stored bytes, such as `50GiB`.
    #[arg(long, value_name = "SIZE", value_parser = size_override)]
    bytes: Option<Value>,
    /// Characters of speech providers in 30 days.
    #[arg(long, value_name = "CHARACTERS", value_parser = count_override)]
    provider_characters: Option<Value>,
}

#[derive(Debug, Args)]
struct UsageCall {
    /// Calendar month.
    #[arg(long, value_name = "YYYY-MM", value_parser = month, conflicts_with_all = ["from", "to"])]
    month: Option<Month>,
    /// First day.
    #[arg(long, value_name = "YYYY-MM-DD")]
    from: Option<String>,
    /// Last day.
    #[arg(long, value_name = "YYYY-MM-DD")]
    to: Option<String>,
    /// Filter by workspace.
    #[arg(long, value_parser = workspace_name)]
    workspace: Option<String>,
    /// Print CSV.
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    #[command(flatten)]
    choice: AdminCall,
}

#[derive(Debug, Clone)]
struct Month {
    first_day: String,
    last_day: String,
}

struct Quota {
    /// The field of `quota` and `overrides`.
    field: &'static str,
    /// The field of `usage`.
    usage: &'static str,
    format: fn(&Value) -> String,
}

const QUOTAS: [Quota; 3] = [
    Quota {
        field: "render_minutes",
        usage: "render_minutes",
        format: number,
    },
    Quota {
        field: "bytes",
        usage: "bytes_stored",
        format: size,
    },
    Quota {
        field: "provider_characters",
        usage: "provider_characters",
        format: number,
    },
];

pub(super) fn run(call: &WorkspacesCall) -> anyhow::Result<ExitCode> {
    if let Some((name, choice)) = call.what.workspace() {
        typos::warn_if_empty(name, choice);
    }
    match &call.what {
        What::List(choice) => {
            choice.ask(Method::GET, "/workspaces", None, print_list)?;
        }
        What::Show(target) => target.send(Method::GET, None)?,
        What::Quota { overrides, target } => {
            target.update(json!({"overrides": overrides.fields()}))?;
        }
        What::Suspend(target) => target.update(json!({"status": "suspended"}))?,
        What::Resume(target) => target.update(json!({"status": "active"}))?,
        What::Erase {
            target,
            yes: _confirmed,
        } => {
            let name = &target.name;
            let path = format!("/workspaces/{name}/erase");
            target.choice.ask(Method::POST, &path, None, |workspace| {
                outln!("{name}: {}", printable(&workspace["status"]));
                if workspace["status"] != "erased" {
                    errln!("The erasure is complete when `framelane workspaces show {name}` says `erased`.");
                }
            })?;
        }
        What::Usage(call) => usage(call)?,
    }
    Ok(ExitCode::SUCCESS)
}

impl What {
    /// The workspace that the command names, and its server.
    fn workspace(&self) -> Option<(&str, &AdminCall)> {
        match self {
            Self::List(_) => None,
            Self::Usage(call) => Some((call.workspace.as_deref()?, &call.choice)),
            Self::Show(target)
            | Self::Suspend(target)
            | Self::Resume(target)
            | Self::Quota { target, .. }
            | Self::Erase { target, .. } => Some((&target.name, &target.choice)),
        }
    }
}

impl Target {
    fn update(&self, change: Value) -> anyhow::Result<()> {
        self.send(Method::PATCH, Some(change))
    }

    fn send(&self, method: Method, body: Option<Value>) -> anyhow::Result<()> {
        let path = format!("/workspaces/{}", self.name);
        self.choice.ask(method, &path, body, print_workspace)?;
        Ok(())
    }
}

impl Overrides {
    /// Only the flags that were passed: a null removes an override.
    fn fields(&self) -> Map<String, Value> {
        let flags = [
            ("render_minutes", &self.render_minutes),
            ("bytes", &self.bytes),
            ("provider_characters", &self.provider_characters),
        ];
        flags
            .into_iter()
            .filter_map(|(field, value)| Some((field.to_owned(), value.clone()?)))
            .collect()
    }
}

fn usage(call: &UsageCall) -> anyhow::Result<()> {
    let (from, to) = match &call.month {
        Some(month) => (Some(&month.first_day), Some(&month.last_day)),
        None => (call.from.as_ref(), call.to.as_ref()),
    };
    let mut query = url::form_urlencoded::Serializer::new(String::new());
    query.append_pair("format", if call.csv { "csv" } else { "json" });
    for (name, value) in [
        ("from", from),
        ("to", to),
        ("workspace", call.workspace.as_ref()),
    ] {
        if let Some(value) = value {
            query.append_pair(name, value);
        }
    }
    let path = format!("/usage?{}", query.finish());
    if !call.csv {
        return call
            .choice
            .ask(Method::GET, &path, None, print_usage)
            .map(drop);
    }
    let csv = call.choice.get_csv(&path)?;
    // Unlike `outln!`, this fails on a full disk: a truncated bill must not look complete.
    match io::stdout()
        .write_all(&csv)
        .and_then(|()| io::stdout().flush())
    {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written.context("failed to write to stdout"),
    }
}

fn print_list(response: &Value) {
    let headings = [
        "NAME",
        "STATUS",
        "KEYS",
        "RENDERS",
        "MINUTES",
        "STORAGE",
        "PROVIDER CHARACTERS",
    ];
    let workspaces = response["data"].as_array().into_iter().flatten();
    let rows = workspaces.map(|workspace| {
        let [minutes, storage, characters] = QUOTAS.map(|quota| {
            let used = (quota.format)(&workspace["usage"][quota.usage]);
            match &workspace["quota"][quota.field] {
                Value::Null => used,
                limit => format!("{used} of {}", (quota.format)(limit)),
            }
        });
        [
            printable(&workspace["name"]),
            printable(&workspace["status"]),
            number(&workspace["keys"]),
            number(&workspace["usage"]["renders"]),
            minutes,
            storage,
            characters,
        ]
    });
    print_table(headings, rows);
}

fn print_workspace(workspace: &Value) {
    outln!(
        "{}: {}",
        printable(&workspace["name"]),
        printable(&workspace["status"])
    );
    outln!("API keys: {}", number(&workspace["keys"]));
    outln!(
        "Renders in 30 days: {}\n",
        number(&workspace["usage"]["renders"])
    );
    let rows = QUOTAS.map(|quota| {
        let used = (quota.format)(&workspace["usage"][quota.usage]);
        let limit = match &workspace["quota"][quota.field] {
            Value::Null => "unlimited".to_owned(),
            limit => (quota.format)(limit),
        };
        let source = match workspace["overrides"][quota.field] {
            Value::Null => "settings",
            _ => "override",
        };
        [quota.field.to_owned(), used, limit, source.to_owned()]
    });
    print_table(["QUOTA", "USED", "LIMIT", "SOURCE"], rows);
}

fn print_usage(response: &Value) {
    let headings = [
        "DATE",
        "WORKSPACE",
        "RENDERS",
        "MINUTES",
        "OUTPUT",
        "TASKS",
        "TRANSCRIBED MINUTES",
        "VOICE CHARACTERS",
        "PROVIDER CHARACTERS",
    ];
    let minutes = |millis: &Value| format!("{:.2}", millis.as_f64().unwrap_or_default() / 60_000.0);
    let days = response["data"].as_array().into_iter().flatten();
    let rows = days.map(|day| {
        [
            printable(&day["date"]),
            printable(&day["workspace"]),
            number(&day["renders"]),
            minutes(&day["output_ms"]),
            size(&day["bytes_out"]),
            number(&day["tasks"]),
            minutes(&day["counters"]["transcribed_ms"]),
            number(&day["counters"]["voice_characters"]),
            number(&day["counters"]["provider_characters"]),
        ]
    });
    print_table(headings, rows);
}

fn print_table<const N: usize>(headings: [&str; N], rows: impl IntoIterator<Item = [String; N]>) {
    let mut lines = vec![headings.map(str::to_owned)];
    lines.extend(rows);
    let widths: [usize; N] = std::array::from_fn(|column| {
        let lengths = lines.iter().map(|line| line[column].len());
        lengths.max().unwrap_or_default()
    });
    for line in &lines {
        let cells = line.iter().zip(widths);
        let padded: Vec<_> = cells
            .map(|(cell, width)| format!("{cell:width$}"))
            .collect();
        outln!("{}", padded.join("  ").trim_end());
    }
}

/// A number with at most two decimals; 0 if it is missing.
fn number(value: &Value) -> String {
    ((value.as_f64().unwrap_or_default() * 100.0).round() / 100.0).to_string()
}

fn size(value: &Value) -> String {
    ByteSize(value.as_u64().unwrap_or_default()).to_string()
}

fn count_override(text: &str) -> Result<Value, &'static str> {
    match text {
        "default" => Ok(Value::Null),
        "unlimited" => Ok(json!(0)),
        _ => text
            .parse::<u64>()
            .map(Value::from)
            .map_err(|_| "expected an integer from 0, `unlimited` or `default`"),
    }
}

fn size_override(text: &str) -> Result<Value, &'static str> {
    count_override(text).or_else(|_| match text.parse::<ByteSize>() {
        // A fraction of a byte rounds to 0, which would lift the quota.
        Ok(ByteSize(bytes)) if bytes > 0 => Ok(json!(bytes)),
        _ => Err("expected a size such as `50GiB`, `unlimited` or `default`"),
    })
}

fn month(text: &str) -> Result<Month, &'static str> {
    let last_day = (28..=31)
        .map(|day| format!("{text}-{day}"))
        .rfind(|date| parse_rfc3339(&format!("{date}T00:00:00Z")).is_ok())
        .ok_or("expected a month such as 2026-11")?;
    Ok(Month {
        first_day: format!("{text}-01"),
        last_day,
    })
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::month;

    #[test]
    fn a_month_ends_on_its_last_day() {
        for last_day in ["2026-02-28", "2028-02-29", "2026-11-30", "2026-12-31"] {
            assert_eq!(month(&last_day[..7]).unwrap().last_day, last_day);
        }
    }

    #[test]
    fn a_usage_error_names_the_argument() {
        for (arguments, expected) in [
            ("show ../keys", "workspace name"),
            ("erase films", "--yes"),
            ("quota films", "--render-minutes"),
            ("quota films --render-minutes 0.5", "integer"),
            ("quota films --bytes 0.5B", "50GiB"),
            ("usage --month 2026-13", "2026-11"),
            ("usage --month 2026-12-01", "2026-11"),
            ("usage --month 2026-11 --to 2026-11-02", "--to"),
            ("usage --csv --json", "--json"),
        ] {
            let line = format!("framelane workspaces {arguments}");
            let error = crate::cli::Call::try_parse_from(line.split(' ')).unwrap_err();
            assert!(error.to_string().contains(expected), "{line}: {error}");
        }
    }
}
