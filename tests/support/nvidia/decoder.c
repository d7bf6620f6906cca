// NVDEC, on libavcodec. There is no CUVID parser, so only GStreamer's stateless decoders work.

#include <libavcodec/avcodec.h>

#include "parameter_sets.h"

enum { MIN_WIDTH = 48, MIN_HEIGHT = 16, MAX_SIDE = 4096, MAX_SURFACES = 64 };
// Several, so that a download does not find its source in the CPU's cache.
enum { GREY_SURFACES = 4 };
// P016 holds a 10-bit sample in its high bits.
enum { P016_SHIFT = 6, ALL_BITS = 0xffff, HIGH_8_BITS = 0xff00 };

typedef struct {
    CUVIDDECODECREATEINFO info;
    size_t pitch;
    AVCodecContext *codec;
    // Decoded frames by picture index, and the one in progress.
    AVFrame *frames[MAX_SURFACES];
    AVFrame *current;
    bool is_idle;
    void *grey_surfaces[GREY_SURFACES];
} Decoder;

EXPORT int cuvidGetDecoderCaps(CUVIDDECODECAPS *caps) {
    bool is_h264 = caps->eCodecType == cudaVideoCodec_H264;
    bool is_h265 = caps->eCodecType == cudaVideoCodec_HEVC;
    int depth = caps->nBitDepthMinus8 + 8;
    bool has_depth = depth == 8 || (depth == 10 && is_h265 && !has_switch("no-main10"));
    caps->bIsSupported = (is_h264 || is_h265) && has_depth && caps->eChromaFormat == cudaVideoChromaFormat_420;
    caps->nOutputFormatMask = 1 << (depth == 8 ? cudaVideoSurfaceFormat_NV12 : cudaVideoSurfaceFormat_P016);
    caps->nMinWidth = MIN_WIDTH;
    caps->nMinHeight = MIN_HEIGHT;
    caps->nMaxWidth = switch_value("decoder-max-width", MAX_SIDE);
    caps->nMaxHeight = MAX_SIDE;
    caps->nMaxMBCount = (caps->nMaxWidth / MACROBLOCK_SIZE) * (caps->nMaxHeight / MACROBLOCK_SIZE);
    return SUCCESS;
}

static bool is_supported(const CUVIDDECODECREATEINFO *info) {
    CUVIDDECODECAPS caps = {
        .eCodecType = info->CodecType,
        .eChromaFormat = info->ChromaFormat,
        .nBitDepthMinus8 = info->bitDepthMinus8,
    };
    cuvidGetDecoderCaps(&caps);
    bool has_format = caps.nOutputFormatMask & (1 << info->OutputFormat);
    bool has_width = info->ulWidth >= caps.nMinWidth && info->ulWidth <= caps.nMaxWidth;
    bool has_height = info->ulHeight >= caps.nMinHeight && info->ulHeight <= caps.nMaxHeight;
    return caps.bIsSupported && has_format && has_width && has_height && info->ulNumDecodeSurfaces <= MAX_SURFACES;
}

// NVDEC delivers in decode order and libavcodec in presentation order, so a frame is captured when it is allocated.
static int capture_frame(AVCodecContext *codec, AVFrame *frame, int flags) {
    Decoder *decoder = codec->opaque;
    int result = avcodec_default_get_buffer2(codec, frame, flags);
    if (result < 0) return result;
    // Substitutes for missing references are allocated before the current frame in H.264, and after it in H.265.
    if (decoder->current && codec->codec_id == AV_CODEC_ID_HEVC) return 0;
    av_frame_free(&decoder->current);
    decoder->current = av_frame_clone(frame);
    return 0;
}

static bool open_codec(Decoder *decoder) {
    const char *name = decoder->info.CodecType == cudaVideoCodec_H264 ? "h264" : "hevc";
    const AVCodec *codec = avcodec_find_decoder_by_name(name);
    decoder->codec = avcodec_alloc_context3(codec);
    if (!decoder->codec) return false;
    decoder->codec->opaque = decoder;
    decoder->codec->get_buffer2 = capture_frame;
    decoder->codec->thread_count = 1;
    decoder->codec->log_level_offset = SILENT;
    return avcodec_open2(decoder->codec, codec, NULL) == 0;
}

static void *allocate_output_surface(const Decoder *decoder, Pool pool) {
    return allocate_memory(surface_bytes(decoder->pitch, decoder->info.ulTargetHeight), pool);
}

static bool allocate_grey_surfaces(Decoder *decoder) {
    for (int index = 0; index < GREY_SURFACES; index++) {
        decoder->grey_surfaces[index] = allocate_output_surface(decoder, IDLE_GREY_POOL);
        if (!decoder->grey_surfaces[index]) return false;
    }
    return true;
}

EXPORT int cuvidDestroyDecoder(Decoder *decoder) {
    for (int index = 0; index < MAX_SURFACES; index++) av_frame_free(&decoder->frames[index]);
    for (int index = 0; index < GREY_SURFACES; index++) release_memory(decoder->grey_surfaces[index]);
    avcodec_free_context(&decoder->codec);
    free(decoder);
    return SUCCESS;
}

EXPORT int cuvidCreateDecoder(Decoder **handle, const CUVIDDECODECREATEINFO *info) {
    if (!is_supported(info)) return NOT_SUPPORTED;
    Decoder *decoder = calloc(1, sizeof *decoder);
    if (!decoder) return OUT_OF_MEMORY;
    int sample_bytes = info->bitDepthMinus8 ? 2 : 1;
    decoder->info = *info;
    decoder->pitch = pitch_for(info->ulTargetWidth * sample_bytes);
    decoder->is_idle = is_idle_at(info->ulWidth);
    bool is_ready = decoder->is_idle ? allocate_grey_surfaces(decoder) : open_codec(decoder);
    if (!is_ready) {
        cuvidDestroyDecoder(decoder);
        return OUT_OF_MEMORY;
    }
    REPORT("decoder created");
    size_t surfaces = info->ulNumDecodeSurfaces + info->ulNumOutputSurfaces;
    report_allocation(surfaces * surface_bytes(decoder->pitch, info->ulHeight));
    *handle = decoder;
    return SUCCESS;
}

// Returns NULL on failure. Like NVDEC, it conceals damage within a frame.
static AVFrame *decode(Decoder *decoder, const Bitstream *access_unit) {
    AVPacket *packet = av_packet_alloc();
    AVFrame *discarded = av_frame_alloc();
    if (packet && discarded && av_new_packet(packet, access_unit->size) == 0) {
        memcpy(packet->data, access_unit->data, access_unit->size);
        avcodec_send_packet(decoder->codec, packet);
        while (avcodec_receive_frame(decoder->codec, discarded) == 0) av_frame_unref(discarded);
    }
    av_frame_free(&discarded);
    av_packet_free(&packet);
    AVFrame *frame = decoder->current;
    decoder->current = NULL;
    return frame;
}

EXPORT int cuvidDecodePicture(Decoder *decoder, const CUVIDPICPARAMS *picture) {
    if (has_switch("decoder-fails")) return UNKNOWN_ERROR;
    if ((unsigned)picture->CurrPicIdx >= decoder->info.ulNumDecodeSurfaces) return INVALID_VALUE;
    if (decoder->is_idle) return SUCCESS;
    AVFrame **frame = &decoder->frames[picture->CurrPicIdx];
    av_frame_free(frame);

    Bitstream access_unit = {0};
    bool is_rebuilt = decoder->info.CodecType == cudaVideoCodec_H264
        ? put_h264_parameter_sets(&access_unit, picture)
        : put_h265_parameter_sets(&access_unit, picture);
    if (!is_rebuilt) return NOT_SUPPORTED;
    put_bytes(&access_unit, picture->pBitstreamData, picture->nBitstreamDataLen);
    *frame = decode(decoder, &access_unit);
    if (!*frame && picture->intra_pic_flag) {
        // NVDEC is not told of a seek, after which libavcodec may still hold a frame with this picture order count.
        avcodec_flush_buffers(decoder->codec);
        *frame = decode(decoder, &access_unit);
    }
    free(access_unit.data);
    return *frame ? SUCCESS : INVALID_VALUE;
}

// Copies Y, Cb or Cr into a surface, where the latter two are interleaved. Cropping is at the right and the bottom.
static void copy_plane(const Decoder *decoder, const AVFrame *frame, int plane, uint8_t *surface) {
    int step = plane == 0 ? 1 : 2;
    int offset = plane == 2 ? 1 : 0;
    int width = decoder->info.ulTargetWidth / step;
    int height = decoder->info.ulTargetHeight / step;
    int first_row = plane == 0 ? 0 : decoder->info.ulTargetHeight;
    uint16_t mask = has_switch("main10-truncated") ? HIGH_8_BITS : ALL_BITS;
    for (int row = 0; row < height; row++) {
        const uint8_t *source = frame->data[plane] + row * frame->linesize[plane];
        uint8_t *target = surface + (first_row + row) * decoder->pitch;
        if (decoder->info.bitDepthMinus8) {
            const uint16_t *wide_source = (const uint16_t *)source;
            uint16_t *wide_target = (uint16_t *)target;
            for (int x = 0; x < width; x++) wide_target[x * step + offset] = (wide_source[x] << P016_SHIFT) & mask;
        } else if (plane == 0) {
            memcpy(target, source, width);
        } else {
            for (int x = 0; x < width; x++) target[x * step + offset] = source[x];
        }
    }
}

static bool fills_surface(const AVFrame *frame, const CUVIDDECODECREATEINFO *info) {
    int format = info->bitDepthMinus8 ? AV_PIX_FMT_YUV420P10 : AV_PIX_FMT_YUV420P;
    bool has_size = frame->width >= (int)info->ulTargetWidth && frame->height >= (int)info->ulTargetHeight;
    return has_size && frame->format == format;
}

EXPORT int cuvidMapVideoFrame64(Decoder *decoder, int index, void **surface, unsigned *pitch, UNUSED void *options) {
    if ((unsigned)index >= decoder->info.ulNumDecodeSurfaces) return INVALID_VALUE;
    *pitch = decoder->pitch;
    if (decoder->is_idle) {
        *surface = decoder->grey_surfaces[index % GREY_SURFACES];
        return SUCCESS;
    }
    const AVFrame *frame = decoder->frames[index];
    if (!frame || !fills_surface(frame, &decoder->info)) return INVALID_VALUE;
    *surface = allocate_output_surface(decoder, NO_POOL);
    if (!*surface) return OUT_OF_MEMORY;
    for (int plane = 0; plane < 3; plane++) copy_plane(decoder, frame, plane, *surface);
    return SUCCESS;
}

EXPORT int cuvidUnmapVideoFrame64(Decoder *decoder, void *surface) {
    if (!decoder->is_idle) release_memory(surface);
    return SUCCESS;
}
