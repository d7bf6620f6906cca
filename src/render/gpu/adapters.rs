//! Enumeration of Vulkan adapters.

use ash::vk;

use crate::{Adapter, AdapterKind};

/// The descriptions and handles of all adapters, both by [`Adapter::index`].
pub(crate) fn enumerate() -> (Vec<Adapter>, Vec<wgpu::Adapter>) {
    let mut description = wgpu::InstanceDescriptor::new_without_display_handle();
    description.backends = wgpu::Backends::VULKAN;
    let instance = wgpu::Instance::new(description);
    let mut handles = pollster::block_on(instance.enumerate_adapters(wgpu::Backends::VULKAN));
    handles.sort_by_cached_key(|handle| (kind(&handle.get_info()), pci_address(handle)));
    (handles.iter().enumerate().map(describe).collect(), handles)
}

fn describe((index, handle): (usize, &wgpu::Adapter)) -> Adapter {
    let info = handle.get_info();
    let kind = kind(&info);
    Adapter {
        index,
        kind,
        memory: video_memory(handle).filter(|_| kind == AdapterKind::Discrete),
        fingerprint: fingerprint(&info),
        name: info.name,
        driver: info.driver,
        pci_address: pci_address(handle),
    }
}

pub(super) fn fingerprint(info: &wgpu::AdapterInfo) -> String {
    format!(
        "{:?}; {}; {:04x}:{:04x}; {}; {}",
        info.backend, info.name, info.vendor, info.device, info.driver, info.driver_info
    )
}

fn kind(info: &wgpu::AdapterInfo) -> AdapterKind {
    match info.device_type {
        wgpu::DeviceType::DiscreteGpu => AdapterKind::Discrete,
        wgpu::DeviceType::IntegratedGpu => AdapterKind::Integrated,
        wgpu::DeviceType::VirtualGpu => AdapterKind::Virtual,
        wgpu::DeviceType::Cpu => AdapterKind::Software,
        wgpu::DeviceType::Other => AdapterKind::Other,
    }
}

/// The address in `VK_EXT_pci_bus_info`. wgpu omits one on bus 0, device 0, where Azure puts each card, in a domain of its own.
#[expect(unsafe_code, reason = "wgpu omits some PCI addresses")]
fn pci_address(handle: &wgpu::Adapter) -> Option<String> {
    // SAFETY: the raw handles are only queried, not destroyed.
    let adapter = unsafe { handle.as_hal::<wgpu::hal::api::Vulkan>() }?;
    let instance = adapter.shared_instance();
    let capabilities = adapter.physical_device_capabilities();
    if instance.instance_api_version() < vk::API_VERSION_1_1
        || !capabilities.supports_extension(ash::ext::pci_bus_info::NAME)
    {
        return None;
    }
    let mut pci = vk::PhysicalDevicePCIBusInfoPropertiesEXT::default();
    let mut properties = vk::PhysicalDeviceProperties2::default().push_next(&mut pci);
    // SAFETY: the physical device belongs to this instance, which has the function, and it supports the extension.
    unsafe {
        instance
            .raw_instance()
            .get_physical_device_properties2(adapter.raw_physical_device(), &mut properties);
    }
    // That address is the host bridge's. A driver reports it for a device that is not on PCI.
    let is_unknown = [pci.pci_domain, pci.pci_bus, pci.pci_device] == [0; 3];
    (!is_unknown).then(|| {
        format!(
            "{:04x}:{:02x}:{:02x}.{}",
            pci.pci_domain, pci.pci_bus, pci.pci_device, pci.pci_function
        )
    })
}

/// Size of the largest device-local heap.
#[expect(unsafe_code, reason = "wgpu does not report memory heaps")]
fn video_memory(handle: &wgpu::Adapter) -> Option<u64> {
    const DEVICE_LOCAL: u32 = 1;
    // SAFETY: the raw handles are only queried, not destroyed.
    let adapter = unsafe { handle.as_hal::<wgpu::hal::api::Vulkan>() }?;
    let instance = adapter.shared_instance().raw_instance();
    // SAFETY: the physical device belongs to this instance, and `adapter` keeps both alive.
    let memory =
        unsafe { instance.get_physical_device_memory_properties(adapter.raw_physical_device()) };
    let heaps = memory.memory_heaps_as_slice().iter();
    heaps
        .filter(|heap| heap.flags.as_raw() & DEVICE_LOCAL != 0)
        .map(|heap| heap.size)
        .max()
}
