//! What a service manager needs. `make stack-test` has the real one.

use std::fs;
use std::os::unix::fs::{chown, symlink};
use std::process::Command;

use anyhow::{Result, ensure};

use crate::support::server::{cli, shared_turn};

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
