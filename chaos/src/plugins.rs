//! A node on a machine that lacks one of `GStreamer`'s plugins.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use crate::node::NodeOptions;

/// Gives `options` the machine's plugins except `plugin`, such as `vpx`. They are linked in the empty `directory`.
///
/// # Errors
/// When the machine does not have that plugin.
pub async fn without(options: NodeOptions, plugin: &str, directory: &Path) -> Result<NodeOptions> {
    let query = tokio::process::Command::new("pkg-config")
        .args(["--variable=pluginsdir", "gstreamer-1.0"])
        .output();
    let installed = String::from_utf8(query.await.context("failed to run pkg-config")?.stdout)?;
    let plugins = directory.join("plugins");
    std::fs::create_dir_all(&plugins)?;
    let mut is_left_out = false;
    for entry in std::fs::read_dir(installed.trim())? {
        let entry = entry?;
        if entry.file_name() == format!("libgst{plugin}.so").as_str() {
            is_left_out = true;
        } else {
            std::os::unix::fs::symlink(entry.path(), plugins.join(entry.file_name()))?;
        }
    }
    ensure!(is_left_out, "the plugin {plugin} is not installed");
    Ok(options
        .variable("GST_PLUGIN_SYSTEM_PATH_1_0", &plugins.to_string_lossy())
        // Other nodes must not be seeded with its plugin registry.
        .variable("XDG_CACHE_HOME", &directory.join("cache").to_string_lossy())
        .with_own_self_test())
}
