//! The worker process as its parent sees it: `framelane worker` over real pipes.

use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use actors::protocol::{FromWorker, VERSION, read_message};
use rustix::process::{Pid, Signal, kill_process};

use crate::support::binary::binary;

fn worker() -> Child {
    Command::new(binary())
        .arg("worker")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("the worker starts")
}

fn ready(child: &mut Child) {
    let output = child.stdout.as_mut().expect("its stdout is a pipe");
    let first: Option<FromWorker> = read_message(output).expect("a message");
    assert_eq!(first, Some(FromWorker::Ready { version: VERSION }));
}

/// Whether it ended well, within a deadline.
fn ended_well(mut child: Child) -> bool {
    let deadline = Instant::now() + Duration::from_secs(120);
    loop {
        if let Some(status) = child.try_wait().expect("its status") {
            return status.success();
        }
        if Instant::now() > deadline {
            child.kill().expect("it can be killed");
            panic!("the worker did not end");
        }
        std::thread::park_timeout(Duration::from_millis(10));
    }
}

#[test]
fn a_worker_ends_when_its_stdin_closes() {
    let mut child = worker();
    ready(&mut child);
    drop(child.stdin.take());
    assert!(ended_well(child));
}

#[test]
fn a_worker_outlives_what_asks_its_server_to_stop() {
    let mut child = worker();
    ready(&mut child);
    let pid = i32::try_from(child.id()).ok().and_then(Pid::from_raw);
    for signal in [Signal::TERM, Signal::INT] {
        kill_process(pid.expect("its pid"), signal).expect("it can be signalled");
    }
    drop(child.stdin.take());
    assert!(ended_well(child));
}

#[test]
fn a_worker_that_is_sent_garbage_ends_with_an_error() {
    let mut child = worker();
    ready(&mut child);
    let mut input = child.stdin.take().expect("its stdin is a pipe");
    input
        .write_all(b"GET / HTTP/1.1\r\n\r\n")
        .expect("it reads");
    assert!(!ended_well(child));
}

#[cfg(feature = "gst")]
#[test]
fn a_worker_without_its_encoder_exits_instead_of_reporting_ready() {
    let mut settings = framelane::worker::WorkerSettings::from_environment().expect("the defaults");
    settings.codecs.encoder =
        framelane::media::VideoEncoder::from_setting("nvenc").expect("an encoder");
    let ended = Command::new(binary())
        .arg("worker")
        .envs(settings.environment())
        .env("CUDA_VISIBLE_DEVICES", "-1")
        .stdin(Stdio::null())
        .output()
        .expect("the worker starts");
    assert!(
        !ended.status.success() && ended.stdout.is_empty(),
        "{ended:?}"
    );
    assert!(
        String::from_utf8_lossy(&ended.stderr).contains("nvh264enc"),
        "{ended:?}"
    );
}
