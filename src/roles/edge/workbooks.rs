//! Converts Excel workbooks in a child process, `framelane worker --workbook`. A file of a few KiB can make the parser
//! allocate or compute without bound, so the kernel limits both, whatever `render.sandbox` says. The child also enters the
//! workers' sandbox before it reads the file.
//!
//! The child's stdin has a `Request` as one line of JSON, then the file. Its stdout has the encoded `Conversion`.

use std::io::{self, BufRead as _, Read as _, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use cluster::codec;
use framelane_template::{SheetCsv, SheetOptions, WorkbookError, workbook_to_csv};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt as _;

use crate::edge::WorkbookConverter;
use crate::worker::program::{self, bounded};
use crate::worker::sandbox::{self, Mode, Policy};
use crate::worker::settings::inherited_variables;

/// Private memory of the child, in bytes.
const MEMORY: u64 = 256 << 20;
/// CPU time rather than elapsed time, so that the result does not depend on the machine's load.
const CPU_SECONDS: u64 = 15;
/// For a child that gets no CPU.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Bytes of stdout: the largest sheet with its notes, and 16 MiB for the names of the others.
const MAX_OUTPUT: u64 = 48 << 20;
/// Bytes of stderr.
const MAX_MESSAGES: u64 = 64 << 10;
/// The exit code of a Rust program that panics.
const PANICKED: i32 = 101;

type Conversion = Result<SheetCsv, WorkbookError>;

#[derive(Serialize, Deserialize)]
struct Request {
    options: SheetOptions,
    directory: Option<String>,
    cpu_seconds: u64,
    sandbox: Mode,
}

/// Starts one process for each conversion. Callers bound how many run concurrently.
#[derive(Debug, Clone)]
pub struct Converter {
    /// The executable, usually [`program::OWN`].
    pub program: PathBuf,
    /// The limit of a conversion's CPU time.
    pub cpu_seconds: u64,
    /// That of a local workbook. A cell that names a file in it keeps that path instead of its link.
    pub directory: Option<String>,
    /// `render.sandbox`.
    pub sandbox: Mode,
}

impl Converter {
    /// A converter with the default limits.
    pub fn new(program: impl Into<PathBuf>) -> Self {
        Self {
            program: program.into(),
            cpu_seconds: CPU_SECONDS,
            directory: None,
            sandbox: Mode::Auto,
        }
    }

    /// Converts one sheet. Dropping the future kills the process.
    ///
    /// # Errors
    /// See [`WorkbookError`].
    pub async fn convert(&self, file: &[u8], options: &SheetOptions) -> Conversion {
        match tokio::time::timeout(TIMEOUT, self.run(file, options)).await {
            Ok(Ok(conversion)) => conversion,
            Ok(Err(error)) => Err(WorkbookError::Process(error.to_string())),
            Err(_) => Err(exceeded(&format!("{} s", TIMEOUT.as_secs()))),
        }
    }

    async fn run(&self, file: &[u8], options: &SheetOptions) -> io::Result<Conversion> {
        let mut request = serde_json::to_vec(&Request {
            options: options.clone(),
            directory: self.directory.clone(),
            cpu_seconds: self.cpu_seconds,
            sandbox: self.sandbox,
        })?;
        request.push(b'\n');
        let mut command = program::command(&self.program, "--workbook", inherited_variables());
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        // The kernel kills the child when the thread that started it exits, which an idle blocking thread does.
        let mut child = tokio::spawn(async move { command.spawn() }).await??;
        let stdin = child.stdin.take();
        // If it stops reading, its exit status says why.
        let feed = async {
            let mut stdin = stdin?;
            stdin.write_all(&request).await.ok()?;
            stdin.write_all(file).await.ok()
        };
        let (_, output, messages) = tokio::join!(
            feed,
            bounded(child.stdout.take(), MAX_OUTPUT),
            bounded(child.stderr.take(), MAX_MESSAGES),
        );
        let status = child.wait().await?;
        if output.len() as u64 == MAX_OUTPUT {
            return Ok(Err(exceeded(&format!("{} MiB of text", MAX_OUTPUT >> 20))));
        }
        if !status.success() {
            return Ok(Err(
                self.explain(status, &String::from_utf8_lossy(&messages))
            ));
        }
        codec::decode(&output).map_err(io::Error::other)
    }

    /// The error of a child that has failed with `status`, and has written `messages` to stderr.
    fn explain(&self, status: ExitStatus, messages: &str) -> WorkbookError {
        match (status.signal(), status.code()) {
            (Some(libc::SIGXCPU), _) => exceeded(&format!("{} s of CPU time", self.cpu_seconds)),
            (Some(libc::SIGABRT), _) if messages.contains("memory allocation of") => {
                out_of_memory()
            }
            (Some(libc::SIGABRT), _) | (_, Some(PANICKED)) => {
                WorkbookError::unreadable("the parser crashed")
            }
            (Some(libc::SIGKILL), _) => WorkbookError::Process(
                "it was killed by SIGKILL, probably because the machine ran out of memory"
                    .to_owned(),
            ),
            _ => WorkbookError::Process(format!("{status}: {:.1000}", messages.trim())),
        }
    }
}

impl WorkbookConverter for Converter {
    fn to_csv<'a>(
        &'a self,
        file: &'a [u8],
        options: &'a SheetOptions,
    ) -> BoxFuture<'a, Result<SheetCsv, WorkbookError>> {
        Box::pin(self.convert(file, options))
    }
}

fn exceeded(limit: &str) -> WorkbookError {
    WorkbookError::TooLarge(format!(
        "converting the workbook exceeds the limit of {limit}"
    ))
}

fn out_of_memory() -> WorkbookError {
    exceeded(&format!("{} MiB of memory", MEMORY >> 20))
}

/// Runs `framelane worker --workbook`.
///
/// # Errors
/// When a pipe breaks, the limits cannot be set, or a required layer of the sandbox is missing.
pub fn respond() -> anyhow::Result<()> {
    framelane_sandbox::ignore_requests_to_stop();
    framelane_sandbox::close_inherited();
    let mut input = io::stdin().lock();
    let mut line = String::new();
    input.read_line(&mut line)?;
    let request: Request = serde_json::from_str(&line)?;
    let confined = sandbox::confine(&Policy {
        mode: request.sandbox,
        ..Policy::default()
    })?;
    framelane_sandbox::limit(MEMORY, request.cpu_seconds)?;
    confined.seal()?;
    let mut file = Vec::new();
    let conversion = match input.read_to_end(&mut file) {
        Ok(_) => {
            file.shrink_to_fit();
            let directory = request.directory.as_deref().map(Path::new);
            // Landlock does not restrict `stat`, so the directory needs no rule.
            let is_file = |name: &str| directory.is_some_and(|path| path.join(name).is_file());
            workbook_to_csv(&file, &request.options, &is_file)
        }
        Err(error) if error.kind() == io::ErrorKind::OutOfMemory => Err(out_of_memory()),
        Err(error) => return Err(error.into()),
    };
    let mut output = io::stdout().lock();
    output.write_all(&codec::encode(&conversion)?)?;
    Ok(output.flush()?)
}
