//! The plugins of the selectable codecs, and which of their elements belongs to a GPU.

use std::fs;
use std::path::Path;

use gstreamer as gst;

use crate::MediaError;
use crate::codec_frames::Implementation;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Plugin {
    Nvcodec,
    Va,
    Openh264,
}

impl Plugin {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Nvcodec => "nvcodec",
            Self::Va => "va",
            Self::Openh264 => "openh264",
        }
    }

    /// The implementation of a codec from `plugin`, or of a default one.
    pub(super) const fn implementation(plugin: Option<Self>) -> Implementation {
        match plugin {
            None => Implementation::Software,
            Some(Self::Nvcodec) => Implementation::Nvidia,
            Some(Self::Va) => Implementation::Va,
            Some(Self::Openh264) => Implementation::Openh264,
        }
    }

    /// Finds the element for `codec` on the GPU at the PCI address `gpu`, or else on the plugin's first device.
    /// `role` is `enc` or `dec`.
    pub(super) fn find(
        self,
        codec: &str,
        role: &str,
        gpu: Option<&str>,
    ) -> Result<gst::ElementFactory, MediaError> {
        // Loading registers the elements of the devices that this process can open. The registry cache may be stale.
        let is_installed = gst::Plugin::load_by_name(self.name()).is_ok();
        let has_one_device = self == Self::Nvcodec
            && std::env::var("CUDA_VISIBLE_DEVICES").is_ok_and(|devices| !devices.contains(','));
        let device = gpu
            .filter(|_| !has_one_device)
            .and_then(|address| self.device(Path::new("/"), address));
        let names: Vec<String> = device
            .as_deref()
            .into_iter()
            .chain([""])
            .flat_map(|device| self.element_names(codec, role, device))
            .collect();
        let found = names
            .iter()
            .filter_map(|name| gst::ElementFactory::find(name))
            .find(|factory| factory.create().build().is_ok());
        found.ok_or_else(|| {
            let advice = if is_installed {
                self.advice()
            } else {
                "install the package gstreamer1.0-plugins-bad"
            };
            let setting = if role == "enc" { "encoder" } else { "decoder" };
            MediaError::Engine(format!(
                "render.{setting} needs the GStreamer element `{}`, which is missing: {advice}; \
                 or set render.{setting} to \"auto\"",
                names.join("` or `")
            ))
        })
    }

    const fn advice(self) -> &'static str {
        match self {
            Self::Nvcodec => {
                "it needs a GPU that supports the codec, the NVIDIA driver with libcuda, \
                 libnvidia-encode and libnvcuvid (in a container, `compute,video` in \
                 NVIDIA_DRIVER_CAPABILITIES), access to /dev/nvidia* and a free NVENC session; \
                 `framelane doctor --qualify` tells whether the sandbox is at fault"
            }
            Self::Va => {
                "it needs a GPU that supports the codec, a VA-API driver \
                 (intel-media-va-driver-non-free or mesa-va-drivers) and access to \
                 /dev/dri/renderD* (the `render` group)"
            }
            Self::Openh264 => "install the libopenh264 that gstreamer1.0-plugins-bad was built for",
        }
    }

    /// Names in order of preference. `device` is empty for the first device.
    fn element_names(self, codec: &str, role: &str, device: &str) -> Vec<String> {
        match (self, role) {
            // The current implementations took over the plain names: decoders in GStreamer 1.24, encoders in 1.26.
            (Self::Nvcodec, "enc") => vec![
                format!("nvcuda{codec}{device}enc"),
                format!("nv{codec}{device}enc"),
            ],
            (Self::Nvcodec, _) => vec![
                format!("nv{codec}sl{device}dec"),
                format!("nv{codec}{device}dec"),
            ],
            // Some Intel GPUs have only the low-power entry point.
            (Self::Va, "enc") => vec![
                format!("va{device}{codec}enc"),
                format!("va{device}{codec}lpenc"),
            ],
            (Self::Va, _) => vec![format!("va{device}{codec}dec")],
            (Self::Openh264, _) => vec![format!("open{codec}{role}")],
        }
    }

    /// The part of element names that identifies the GPU at a PCI address.
    fn device(self, root: &Path, address: &str) -> Option<String> {
        match self {
            Self::Nvcodec => {
                // With `CUDA_DEVICE_ORDER=PCI_BUS_ID`, CUDA numbers the accessible cards by address.
                let cards = root.join("proc/driver/nvidia/gpus");
                let has_node = |card: &str| -> Option<bool> {
                    let text = fs::read_to_string(cards.join(card).join("information")).ok()?;
                    let minor = text
                        .lines()
                        .find_map(|line| line.strip_prefix("Device Minor:"))?;
                    root.join(format!("dev/nvidia{}", minor.trim()))
                        .try_exists()
                        .ok()
                };
                let index = sorted_entries(&cards)
                    .into_iter()
                    .filter(|card| has_node(card.as_str()) != Some(false))
                    .position(|card| card.eq_ignore_ascii_case(address))?;
                (index > 0).then(|| format!("device{index}"))
            }
            Self::Va => sorted_entries(&root.join("sys/bus/pci/devices").join(address).join("drm"))
                .into_iter()
                .find(|node| node.starts_with("renderD")),
            Self::Openh264 => None,
        }
    }
}

fn sorted_entries(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries
        .filter_map(|entry| entry.file_name().into_string().ok())
        .collect();
    names.sort();
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pci_address_selects_the_element_of_its_card() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        let write = |path: &str, text: &str| {
            fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            fs::write(root.join(path), text).unwrap();
        };
        for (bus, minor) in [("01", 2), ("02", 1), ("0a", 0)] {
            let path = format!("proc/driver/nvidia/gpus/0000:{bus}:00.0/information");
            write(&path, &format!("Model: \t T4\nDevice Minor: \t {minor}\n"));
        }
        // A container that was not given the second card.
        write("dev/nvidia0", "");
        write("dev/nvidia2", "");
        write("sys/bus/pci/devices/0000:0b:00.0/drm/card1", "");
        write("sys/bus/pci/devices/0000:0b:00.0/drm/renderD129", "");
        for (plugin, bus, role, expected) in [
            (Plugin::Nvcodec, "01", "enc", "nvcudah264enc nvh264enc"),
            (
                Plugin::Nvcodec,
                "0a",
                "enc",
                "nvcudah264device1enc nvh264device1enc",
            ),
            (
                Plugin::Nvcodec,
                "0a",
                "dec",
                "nvh264sldevice1dec nvh264device1dec",
            ),
            (Plugin::Va, "0b", "dec", "varenderD129h264dec"),
            (Plugin::Va, "01", "enc", "vah264enc vah264lpenc"),
        ] {
            let device = plugin.device(root, &format!("0000:{bus}:00.0"));
            let names = plugin.element_names("h264", role, &device.unwrap_or_default());
            assert_eq!(names.join(" "), expected);
        }
    }
}
