#include "bitstream.h"

enum { EMULATION_PREVENTION_BYTE = 3, MAX_LEADING_ZEROS = 30 };

void put_bytes(Bitstream *out, const uint8_t *bytes, size_t size) {
    if (out->size + size > out->capacity) {
        out->capacity = 2 * (out->size + size);
        out->data = realloc(out->data, out->capacity);
        if (!out->data) abort();
    }
    memcpy(out->data + out->size, bytes, size);
    out->size += size;
}

static void put_byte(Bitstream *out, uint8_t byte) {
    put_bytes(out, &byte, 1);
    out->trailing_zero_bytes = byte ? 0 : out->trailing_zero_bytes + 1;
}

void put_bits(Bitstream *out, int count, uint32_t value) {
    out->pending = out->pending << count | value;
    out->pending_bits += count;
    while (out->pending_bits >= 8) {
        out->pending_bits -= 8;
        uint8_t byte = out->pending >> out->pending_bits;
        bool emulates_start_code = out->trailing_zero_bytes == 2 && byte <= EMULATION_PREVENTION_BYTE;
        if (emulates_start_code) put_byte(out, EMULATION_PREVENTION_BYTE);
        put_byte(out, byte);
    }
}

void put_flag(Bitstream *out, bool value) {
    put_bits(out, 1, value);
}

void put_ue(Bitstream *out, uint32_t value) {
    int length = 32 - __builtin_clz(value + 1);
    put_bits(out, length - 1, 0);
    put_bits(out, length, value + 1);
}

void put_se(Bitstream *out, int value) {
    put_ue(out, value > 0 ? 2 * value - 1 : -2 * value);
}

void start_nal(Bitstream *out, NalHeader header) {
    static const uint8_t start_code[] = {0, 0, 0, 1};
    put_bytes(out, start_code, sizeof start_code);
    put_bits(out, header > UINT8_MAX ? 16 : 8, header);
}

void end_nal(Bitstream *out) {
    put_flag(out, 1);  // rbsp_stop_one_bit
    while (out->pending_bits) put_flag(out, 0);
}

// Bits beyond the end are zero.
static bool read_flag(BitReader *reader) {
    size_t byte = reader->bit_offset / 8;
    int shift = 7 - reader->bit_offset % 8;
    reader->bit_offset++;
    return byte < reader->size && (reader->data[byte] >> shift & 1);
}

uint32_t read_ue(BitReader *reader) {
    int zeros = 0;
    while (zeros < MAX_LEADING_ZEROS && !read_flag(reader)) zeros++;
    uint32_t code = 1;
    for (int bit = 0; bit < zeros; bit++) code = code << 1 | read_flag(reader);
    return code - 1;
}
