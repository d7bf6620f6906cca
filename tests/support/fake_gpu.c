// A Vulkan driver that presents lavapipe as a discrete card and injects faults.
//
// It is compiled with BUS, its PCI bus, and DIRECTORY, where an empty file named after a fault switches that fault on.
// The worker sandbox allows access() there, but not open().
// While the file `traces` exists there, each allocation and submission is reported on stderr.

#include <dlfcn.h>
#include <errno.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define HAS_FAULT(name) (access(DIRECTORY "/" name, F_OK) == 0)

enum { INITIALIZATION_FAILED = -3, OUT_OF_DEVICE_MEMORY = -2, DEVICE_LOST = -4 };
enum { DISCRETE_GPU = 2, PCI_BUS_INFO = 1000212000 };
enum { DEVICE_LOCAL = 1, HOST_VISIBLE = 2, HOST_COHERENT = 4, HOST_CACHED = 8 };

// A discrete card's memory types. Lavapipe's only type backs them all.
enum { VIDEO_MEMORY, HOST_MEMORY, CACHED_HOST_MEMORY, MAPPED_VIDEO_MEMORY, MEMORY_TYPES };
enum { LAVAPIPE_MEMORY = 0 };

// The leading members of Vulkan's structures.
typedef struct { uint32_t versions_and_ids[4], type; char name[256]; } Properties;
typedef struct Chain { uint32_t type; struct Chain *next; uint32_t domain, bus; } Chain;
typedef struct { char name[256]; uint32_t version; } Extension;
typedef struct { uint32_t flags, heap; } MemoryType;
typedef struct { uint32_t type_count; MemoryType types[32]; } MemoryProperties;
typedef struct { uint32_t type; void *next; MemoryProperties properties; } MemoryProperties2;
typedef struct { uint64_t size, alignment; uint32_t type_bits; } MemoryRequirements;
typedef struct { uint32_t type; void *next; uint64_t size; uint32_t memory_type; } Allocation;

static void *(*instance_function)(void *, const char *);
static void *(*real_vkGetDeviceProcAddr)(void *, const char *);
static void (*real_vkGetPhysicalDeviceProperties)(void *, Properties *);
static void (*real_vkGetPhysicalDeviceProperties2)(void *, Chain *);
static int (*real_vkEnumerateDeviceExtensionProperties)(void *, const char *, uint32_t *, Extension *);
static int (*real_vkCreateDevice)(void *, void *, void *, void *);
static int (*real_vkCreateImage)(void *, void *, void *, void *);
static int (*real_vkWaitSemaphores)(void *, void *, uint64_t);
static void (*real_vkGetPhysicalDeviceMemoryProperties)(void *, MemoryProperties *);
static void (*real_vkGetPhysicalDeviceMemoryProperties2)(void *, MemoryProperties2 *);
static void (*real_vkGetBufferMemoryRequirements)(void *, void *, MemoryRequirements *);
static void (*real_vkGetImageMemoryRequirements)(void *, void *, MemoryRequirements *);
static int (*real_vkAllocateMemory)(void *, const Allocation *, void *, void *);
static int (*real_vkQueueSubmit)(void *, uint32_t, void *, void *);
static void (*real_vkCmdDraw)(void *, uint32_t, uint32_t, uint32_t, uint32_t);
static void (*real_vkCmdDispatch)(void *, uint32_t, uint32_t, uint32_t);

static void vkGetPhysicalDeviceProperties(void *gpu, Properties *properties) {
    real_vkGetPhysicalDeviceProperties(gpu, properties);
    properties->type = DISCRETE_GPU;
    strcpy(properties->name, HAS_FAULT("replaced") ? "Other GPU" : "Fake GPU");
    if (HAS_FAULT("nvidia")) strcpy(properties->name, HAS_FAULT("h200") ? "NVIDIA H200" : "NVIDIA L4");
}

static void vkGetPhysicalDeviceProperties2(void *gpu, Chain *chain) {
    real_vkGetPhysicalDeviceProperties2(gpu, chain);
    for (; chain; chain = chain->next) {
        if (chain->type != PCI_BUS_INFO || HAS_FAULT("no-address")) continue;
        if (HAS_FAULT("own-domain")) chain->domain = BUS;
        else chain->bus = BUS;
    }
}

static int vkEnumerateDeviceExtensionProperties(void *gpu, const char *layer, uint32_t *count, Extension *list) {
    int result = real_vkEnumerateDeviceExtensionProperties(gpu, layer, count, list);
    if (list) list[*count] = (Extension){"VK_EXT_pci_bus_info", 2};
    ++*count;
    return result;
}

static bool is_denied(const char *path) {
    FILE *file = fopen(path, "r");
    if (!file) return errno == EACCES;
    fclose(file);
    return false;
}

static int vkCreateDevice(void *gpu, void *info, void *allocator, void *device) {
    // Files that real drivers read at startup.
    if (is_denied("/proc/devices") || is_denied("/proc/cpuinfo") || is_denied("/proc/sys/vm/mmap_min_addr")) {
        return INITIALIZATION_FAILED;
    }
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

static void set_memory_types(MemoryProperties *memory) {
    memory->type_count = MEMORY_TYPES;
    memory->types[VIDEO_MEMORY] = (MemoryType){.flags = DEVICE_LOCAL};
    memory->types[HOST_MEMORY] = (MemoryType){.flags = HOST_VISIBLE | HOST_COHERENT};
    memory->types[CACHED_HOST_MEMORY] = (MemoryType){.flags = HOST_VISIBLE | HOST_COHERENT | HOST_CACHED};
    memory->types[MAPPED_VIDEO_MEMORY] = (MemoryType){.flags = DEVICE_LOCAL | HOST_VISIBLE | HOST_COHERENT};
}

static void vkGetPhysicalDeviceMemoryProperties(void *gpu, MemoryProperties *memory) {
    real_vkGetPhysicalDeviceMemoryProperties(gpu, memory);
    set_memory_types(memory);
}

static void vkGetPhysicalDeviceMemoryProperties2(void *gpu, MemoryProperties2 *memory) {
    real_vkGetPhysicalDeviceMemoryProperties2(gpu, memory);
    set_memory_types(&memory->properties);
}

static void vkGetBufferMemoryRequirements(void *device, void *buffer, MemoryRequirements *requirements) {
    real_vkGetBufferMemoryRequirements(device, buffer, requirements);
    requirements->type_bits = (1 << MEMORY_TYPES) - 1;
}

static void vkGetImageMemoryRequirements(void *device, void *image, MemoryRequirements *requirements) {
    real_vkGetImageMemoryRequirements(device, image, requirements);
    requirements->type_bits = 1 << VIDEO_MEMORY;
}

static int vkAllocateMemory(void *device, const Allocation *request, void *allocator, void *memory) {
    if (HAS_FAULT("traces")) fprintf(stderr, "fake GPU allocated %" PRIu64 "\n", request->size);
    Allocation allocation = *request;
    allocation.memory_type = LAVAPIPE_MEMORY;
    return real_vkAllocateMemory(device, &allocation, allocator, memory);
}

static int vkQueueSubmit(void *queue, uint32_t count, void *submissions, void *fence) {
    if (HAS_FAULT("traces")) fputs("fake GPU submitted\n", stderr);
    return real_vkQueueSubmit(queue, count, submissions, fence);
}

static void vkCmdDraw(void *commands, uint32_t vertices, uint32_t instances, uint32_t vertex, uint32_t instance) {
    if (!HAS_FAULT("draws-nothing")) real_vkCmdDraw(commands, vertices, instances, vertex, instance);
}

static void vkCmdDispatch(void *commands, uint32_t groups_x, uint32_t groups_y, uint32_t groups_z) {
    if (!HAS_FAULT("computes-nothing")) real_vkCmdDispatch(commands, groups_x, groups_y, groups_z);
}

#define INTERCEPT(function) \
    if (real && (!strcmp(name, #function) || !strcmp(name, #function "KHR"))) return real_##function = real, function

static void *vkGetDeviceProcAddr(void *device, const char *name) {
    void *real = real_vkGetDeviceProcAddr(device, name);
    INTERCEPT(vkCreateImage);
    INTERCEPT(vkWaitSemaphores);
    INTERCEPT(vkGetBufferMemoryRequirements);
    INTERCEPT(vkGetImageMemoryRequirements);
    INTERCEPT(vkAllocateMemory);
    INTERCEPT(vkQueueSubmit);
    INTERCEPT(vkCmdDraw);
    INTERCEPT(vkCmdDispatch);
    return real;
}

void *vk_icdGetInstanceProcAddr(void *instance, const char *name) {
    void *real = instance_function(instance, name);
    INTERCEPT(vkGetDeviceProcAddr);
    INTERCEPT(vkGetPhysicalDeviceProperties);
    INTERCEPT(vkGetPhysicalDeviceProperties2);
    INTERCEPT(vkGetPhysicalDeviceMemoryProperties);
    INTERCEPT(vkGetPhysicalDeviceMemoryProperties2);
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
