//! The command line. Exit codes: 0 done, 1 it could not be done, 2 the call was wrong.

/// Prints a line on standard output, whose reader may be gone: `framelane doctor | head -1`.
macro_rules! outln {
    ($($part:tt)*) => {
        $crate::cli::terminal::print_line(format_args!($($part)*))
    };
}

/// Prints a line on standard error. One that cannot be written, on a full disk, is lost.
macro_rules! errln {
    ($($part:tt)*) => {
        $crate::cli::terminal::print_message(format_args!($($part)*))
    };
}

mod admin_api;
mod api;
mod batch;
mod captions;
mod cluster;
mod doctor;
mod envelope;
mod fonts;
mod gallery;
mod handover;
mod heap;
mod includes;
mod jobs;
mod keys;
mod local_files;
mod manual;
mod mcp;
mod models;
mod new;
mod nodes;
mod preview;
mod private;
mod probe;
mod progress;
mod render;
mod serve;
mod speak;
mod table_file;
mod task;
mod terminal;
mod transcribe;
mod validate;
mod values;
mod version;
mod workspaces;

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, FromArgMatches as _, Parser, Subcommand};

use self::handover::Handover;
use crate::settings::{Settings, SettingsError};

/// How long calls may take that are still at work on threads of their own when a server has stopped.
const LAST_CALLS: Duration = Duration::from_secs(1);

const EXAMPLES: &str = "Examples:
  framelane new product-ad ads
  framelane render composition.json -o out.mp4
  framelane preview composition.json --at 0,1,2 -o sheet.png
  framelane batch template.json rows.csv -o videos
  framelane serve

Exit status: 0 success, 1 failure, 2 usage error.";

/// A self-hosted video render cluster: JSON compositions in, finished videos out.
#[derive(Debug, Parser)]
#[command(name = "framelane", version, after_help = EXAMPLES)]
struct Call {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a server: the HTTP API, the coordinator and render workers.
    Serve {
        #[command(flatten)]
        flags: ServerFlags,
        /// Accept the system clock even if it is far from the last timestamp in the Raft log.
        #[arg(long)]
        accept_clock: bool,
    },
    /// List the built-in templates, or copy one with its rows and media.
    New(new::NewCall),
    /// Render a composition to a file, on this machine or on a server.
    Render {
        /// Composition JSON file, or `-` for stdin. Media fields may be paths relative to it.
        file: PathBuf,
        /// Output file. Its extension selects the format: mp4, webm, mov, gif, png, jpg, mp3, m4a or wav. `-` writes to
        /// stdout.
        #[arg(short, long)]
        output: PathBuf,
        /// Render only this range of seconds, such as `60-66`, or `60-` up to the end. Overrides the composition's `window`.
        #[arg(long, value_name = "FROM-TO", value_parser = render::parse_window)]
        window: Option<render::Window>,
        /// Print the finished render as JSON instead of a progress bar.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        flags: api::ApiFlags,
        #[command(flatten)]
        values: values::ValueFlags,
    },
    /// Render a template once for each row of a CSV or JSON file.
    Batch(batch::BatchCall),
    /// Render one frame of a composition, or a contact sheet.
    Preview {
        /// Composition JSON file, or `-` for stdin. Media fields may be paths relative to it.
        file: PathBuf,
        /// Timestamp in seconds. A comma-separated list gives a contact sheet.
        #[arg(long, value_delimiter = ',', default_value = "0")]
        at: Vec<f64>,
        /// Output image: JPEG for .jpg and .jpeg, otherwise PNG. `-` writes to stdout.
        #[arg(short, long)]
        output: PathBuf,
        #[command(flatten)]
        flags: api::ApiFlags,
        #[command(flatten)]
        values: values::ValueFlags,
    },
    /// Transcribe the speech of a file, as JSON, SRT or VTT.
    Transcribe(transcribe::TranscribeCall),
    /// Speak a text into a WAV file, optionally with captions.
    Speak(speak::SpeakCall),
    /// Serve AI agents over the Model Context Protocol, on stdio.
    Mcp(mcp::McpCall),
    /// Validate a composition and list its violations and warnings.
    Validate {
        /// Composition JSON file, or `-` for stdin. Media fields may be paths relative to it.
        file: PathBuf,
        /// Print violations and warnings as JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        flags: ConfigFlags,
        #[command(flatten)]
        values: values::ValueFlags,
    },
    /// Write an HTML page with a loop of every effect, motion and transition on your clip.
    Gallery {
        /// A local video or image. The first four seconds are used.
        clip: PathBuf,
        /// Directory for index.html and the loops.
        #[arg(short, long, value_name = "DIR")]
        output: PathBuf,
        /// Comma-separated item names, or `effects`, `motions` or `transitions`. Default: all.
        #[arg(long, value_delimiter = ',', value_name = "NAMES")]
        only: Vec<String>,
        #[command(flatten)]
        flags: api::ApiFlags,
    },
    /// Show the tracks, codecs, timing and colour of a media file.
    Probe {
        /// A local path or an http(s) URL.
        subject: String,
        /// Print the report as JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        flags: ConfigFlags,
    },
    /// Create, list and revoke API keys.
    Keys(keys::KeysCall),
    /// List, limit, suspend and erase workspaces, and export their usage.
    Workspaces(workspaces::WorkspacesCall),
    /// Manage coordinators, mTLS certificates and backups.
    Cluster(cluster::ClusterCall),
    /// List and drain render nodes.
    Nodes(nodes::NodesCall),
    /// List, inspect, cancel, retry and prioritise jobs.
    Jobs(jobs::JobsCall),
    /// List, install and add font families.
    Fonts(fonts::FontsCall),
    /// Download speech models.
    #[command(subcommand)]
    Models(models::Command),
    /// Check codecs, GPU, fonts and sandbox, and list missing packages.
    Doctor {
        /// Print the findings as JSON.
        #[arg(long)]
        json: bool,
        /// Also measure decoding, compositing and encoding at 1080p and 4K, and suggest a slot count.
        #[arg(long)]
        bench: bool,
        /// Instead, test every GPU and hardware codec for some minutes, write a report to FILE, and print the settings to use.
        #[arg(long, value_name = "FILE", conflicts_with = "bench")]
        qualify: Option<PathBuf>,
        /// Qualify with small frames and only the startup test's shaders.
        #[arg(long, hide = true, requires = "qualify")]
        brief: bool,
        #[command(flatten)]
        flags: ConfigFlags,
    },
    /// Rotate the key that signs URLs. Takes effect when the server restarts.
    RotateSigningKey {
        /// Invalidate URLs signed with previous keys.
        #[arg(long)]
        forget: bool,
        /// Print the new key's id as JSON.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        flags: ServerFlags,
    },
    /// Print a shell completion script.
    Completions {
        /// Target shell.
        shell: clap_complete::Shell,
    },
    /// Print the man page.
    Man {
        /// Write a page for every command to this directory instead.
        #[arg(short, long, value_name = "DIR")]
        output: Option<PathBuf>,
    },
    /// The rendering child process; started by the server.
    #[command(hide = true)]
    Worker(WorkerCall),
}

#[derive(Debug, Clone, Copy, Args)]
struct WorkerCall {
    /// Print this node's render fingerprint and exit.
    #[arg(long)]
    fingerprint: bool,
    /// Enter the worker sandbox, print the active restrictions and exit.
    #[arg(long, conflicts_with = "fingerprint")]
    probe_sandbox: bool,
    /// Run the model of `remove_background` once, print its digest and exit.
    #[arg(long)]
    probe_people: bool,
    /// Run the benchmark of `doctor --bench` and exit.
    #[arg(long)]
    bench: bool,
    /// Run one test of `doctor --qualify` and exit.
    #[arg(long)]
    qualify: bool,
    /// Convert the workbook on standard input and exit.
    #[arg(long)]
    workbook: bool,
}

/// Where settings come from.
#[derive(Debug, Clone, Args)]
struct ConfigFlags {
    /// TOML configuration file.
    #[arg(long, env = "FRAMELANE_CONFIG")]
    config: Option<PathBuf>,
}

/// Settings a server can be given on the command line.
#[derive(Debug, Clone, Args)]
struct ServerFlags {
    #[command(flatten)]
    config: ConfigFlags,
    /// `edge.listen`: address and port of the API.
    #[arg(long)]
    listen: Option<std::net::SocketAddr>,
    /// `data_dir`: Raft log, embedded storage and scratch.
    #[arg(long)]
    data_dir: Option<PathBuf>,
    /// `roles`: a comma-separated list of edge, coordinator and render.
    #[arg(long, value_delimiter = ',')]
    roles: Option<Vec<String>>,
}

/// Reads the call, carries it out, and returns its exit status. `commit` is that of the build, for `--version`.
pub fn run(commit: Option<&str>) -> ExitCode {
    let call = version::command(commit)
        .try_get_matches()
        .and_then(|matches| Call::from_arg_matches(&matches))
        .unwrap_or_else(|error| terminal::exit_with_usage(&error));
    match call.command {
        Command::Serve {
            flags,
            accept_clock,
        } => report(serve::run(&flags, accept_clock)),
        Command::Render {
            file,
            output,
            window,
            json,
            flags,
            values,
        } => report(render::run(&file, &output, window, json, &flags, &values)),
        Command::New(call) => report(new::run(&call)),
        Command::Mcp(call) => report(mcp::run(&call)),
        Command::Batch(call) => report(batch::run(&call)),
        Command::Preview {
            file,
            at,
            output,
            flags,
            values,
        } => report(preview::run(&file, &at, &output, &flags, &values)),
        Command::Validate {
            file,
            json,
            flags,
            values,
        } => report(validate::run(&file, json, &flags, &values)),
        Command::Probe {
            subject,
            json,
            flags,
        } => report(probe::run(&subject, json, &flags)),
        Command::Completions { shell } => manual::completions(shell),
        Command::Man { output } => report(manual::man(output.as_deref())),
        Command::Gallery {
            clip,
            output,
            only,
            flags,
        } => report(gallery::run(&clip, &output, &only, &flags)),
        Command::Keys(call) => report(keys::run(&call)),
        Command::Workspaces(call) => report(workspaces::run(&call)),
        Command::Cluster(call) => report(cluster::run(&call)),
        Command::Nodes(call) => report(nodes::run(&call)),
        Command::Jobs(call) => report(jobs::run(&call)),
        Command::Fonts(call) => report(fonts::run(&call)),
        Command::Models(command) => report(models::run(&command)),
        Command::Speak(call) => report(speak::run(&call)),
        Command::Transcribe(call) => report(transcribe::run(&call)),
        Command::Doctor {
            json,
            qualify: Some(file),
            brief,
            flags,
            ..
        } => report(doctor::qualify::run(&file, json, brief, &flags)),
        Command::Doctor {
            json, bench, flags, ..
        } => report(doctor::run(json, bench, &flags)),
        Command::RotateSigningKey {
            forget,
            json,
            flags,
        } => report(rotate_signing_key(&flags, forget, json)),
        Command::Worker(call) => worker(call),
    }
}

fn worker(call: WorkerCall) -> ExitCode {
    crate::worker::program::set_process_name();
    if call.fingerprint {
        report(crate::worker::fingerprint::print().map(|()| ExitCode::SUCCESS))
    } else if call.qualify {
        report(crate::worker::qualify::print().map(|()| ExitCode::SUCCESS))
    } else if call.workbook {
        report(crate::roles::edge::workbooks::respond().map(|()| ExitCode::SUCCESS))
    } else if call.bench {
        report(crate::worker::bench::print().map(|()| ExitCode::SUCCESS))
    } else if call.probe_people {
        report(crate::worker::people::print_digest().map(|()| ExitCode::SUCCESS))
    } else if call.probe_sandbox {
        report(crate::worker::probe_sandbox().map(|()| ExitCode::SUCCESS))
    } else {
        crate::worker::child::run()
    }
}

fn rotate_signing_key(flags: &ServerFlags, forget: bool, json: bool) -> anyhow::Result<ExitCode> {
    let settings = flags.load()?;
    warn_of_default_data_dir(&settings);
    let _handover = Handover::of(&settings);
    let id = crate::app::rotate_signing_key(&settings, forget)?;
    if json {
        outln!("{}", serde_json::json!({ "id": id }));
    } else {
        outln!("key {id} signs URLs after the server restarts");
    }
    Ok(ExitCode::SUCCESS)
}

/// Without `--config`, a command that is meant for the packaged service would act on `./data` unnoticed.
fn warn_of_default_data_dir(settings: &Settings) {
    const PACKAGED: &str = "/etc/framelane/framelane.toml";
    if settings.data_dir == Settings::default().data_dir && std::path::Path::new(PACKAGED).is_file()
    {
        errln!(
            "warning: using the data directory `{}`; for framelane.service, add `--config {PACKAGED}`",
            settings.data_dir.display()
        );
    }
}

fn report(result: anyhow::Result<ExitCode>) -> ExitCode {
    result.unwrap_or_else(|error| {
        errln!("framelane: {error:#}");
        ExitCode::FAILURE
    })
}

impl ConfigFlags {
    fn load(&self) -> Result<Settings, SettingsError> {
        Settings::load(self.config.as_deref(), std::env::vars())
    }
}

impl ServerFlags {
    fn load(&self) -> anyhow::Result<Settings> {
        let mut settings = self.config.load()?;
        if let Some(listen) = self.listen {
            settings.edge.listen = listen;
        }
        if let Some(data_dir) = &self.data_dir {
            settings.data_dir.clone_from(data_dir);
        }
        if let Some(roles) = &self.roles {
            settings.roles = roles
                .iter()
                .map(|role| serde_json::from_value(role.as_str().into()))
                .collect::<Result<_, _>>()
                .map_err(|_| anyhow::anyhow!("--roles takes edge, coordinator and render"))?;
        }
        settings.validate()?;
        Ok(settings)
    }
}

fn start_logging(log: &crate::settings::Log) -> anyhow::Result<()> {
    use crate::settings::LogFormat as Wanted;
    use crate::telemetry::{LogFormat, start_logging};
    let format = match log.format {
        Wanted::Text => LogFormat::Text,
        Wanted::Json => LogFormat::Json,
    };
    Ok(start_logging(format, &log.filter)?)
}

/// The text of the JSON `file`, or of standard input for `-`, as UTF-8.
fn read(file: &std::path::Path) -> anyhow::Result<Vec<u8>> {
    use anyhow::Context;
    use framelane_composition::charset::{TextFile, UTF_8};
    use std::io::Read;
    let mut bytes = Vec::new();
    if file.as_os_str() == "-" {
        io::stdin()
            .read_to_end(&mut bytes)
            .context("failed to read stdin")?;
    } else {
        bytes =
            std::fs::read(file).with_context(|| format!("failed to read `{}`", file.display()))?;
    }
    let advice = || format!("failed to read `{}`; save it as UTF-8", file.display());
    let decoded = TextFile::read(&bytes, Some(UTF_8)).with_context(advice)?;
    match decoded.damaged_line {
        Some(line) => Err(anyhow::anyhow!("line {line} has invalid bytes").context(advice())),
        None => Ok(decoded.text.into_bytes()),
    }
}
