// A stand-in for NVIDIA's libcuda, libnvidia-encode and libnvcuvid, on which GStreamer's nvcodec elements run without a
// card. Compile it with `tests/support/nvidia/build DIRECTORY`, then set LD_LIBRARY_PATH=DIRECTORY.
//
// NVENC encodes NV12 to H.264 High and H.265 Main, without B-frames. NVDEC decodes progressive 4:2:0 H.264 (8 bits) and
// H.265 (8 and 10 bits) bit-exactly, within the limits in parameter_sets.c. Both use libavcodec on one thread. A worker
// shares that library with gst-libav, so nothing here may change its global state. Video memory is heap memory.
//
// Switches are files in DIRECTORY. They are read at each use, but GStreamer queries cards and capabilities only when it
// loads the plugin. A switch with a default holds a number.
//
//   File                  Default  Effect
//   session-N                      One NVENC session, shared by all cards and processes. `build` creates 0 to 7.
//   busy-once                      Each process finds the first session that it requests taken.
//   cards                 1        CUDA devices. CUDA_VISIBLE_DEVICES selects among them by index.
//   stack-kib             1        Stack that the driver's helper thread uses.
//   needs-file                     cuInit fails with 304 unless it can open /etc/passwd, which the sandbox denies.
//   h265-min-width        129      Minimum width of the H.265 encoder.
//   encoder-max-width     4096     Maximum width of both encoders. The default for H.265 is 8192.
//   h265-encoder-fails             InitializeEncoder fails for H.265.
//   h265-encoder-crashes           InitializeEncoder aborts for H.265.
//   decoder-max-width     4096     Maximum width of both decoders.
//   decoder-fails                  cuvidDecodePicture fails.
//   no-main10                      The decoder lacks 10 bits.
//   main10-truncated               The two low bits of decoded 10-bit samples are zero.
//   idle                           Decoders and H.264 sessions at least 3840 wide output grey without codec work, which
//                                  leaves the host's cost. cuMemcpy2D still copies, as a real driver does on the CPU
//                                  for pageable memory.
//
// Lines on stderr, where N is the physical index of a card:
//
//   fake NVIDIA: context on card N
//   fake NVIDIA: session on card N
//   fake NVIDIA: session refused
//   fake NVIDIA: decoder created
//   fake NVIDIA: allocated BYTES     For cuMemAlloc*, an input or bitstream buffer, or all surfaces of a decoder.

#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPORT __attribute__((visibility("default")))
#define UNUSED __attribute__((unused))
#define REPORT(format, ...) fprintf(stderr, "fake NVIDIA: " format "\n", ##__VA_ARGS__)

// Values of CUresult. Most are missing from the ffnvcodec headers.
enum {
    SUCCESS = 0,
    INVALID_VALUE = 1,
    OUT_OF_MEMORY = 2,
    NO_DEVICE = 100,
    INVALID_DEVICE = 101,
    OPERATING_SYSTEM_ERROR = 304,
    NOT_SUPPORTED = 801,
    UNKNOWN_ERROR = 999,
};

// A `log_level_offset` that moves the messages of one AVCodecContext beyond every log level.
enum { SILENT = 128 };

// What a CUcontext points to.
typedef struct {
    int card;
} Context;

// switches.c

bool has_switch(const char *name);
int switch_value(const char *name, int fallback);
bool is_idle_at(int width);
// Returns the descriptor that holds the lock, or -1 if no session is free.
int lock_free_session(void);

// memory.c

// Memory of the idle pools is touched once and then reused, because a card's memory causes no page faults.
typedef enum { NO_POOL, IDLE_WRITABLE_POOL, IDLE_GREY_POOL } Pool;

void *allocate_memory(size_t bytes, Pool pool);
void release_memory(void *memory);
void report_allocation(size_t bytes);
// Always more than `row_bytes`, to expose callers that confuse the two.
size_t pitch_for(size_t row_bytes);
// The size of an NV12 or P016 surface.
size_t surface_bytes(size_t pitch, size_t height);
