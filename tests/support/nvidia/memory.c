// Video memory, and CUDA's functions that allocate and copy it.

#include <ffnvcodec/dynlink_cuda.h>
#include <pthread.h>

#include "driver.h"

enum { PITCH_ALIGNMENT = 256, CACHE_LINE = 64, GREY = 128 };

typedef struct Block {
    struct Block *next;
    size_t bytes;
    Pool pool;
    _Alignas(CACHE_LINE) uint8_t memory[];
} Block;

static Block *free_blocks;
static pthread_mutex_t free_blocks_mutex = PTHREAD_MUTEX_INITIALIZER;

static Block *take_free_block(size_t bytes, Pool pool) {
    pthread_mutex_lock(&free_blocks_mutex);
    Block **link = &free_blocks;
    while (*link && ((*link)->bytes != bytes || (*link)->pool != pool)) link = &(*link)->next;
    Block *block = *link;
    if (block) *link = block->next;
    pthread_mutex_unlock(&free_blocks_mutex);
    return block;
}

void *allocate_memory(size_t bytes, Pool pool) {
    Block *block = take_free_block(bytes, pool);
    if (block) return block->memory;
    if (posix_memalign((void **)&block, CACHE_LINE, sizeof *block + bytes)) return NULL;
    block->bytes = bytes;
    block->pool = pool;
    if (pool != NO_POOL) memset(block->memory, GREY, bytes);
    return block->memory;
}

void release_memory(void *memory) {
    if (!memory) return;
    Block *block = (Block *)((uint8_t *)memory - offsetof(Block, memory));
    if (block->pool == NO_POOL) {
        free(block);
        return;
    }
    pthread_mutex_lock(&free_blocks_mutex);
    block->next = free_blocks;
    free_blocks = block;
    pthread_mutex_unlock(&free_blocks_mutex);
}

void report_allocation(size_t bytes) {
    REPORT("allocated %zu", bytes);
}

size_t pitch_for(size_t row_bytes) {
    return (row_bytes / PITCH_ALIGNMENT + 1) * PITCH_ALIGNMENT;
}

size_t surface_bytes(size_t pitch, size_t height) {
    size_t chroma_height = (height + 1) / 2;
    return pitch * (height + chroma_height);
}

EXPORT int cuMemAlloc_v2(void **memory, size_t bytes) {
    report_allocation(bytes);
    *memory = allocate_memory(bytes, has_switch("idle") ? IDLE_WRITABLE_POOL : NO_POOL);
    return *memory ? SUCCESS : OUT_OF_MEMORY;
}

EXPORT int cuMemAllocHost_v2(void **memory, size_t bytes) {
    return cuMemAlloc_v2(memory, bytes);
}

EXPORT int cuMemAllocPitch_v2(void **memory, size_t *pitch, size_t row_bytes, size_t rows, UNUSED unsigned item_bytes) {
    *pitch = pitch_for(row_bytes);
    return cuMemAlloc_v2(memory, *pitch * rows);
}

EXPORT int cuMemFree_v2(void *memory) {
    release_memory(memory);
    return SUCCESS;
}

EXPORT int cuMemFreeHost(void *memory) {
    return cuMemFree_v2(memory);
}

EXPORT int cuMemcpy2D_v2(const CUDA_MEMCPY2D *copy) {
    const uint8_t *source = copy->srcMemoryType == CU_MEMORYTYPE_HOST ? copy->srcHost : (void *)copy->srcDevice;
    uint8_t *target = copy->dstMemoryType == CU_MEMORYTYPE_HOST ? copy->dstHost : (void *)copy->dstDevice;
    source += copy->srcY * copy->srcPitch + copy->srcXInBytes;
    target += copy->dstY * copy->dstPitch + copy->dstXInBytes;
    for (size_t row = 0; row < copy->Height; row++) {
        memcpy(target + row * copy->dstPitch, source + row * copy->srcPitch, copy->WidthInBytes);
    }
    return SUCCESS;
}

EXPORT int cuMemcpy2DAsync_v2(const CUDA_MEMCPY2D *copy, UNUSED void *stream) {
    return cuMemcpy2D_v2(copy);
}
