//! Finds graphics cards that the kernel has but Vulkan cannot use.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

const MESA: &str = "install mesa-vulkan-drivers; in a container, pass /dev/dri";
/// PCI vendor ID, name and advice. Other vendors make server management chips and emulated displays.
const VENDORS: [(&str, &str, &str); 3] = [
    (
        "0x10de",
        "NVIDIA",
        "install the NVIDIA driver with its Vulkan ICD; a container needs the NVIDIA runtime \
         (`--runtime nvidia --gpus all`, or `runtimeClassName: nvidia`) or a CDI device \
         (`--device nvidia.com/gpu=all`), because `--gpus` alone may not mount the ICD",
    ),
    ("0x1002", "AMD", MESA),
    ("0x8086", "Intel", MESA),
];

/// A warning for each unusable card of the system under `root`.
pub(super) fn unusable(root: &Path, has_adapter: bool) -> Vec<String> {
    let denied = denied(root, |device| {
        File::options().read(true).write(true).open(device)
    });
    // A container that is given one card sees the host's others in sysfs.
    if has_adapter || !denied.is_empty() {
        return denied;
    }
    let warnings = entries(&root.join("sys/bus/pci/devices")).filter_map(|(address, path)| {
        let has = |file, prefix| {
            fs::read_to_string(path.join(file)).is_ok_and(|text| text.starts_with(prefix))
        };
        let (_, vendor, advice) = VENDORS
            .into_iter()
            .find(|(id, ..)| has("class", "0x03") && has("vendor", *id))?;
        Some(format!(
            "the {vendor} GPU at {address} has no Vulkan adapter: {advice}"
        ))
    });
    warnings.collect()
}

/// Whether the system under `root` has the device node of any GPU: DRM, NVIDIA, Tegra, WSL, Mali or Adreno.
pub(super) fn has_device(root: &Path) -> bool {
    const PREFIXES: [&str; 6] = ["dri", "nvidia", "nvhost", "dxg", "mali", "kgsl"];
    entries(&root.join("dev"))
        .any(|(name, _)| PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
}

fn denied(root: &Path, open: impl Fn(&Path) -> io::Result<File>) -> Vec<String> {
    let devices = entries(&root.join("dev/dri")).chain(entries(&root.join("dev")));
    devices
        .filter(|(name, _)| name.starts_with("renderD") || name == "nvidiactl")
        .filter(|(_, path)| open(path).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied))
        .map(|(_, path)| {
            format!(
                "no permission to open the GPU {}: add this user to group {} (usually `render` or `video`)",
                path.display(),
                path.metadata().map_or(0, |metadata| metadata.gid())
            )
        })
        .collect()
}

fn entries(directory: &Path) -> impl Iterator<Item = (String, PathBuf)> + use<> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.map(|entry| {
        (
            entry.file_name().to_string_lossy().into_owned(),
            entry.path(),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_card_without_a_driver_or_permission_is_reported() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        for (address, class, vendor) in [
            ("0000:01:00.0", "0x030200\n", "0x10de\n"),
            ("0000:01:00.1", "0x040300\n", "0x10de\n"),
            ("0000:02:00.0", "0x030000\n", "0x1a03\n"),
        ] {
            let device = root.join("sys/bus/pci/devices").join(address);
            fs::create_dir_all(&device).unwrap();
            fs::write(device.join("class"), class).unwrap();
            fs::write(device.join("vendor"), vendor).unwrap();
        }
        fs::create_dir_all(root.join("dev/shm")).unwrap();
        assert!(!has_device(root));
        fs::create_dir_all(root.join("dev/dri")).unwrap();
        assert!(has_device(root));
        for name in ["dev/dri/card0", "dev/dri/renderD128"] {
            fs::write(root.join(name), "").unwrap();
        }
        let [warning] = &unusable(root, false)[..] else {
            panic!("expected one warning")
        };
        assert!(warning.contains("NVIDIA GPU at 0000:01:00.0"), "{warning}");
        assert!(warning.contains("--runtime nvidia"), "{warning}");
        assert!(unusable(root, true).is_empty());
        let [warning] = &denied(root, |_| Err(ErrorKind::PermissionDenied.into()))[..] else {
            panic!("expected one warning")
        };
        assert!(warning.contains("renderD128: add this user"), "{warning}");
    }
}
