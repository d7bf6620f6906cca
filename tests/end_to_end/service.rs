//! What a service manager needs. `make stack-test` has the real one.

use std::fs;
use std::os::unix::fs::{chown, symlink};
use std::os::unix::net::UnixDatagram;
use std::process::Command;

use anyhow::{Result, ensure};

use crate::support::server::{cli, node, shared_turn};

/// Another user than root only checks that the commands work.
#[tokio::test]
async fn commands_of_root_leave_the_data_directory_to_its_owner() -> Result<()> {
    let turn = shared_turn().await?;
    let user = rustix::process::geteuid();
    let owner = if user.is_root() { 4321 } else { user.as_raw() };
    let data = turn.bench.file("data");
    fs::create_dir(&data)?;
    chown(&data, Some(owner), None)?;
    symlink(turn.bench.file("backup"), data.join("link"))?;
    let not_owned_by = |user: u32, name: &str| -> Result<String> {
        let found = Command::new("find")
            .arg(turn.bench.file(name))
            .args(["!", "-type", "l", "!", "-uid", &user.to_string()])
            .output()?;
        ensure!(found.status.success(), "{found:?}");
        Ok(String::from_utf8(found.stdout)?)
    };
    for line in [
        "keys create",
        "keys list",
        "rotate-signing-key",
        "cluster backup backup --from-disk",
        "cluster restore backup --replace",
    ] {
        let done = cli()
            .args(line.split(' '))
            .current_dir(turn.bench.file("."))
            .output()?;
        ensure!(done.status.success(), "{line}: {done:?}");
        assert_eq!(not_owned_by(owner, "data")?, "", "{line}");
    }
    assert_eq!(not_owned_by(user.as_raw(), "backup")?, "");
    Ok(())
}

#[tokio::test]
async fn only_a_bound_server_notifies_and_only_invalid_settings_end_the_restarts() -> Result<()> {
    let turn = shared_turn().await?;
    let directory = tempfile::tempdir()?;
    let path = directory.path().join("notify");
    let socket = UnixDatagram::bind(&path)?;
    socket.set_nonblocking(true)?;
    let server = node()
        .variable("NOTIFY_SOCKET", &path.to_string_lossy())
        .start()
        .await?;
    let mut message = [0; 7];
    socket.recv(&mut message)?;
    assert_eq!(&message, b"READY=1");

    let taken = server.api()?.edge().replace("http://", "");
    let secret = "s".repeat(40);
    for (settings, status) in [
        (None, 1),
        (Some("data_dri = 'a'".to_owned()), 78),
        (Some("media.fetches = 0".to_owned()), 78),
        (Some(format!("edge.listen = '{taken}'")), 1),
        (
            Some(format!(
                "edge.listen = '127.0.0.1:0'\ncluster = {{ secret = '{secret}', listen = '{taken}' }}"
            )),
            1,
        ),
    ] {
        if let Some(text) = settings {
            fs::write(turn.bench.file("a.toml"), text)?;
        }
        let mut command = cli();
        command
            .args(["serve", "--config", "a.toml"])
            .current_dir(turn.bench.file("."));
        assert_eq!(
            command.env_remove("NOTIFY_SOCKET").output()?.status.code(),
            Some(1)
        );
        let done = command.env("NOTIFY_SOCKET", &path).output()?;
        assert_eq!(done.status.code(), Some(status), "{done:?}");
        assert!(socket.recv(&mut message).is_err(), "{done:?}");
    }
    Ok(())
}
