//! The files layer: Landlock rules for this process. Everything that is not named here cannot
//! be opened, made, renamed or removed; TCP and signals to others are refused too where the kernel
//! is new enough.
//!
//! Landlock does not watch `stat`, `chmod`, `chown`, `utimes` and extended attributes: the
//! system calls layer refuses those that change something.

use std::env;
use std::path::{Path, PathBuf};

use landlock::{
    ABI, Access, AccessFs, AccessNet, BitFlags, LandlockStatus, Ruleset, RulesetAttr,
    RulesetCreated, RulesetCreatedAttr, RulesetError, RulesetStatus, Scope, path_beneath_rules,
};

use rustix::fs::{Mode, OFlags};

use super::Policy;

/// The newest version whose rights are known here; an older kernel gives what it has.
const KNOWN: ABI = ABI::V6;

/// Where libraries, their plugins and their data are.
const LIBRARIES: [&str; 7] = [
    "/usr",
    "/lib",
    "/lib64",
    "/lib32",
    "/opt",
    "/nix/store",
    "/gnu/store",
];

/// What loaders and drivers read: which libraries there are, which cards, which processor.
const READABLE: [&str; 26] = [
    "/etc/ld.so.cache",
    "/etc/ld.so.preload",
    "/etc/vulkan",
    "/etc/xdg/vulkan",
    "/etc/egl",
    "/etc/glvnd",
    "/etc/drirc",
    "/etc/nvidia",
    "/etc/localtime",
    "/proc/self",
    "/proc/cpuinfo",
    "/proc/meminfo",
    "/proc/stat",
    "/proc/version",
    "/proc/devices",
    "/proc/modules",
    "/proc/sys/vm/mmap_min_addr",
    "/proc/filesystems",
    "/proc/sys/vm/overcommit_memory",
    "/proc/driver/nvidia",
    "/sys/devices",
    "/sys/class",
    "/sys/bus",
    "/sys/dev",
    "/sys/module",
    "/dev/random",
];

/// Devices to read and write; `nvidia*` are found by name.
const DEVICES: [&str; 8] = [
    "/dev/null",
    "/dev/zero",
    "/dev/full",
    "/dev/urandom",
    "/dev/dri",
    // The GPU of WSL 2.
    "/dev/dxg",
    "/dev/kfd",
    "/dev/nvidia-caps",
];

/// Variables that lead to libraries in other places.
const LIBRARY_VARIABLES: [&str; 11] = [
    "LD_LIBRARY_PATH",
    "GST_PLUGIN_PATH",
    "GST_PLUGIN_PATH_1_0",
    "GST_PLUGIN_SYSTEM_PATH",
    "GST_PLUGIN_SYSTEM_PATH_1_0",
    "LIBGL_DRIVERS_PATH",
    "LIBVA_DRIVERS_PATH",
    "VK_LAYER_PATH",
    "VK_ADD_LAYER_PATH",
    "VK_IMPLICIT_LAYER_PATH",
    "VK_ADD_IMPLICIT_LAYER_PATH",
];

/// Variables that list Vulkan driver manifests, or directories of them.
const DRIVER_VARIABLES: [&str; 3] = ["VK_DRIVER_FILES", "VK_ADD_DRIVER_FILES", "VK_ICD_FILENAMES"];

/// Confines this process, which must have one thread.
pub(super) fn restrict(policy: &Policy) -> Result<String, String> {
    let status = ruleset(policy)
        .and_then(|rules| rules.no_new_privs(true).restrict_self())
        .map_err(|error| format!("Landlock: {error}"))?;
    match (status.ruleset, status.landlock) {
        (
            RulesetStatus::FullyEnforced | RulesetStatus::PartiallyEnforced,
            LandlockStatus::Available { effective_abi, .. },
        ) => {
            let version = effective_abi as u32;
            let mut detail = format!("Landlock ABI {version}");
            if version < ABI::V4 as u32 {
                detail.push_str(", without network rules");
            } else if version < ABI::V6 as u32 {
                detail.push_str(", without signal scoping");
            }
            Ok(detail)
        }
        (_, LandlockStatus::NotEnabled) => {
            Err("the kernel has Landlock, but it was not enabled at boot".to_owned())
        }
        _ => Err("the kernel does not support Landlock".to_owned()),
    }
}

fn ruleset(policy: &Policy) -> Result<RulesetCreated, RulesetError> {
    let read = AccessFs::ReadFile | AccessFs::ReadDir;
    let device = AccessFs::ReadFile | AccessFs::WriteFile | AccessFs::IoctlDev;
    Ruleset::default()
        .handle_access(AccessFs::from_all(KNOWN))?
        .handle_access(AccessNet::from_all(KNOWN))?
        .scope(Scope::from_all(KNOWN))?
        .create()?
        // Without the right to execute: nothing is started, and mapping code needs none.
        .add_rules(path_beneath_rules(libraries(), read))?
        .add_rules(path_beneath_rules(readable(policy), read))?
        .add_rules(path_beneath_rules(&policy.fonts, AccessFs::ReadFile))?
        .add_rules(path_beneath_rules(devices(), device | AccessFs::ReadDir))?
        .add_rules(path_beneath_rules(
            policy.cuda.then(|| pinned("/proc/self/task")),
            AccessFs::WriteFile | AccessFs::Truncate,
        ))?
        .add_rules(path_beneath_rules(&policy.output, working()))
}

/// Confines this thread and the processes that it starts.
pub(super) fn restrict_launcher(program: &Path, directory: &Path) -> Result<(), RulesetError> {
    let program = program
        .canonicalize()
        .unwrap_or_else(|_| program.to_owned());
    let mut installed = libraries();
    // A relocatable installation has its libraries beside `bin`, and Homebrew's are in its prefix.
    installed.extend(program.parent().map(|bin| bin.with_file_name("lib")));
    installed.extend(["/bin", "/home/linuxbrew/.linuxbrew", "/etc/ld.so.cache"].map(PathBuf::from));
    installed.push(program);
    Ruleset::default()
        .handle_access(AccessFs::from_all(KNOWN))?
        .scope(Scope::from_all(KNOWN))?
        .create()?
        .add_rules(path_beneath_rules(installed, AccessFs::from_read(KNOWN)))?
        .add_rules(path_beneath_rules(
            ["/dev/null", "/dev/urandom"],
            AccessFs::ReadFile | AccessFs::WriteFile,
        ))?
        .add_rules(path_beneath_rules([directory], working()))?
        .restrict_self()?;
    Ok(())
}

/// For the directory of outputs: files, and nothing that could lead elsewhere. No links, no
/// directories, and nothing moved in or out.
fn working() -> BitFlags<AccessFs> {
    AccessFs::ReadFile
        | AccessFs::ReadDir
        | AccessFs::WriteFile
        | AccessFs::Truncate
        | AccessFs::MakeReg
        | AccessFs::RemoveFile
}

/// Keeps a kernel entry open for the life of the process. A rule applies to an inode, and under memory pressure procfs
/// replaces those that nothing keeps open.
fn pinned(path: &str) -> PathBuf {
    std::mem::forget(rustix::fs::open(
        path,
        OFlags::PATH | OFlags::CLOEXEC,
        Mode::empty(),
    ));
    path.into()
}

fn paths_in(variables: &[&str]) -> Vec<PathBuf> {
    let values = variables.iter().filter_map(env::var_os);
    values
        .flat_map(|value| env::split_paths(&value).collect::<Vec<_>>())
        .collect()
}

/// Vulkan driver manifests that the environment points to, and the libraries that they name.
fn vulkan_drivers() -> Vec<PathBuf> {
    let mut manifests = paths_in(&DRIVER_VARIABLES);
    manifests.extend(
        paths_in(&["XDG_DATA_DIRS"])
            .iter()
            .map(|data| data.join("vulkan/icd.d")),
    );
    let entries = manifests
        .clone()
        .into_iter()
        .flat_map(std::fs::read_dir)
        .flatten()
        .flatten();
    manifests.extend(
        entries
            .map(|entry| entry.path())
            .filter(|path| path.extension().is_some_and(|end| end == "json")),
    );
    let library = |manifest: &PathBuf| {
        let json: serde_json::Value =
            serde_json::from_slice(&std::fs::read(manifest).ok()?).ok()?;
        Some(
            manifest
                .parent()?
                .join(json["ICD"]["library_path"].as_str()?),
        )
        .filter(|path| path.is_file())
    };
    let libraries: Vec<_> = manifests.iter().filter_map(library).collect();
    [manifests, libraries].concat()
}

fn libraries() -> Vec<PathBuf> {
    let named = paths_in(&LIBRARY_VARIABLES)
        .into_iter()
        .chain(vulkan_drivers());
    let mut places: Vec<_> = LIBRARIES.iter().map(PathBuf::from).collect();
    // Relative or empty entries would open the working directory to it.
    places.extend(named.filter(|path| path.is_absolute() && path != Path::new("/")));
    places
}

fn readable(policy: &Policy) -> Vec<PathBuf> {
    let mut places = Vec::from(READABLE.map(pinned));
    places.extend(policy.input.clone());
    places.extend(policy.registry.clone());
    places.extend(policy.readable.clone());
    places
}

fn devices() -> Vec<PathBuf> {
    let mut places: Vec<_> = DEVICES.iter().map(PathBuf::from).collect();
    let entries = std::fs::read_dir("/dev").into_iter().flatten().flatten();
    let cards = entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(b"nvidia"));
    places.extend(cards.map(|entry| entry.path()));
    places
}

#[cfg(test)]
#[path = "../../tests/support/skip.rs"]
#[expect(unreachable_pub, reason = "it is public in `test-support`")]
mod skip;

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::sync::Barrier;

    use super::*;

    /// The test repeats itself with a private `/proc`, whose remount evicts its dentries as memory pressure does.
    #[test]
    fn rules_outlast_the_dentries_of_proc() {
        const INSIDE: &str = "FRAMELANE_TEST_PRIVATE_PROC";
        if env::var_os(INSIDE).is_none() {
            let unshare = || {
                let mut command = Command::new("unshare");
                command.args(["--map-root-user", "--pid", "--fork", "--mount-proc"]);
                command
            };
            if !unshare()
                .arg("true")
                .status()
                .is_ok_and(|status| status.success())
            {
                return skip::report("cannot mount a private /proc");
            }
            let output = unshare()
                .arg(env::current_exe().unwrap())
                .arg("rules_outlast_the_dentries_of_proc")
                .env(INSIDE, "1")
                .output()
                .unwrap();
            let text = String::from_utf8_lossy(&output.stdout);
            return assert!(text.contains("ok. 1 passed"), "{text}");
        }
        let step = Barrier::new(2);
        std::thread::scope(|scope| {
            scope.spawn(|| {
                drop(restrict(&Policy::default()));
                step.wait();
                step.wait();
                for path in [
                    "/proc/devices",
                    "/proc/self/maps",
                    "/proc/sys/vm/mmap_min_addr",
                ] {
                    std::fs::File::open(path).expect(path);
                }
            });
            step.wait();
            let remount = Command::new("mount")
                .args(["-o", "remount", "/proc"])
                .status();
            step.wait();
            assert!(remount.unwrap().success());
        });
    }

    #[test]
    fn a_readable_file_is_read_only_and_does_not_open_its_directory() {
        let directory = tempfile::tempdir().unwrap();
        let model = directory.path().join("model");
        let other = directory.path().join("other");
        std::fs::write(&model, "").unwrap();
        std::fs::write(&other, "").unwrap();
        let thread = std::thread::spawn(move || {
            let policy = Policy {
                readable: vec![model.clone()],
                ..Policy::default()
            };
            let is_confined = restrict(&policy).is_ok();
            assert!(std::fs::read(&model).is_ok());
            assert_eq!(std::fs::write(&model, "").is_err(), is_confined);
            assert_eq!(std::fs::read(&other).is_err(), is_confined);
        });
        thread.join().unwrap();
    }

    #[test]
    fn only_cuda_may_write_thread_names() {
        for cuda in [false, true] {
            // Landlock confines only the calling thread.
            let thread = std::thread::spawn(move || {
                let is_confined = restrict(&Policy {
                    cuda,
                    ..Policy::default()
                })
                .is_ok();
                assert_eq!(
                    std::fs::write("/proc/thread-self/comm", "cuda").is_ok(),
                    cuda || !is_confined
                );
            });
            thread.join().unwrap();
        }
    }
}
