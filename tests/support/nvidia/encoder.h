// What the NVENC interface shares with its two sources of slices.

#pragma once

#include <ffnvcodec/nvEncodeAPI.h>

#include "bitstream.h"

typedef struct {
    bool is_h264;
    int width;
    int height;
    int frame_rate_numerator;
    int frame_rate_denominator;
    uint32_t gop_length;
    NV_ENC_RC_PARAMS rate_control;
    // H.265 has the same structure.
    NV_ENC_CONFIG_H264_VUI_PARAMETERS vui;
    bool writes_delimiters;
    bool omits_parameter_sets;
    bool repeats_parameter_sets;
} Settings;

// An NV12 frame in video memory.
typedef struct {
    uint8_t *data;
    size_t pitch;
    size_t height;
} Surface;

// Frame numbers. An IDR frame has 0 for `in_gop`.
typedef struct {
    uint32_t in_stream;
    uint32_t in_gop;
} Position;

// libav_encoder.c

typedef struct AVCodecContext AVCodecContext;

// Returns NULL on failure.
AVCodecContext *open_libav_encoder(const Settings *settings, Bitstream *parameter_sets);
bool put_libav_slices(Bitstream *out, AVCodecContext *codec, const Surface *input, Position position);
void close_libav_encoder(AVCodecContext *codec);

// idle_encoder.c

void put_idle_parameter_sets(Bitstream *out, const Settings *settings);
void put_idle_slice(Bitstream *out, const Settings *settings, Position position);
