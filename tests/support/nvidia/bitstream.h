// Annex B streams and their syntax elements, as H.264 and H.265 share them.

#pragma once

#include "driver.h"

enum { START_CODE_BYTES = 3, MACROBLOCK_SIZE = 16, CHROMA_420 = 1, H264_HIGH_PROFILE = 100, H264_LEVEL_5_2 = 52 };

// Whole NAL unit headers: one byte in H.264, two in H.265.
typedef enum {
    H264_SLICE = 0x61,
    H264_IDR_SLICE = 0x65,
    H264_SPS = 0x67,
    H264_PPS = 0x68,
    H264_AUD = 0x09,
    H265_VPS = 0x4001,
    H265_SPS = 0x4201,
    H265_PPS = 0x4401,
    H265_AUD = 0x4601,
} NalHeader;

// A growing stream, empty when zeroed. Its owner frees `data`.
typedef struct {
    uint8_t *data;
    size_t size;
    size_t capacity;
    uint64_t pending;
    int pending_bits;
    int trailing_zero_bytes;
} Bitstream;

// Appends NAL units that already have start codes and emulation prevention bytes.
void put_bytes(Bitstream *out, const uint8_t *bytes, size_t size);
void start_nal(Bitstream *out, NalHeader header);
void end_nal(Bitstream *out);
// The descriptors u(n) for up to 32 bits, u(1), ue(v) and se(v).
void put_bits(Bitstream *out, int count, uint32_t value);
void put_flag(Bitstream *out, bool value);
void put_ue(Bitstream *out, uint32_t value);
void put_se(Bitstream *out, int value);

// A reader for the start of a slice header, which is too short for emulation prevention bytes.
typedef struct {
    const uint8_t *data;
    size_t size;
    size_t bit_offset;
} BitReader;

uint32_t read_ue(BitReader *reader);
