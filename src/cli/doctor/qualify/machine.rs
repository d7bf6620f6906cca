//! What a report says about the machine, and what it must not.

use serde::Serialize;

use crate::settings::Settings;

/// Versions and capacity.
#[derive(Debug, Serialize)]
pub(super) struct Machine {
    framelane: &'static str,
    os: Option<String>,
    kernel: String,
    architecture: &'static str,
    cpu: Option<String>,
    cores: usize,
    memory_mib: u64,
    nvidia_driver: Option<String>,
}

impl Machine {
    pub(super) fn read() -> Self {
        Self {
            framelane: env!("CARGO_PKG_VERSION"),
            os: field("/etc/os-release", "PRETTY_NAME"),
            kernel: anonymous(&rustix::system::uname().release().to_string_lossy()),
            architecture: std::env::consts::ARCH,
            cpu: field("/proc/cpuinfo", "model name"),
            cores: std::thread::available_parallelism().map_or(1, usize::from),
            memory_mib: Settings::machine_memory() >> 20,
            nvidia_driver: field("/sys/module/nvidia/version", ""),
        }
    }
}

/// The value on the first line of `file` that starts with `name`.
fn field(file: &str, name: &str) -> Option<String> {
    let text = std::fs::read_to_string(file).ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix(name))?;
    Some(value.trim_matches([' ', '\t', ':', '=', '"']).to_owned())
}

/// `text`, such as a driver's output, without the host name and the home directory. Workers get no secrets to print.
pub(super) fn anonymous(text: &str) -> String {
    let home = std::env::var("HOME").unwrap_or_default();
    without(
        text,
        &rustix::system::uname().nodename().to_string_lossy(),
        &home,
    )
}

fn without(text: &str, host: &str, home: &str) -> String {
    let short_host = host.split('.').next().unwrap_or(host);
    let text = replace_word(text, home.trim_end_matches('/'), "~");
    let text = replace_word(&text, host, "HOST");
    replace_word(&text, short_host, "HOST")
}

fn replace_word(text: &str, word: &str, replacement: &str) -> String {
    let mut replaced = text.to_owned();
    for (start, _) in text.rmatch_indices(word).filter(|_| !word.is_empty()) {
        let end = start + word.len();
        if !text[..start].ends_with(char::is_alphanumeric)
            && !text[end..].starts_with(char::is_alphanumeric)
        {
            replaced.replace_range(start..end, replacement);
        }
    }
    replaced
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_host_name_and_the_home_directory_are_removed_as_whole_words() {
        let text = "enc.example.com: the encoder of enc cannot read /home/ops/.cache";
        assert_eq!(
            without(text, "enc.example.com", "/home/ops/"),
            "HOST: the encoder of HOST cannot read ~/.cache"
        );
        assert_eq!(without(text, "", "/"), text);
    }
}
