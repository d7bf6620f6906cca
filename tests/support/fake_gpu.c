// A Vulkan driver that presents lavapipe as a discrete card and injects faults.
//
// It is compiled with BUS, its PCI bus, and DIRECTORY, where an empty file named after a fault switches that fault on.
// The worker sandbox allows access() there, but not open().

#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define HAS_FAULT(name) (access(DIRECTORY "/" name, F_OK) == 0)

enum { INITIALIZATION_FAILED = -3, OUT_OF_DEVICE_MEMORY = -2, DEVICE_LOST = -4 };
enum { DISCRETE_GPU = 2, PCI_BUS_INFO = 1000212000 };

// The leading members of Vulkan's structures.
typedef struct { uint32_t versions_and_ids[4], type; char name[256]; } Properties;
typedef struct Chain { uint32_t type; struct Chain *next; uint32_t domain, bus; } Chain;
typedef struct { char name[256]; uint32_t version; } Extension;

static void *(*instance_function)(void *, const char *);
static void *(*real_vkGetDeviceProcAddr)(void *, const char *);
static void (*real_vkGetPhysicalDeviceProperties)(void *, Properties *);
static void (*real_vkGetPhysicalDeviceProperties2)(void *, Chain *);
static int (*real_vkEnumerateDeviceExtensionProperties)(void *, const char *, uint32_t *, Extension *);
static int (*real_vkCreateDevice)(void *, void *, void *, void *);
static int (*real_vkCreateImage)(void *, void *, void *, void *);
static int (*real_vkWaitSemaphores)(void *, void *, uint64_t);

static void vkGetPhysicalDeviceProperties(void *gpu, Properties *properties) {
    real_vkGetPhysicalDeviceProperties(gpu, properties);
    properties->type = DISCRETE_GPU;
    strcpy(properties->name, HAS_FAULT("replaced") ? "Other GPU" : "Fake GPU");
}

static void vkGetPhysicalDeviceProperties2(void *gpu, Chain *chain) {
    real_vkGetPhysicalDeviceProperties2(gpu, chain);
    for (; chain; chain = chain->next) {
        if (chain->type == PCI_BUS_INFO) chain->bus = BUS;
    }
}

static int vkEnumerateDeviceExtensionProperties(void *gpu, const char *layer, uint32_t *count, Extension *list) {
    int result = real_vkEnumerateDeviceExtensionProperties(gpu, layer, count, list);
    if (list) list[*count] = (Extension){"VK_EXT_pci_bus_info", 2};
    ++*count;
    return result;
}

static int vkCreateDevice(void *gpu, void *info, void *allocator, void *device) {
    // Like a driver that needs a file outside the sandbox.
    if (HAS_FAULT("needs-file") && !fopen(DIRECTORY "/needs-file", "r")) return INITIALIZATION_FAILED;
    struct rlimit limit;
    getrlimit(RLIMIT_AS, &limit);
    if (HAS_FAULT("needs-address-space") && limit.rlim_cur != RLIM_INFINITY) return INITIALIZATION_FAILED;
    fprintf(stderr, "fake GPU %d opened\n", BUS);
    return real_vkCreateDevice(gpu, info, allocator, device);
}

static int vkCreateImage(void *device, void *info, void *allocator, void *image) {
    return HAS_FAULT("full") ? OUT_OF_DEVICE_MEMORY : real_vkCreateImage(device, info, allocator, image);
}

static int vkWaitSemaphores(void *device, void *info, uint64_t timeout) {
    int result = real_vkWaitSemaphores(device, info, timeout);
    return HAS_FAULT("lost") ? DEVICE_LOST : result;
}

#define INTERCEPT(function) \
    if (real && (!strcmp(name, #function) || !strcmp(name, #function "KHR"))) return real_##function = real, function

static void *vkGetDeviceProcAddr(void *device, const char *name) {
    void *real = real_vkGetDeviceProcAddr(device, name);
    INTERCEPT(vkCreateImage);
    INTERCEPT(vkWaitSemaphores);
    return real;
}

void *vk_icdGetInstanceProcAddr(void *instance, const char *name) {
    void *real = instance_function(instance, name);
    INTERCEPT(vkGetDeviceProcAddr);
    INTERCEPT(vkGetPhysicalDeviceProperties);
    INTERCEPT(vkGetPhysicalDeviceProperties2);
    INTERCEPT(vkEnumerateDeviceExtensionProperties);
    INTERCEPT(vkCreateDevice);
    return real;
}

int vk_icdNegotiateLoaderICDInterfaceVersion(uint32_t *version) {
    void *lavapipe = dlopen("libvulkan_lvp.so", RTLD_NOW);
    if (!lavapipe) return INITIALIZATION_FAILED;
    instance_function = dlsym(lavapipe, "vk_icdGetInstanceProcAddr");
    int (*negotiate)(uint32_t *) = dlsym(lavapipe, "vk_icdNegotiateLoaderICDInterfaceVersion");
    return negotiate(version);
}
