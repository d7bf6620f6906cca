// CUDA's initialisation, devices and contexts.

#include <alloca.h>
#include <fcntl.h>
#include <ffnvcodec/dynlink_cuda.h>
#include <pthread.h>
#include <unistd.h>

#include "driver.h"

enum { KIB = 1024, NO_CARD = -1 };
enum { DRIVER_VERSION = 12080, COMPUTE_CAPABILITY = 8, TEXTURE_ALIGNMENT = 512, CONTEXT_LIMIT = 1024 };

static bool can_read(const char *path) {
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return false;
    close(file);
    return true;
}

static void *helper_thread(void *result) {
    size_t bytes = (size_t)switch_value("stack-kib", 1) * KIB;
    volatile char *stack = alloca(bytes);
    // Downwards, so that an overflow hits the guard page.
    for (size_t end = bytes; end > 0; end -= KIB) stack[end - 1] = 1;

    // CUDA names its threads through this file, and fails if it cannot.
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%d/comm", gettid());
    FILE *name = fopen(path, "we");
    if (!name) return NULL;
    fputs("fake-cuda", name);
    fclose(name);
    *(int *)result = SUCCESS;
    return NULL;
}

static int run_helper_thread(void) {
    int result = OPERATING_SYSTEM_ERROR;
    pthread_t thread;
    if (pthread_create(&thread, NULL, helper_thread, &result) == 0) pthread_join(thread, NULL);
    return result;
}

// The physical index of a device. As in CUDA, the first invalid entry ends the list of visible devices.
static int card_of(int device) {
    int cards = switch_value("cards", 1);
    if (device < 0 || device >= cards) return NO_CARD;
    const char *entry = getenv("CUDA_VISIBLE_DEVICES");
    if (!entry) return device;
    for (int position = 0;; position++) {
        char *end;
        long card = strtol(entry, &end, 10);
        if (end == entry || card < 0 || card >= cards) return NO_CARD;
        if (position == device) return card;
        if (*end != ',') return NO_CARD;
        entry = end + 1;
    }
}

EXPORT int cuInit(UNUSED unsigned flags) {
    if (has_switch("needs-file") && !can_read("/etc/passwd")) return OPERATING_SYSTEM_ERROR;
    if (card_of(0) == NO_CARD) return NO_DEVICE;
    return run_helper_thread();
}

EXPORT int cuDriverGetVersion(int *version) {
    *version = DRIVER_VERSION;
    return SUCCESS;
}

EXPORT int cuGetErrorName(UNUSED int error, const char **name) {
    *name = "CUDA_ERROR_FAKE";
    return SUCCESS;
}

EXPORT int cuGetErrorString(UNUSED int error, const char **text) {
    *text = "error of the stand-in driver";
    return SUCCESS;
}

EXPORT int cuDeviceGetCount(int *count) {
    *count = 0;
    while (card_of(*count) != NO_CARD) ++*count;
    return SUCCESS;
}

EXPORT int cuDeviceGet(int *device, int ordinal) {
    *device = ordinal;
    return card_of(ordinal) == NO_CARD ? INVALID_DEVICE : SUCCESS;
}

EXPORT int cuDeviceGetName(char *name, int capacity, UNUSED int device) {
    snprintf(name, capacity, "Fake GPU");
    return SUCCESS;
}

EXPORT int cuDeviceGetAttribute(int *value, int attribute, UNUSED int device) {
    *value = 0;
    if (attribute == CU_DEVICE_ATTRIBUTE_TEXTURE_ALIGNMENT) *value = TEXTURE_ALIGNMENT;
    if (attribute == CU_DEVICE_ATTRIBUTE_COMPUTE_CAPABILITY_MAJOR) *value = COMPUTE_CAPABILITY;
    return SUCCESS;
}

EXPORT int cuCtxCreate_v2(Context **context, UNUSED unsigned flags, int device) {
    int card = card_of(device);
    if (card == NO_CARD) return INVALID_DEVICE;
    int result = run_helper_thread();
    if (result != SUCCESS) return result;
    *context = malloc(sizeof **context);
    if (!*context) return OUT_OF_MEMORY;
    (*context)->card = card;
    REPORT("context on card %d", card);
    return SUCCESS;
}

EXPORT int cuCtxDestroy_v2(Context *context) {
    free(context);
    return SUCCESS;
}

EXPORT int cuCtxPopCurrent_v2(Context **context) {
    if (context) *context = NULL;
    return SUCCESS;
}

EXPORT int cuCtxGetLimit(size_t *value, UNUSED int limit) {
    *value = CONTEXT_LIMIT;
    return SUCCESS;
}

// All work is synchronous, so a stream has no state.
EXPORT int cuStreamCreate(void **stream, UNUSED unsigned flags) {
    static char handle;
    *stream = &handle;
    return SUCCESS;
}
