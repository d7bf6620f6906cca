// NVENC's interface: sessions, capabilities and buffers.

#include "encoder.h"

#include <unistd.h>

enum { API_VERSION_13_0 = 13 << 4, ALL_RATE_CONTROL_MODES = 63, DEFAULT_FRAME_RATE = 30 };
enum { H264_MIN_WIDTH = 145, H265_MIN_WIDTH = 129, MIN_HEIGHT = 49, H264_MAX_SIDE = 4096, H265_MAX_SIDE = 8192 };
// The picture type in an access unit delimiter.
enum { I_AND_P_SLICES = 1 };

typedef struct {
    int lock;
    Settings settings;
    Bitstream parameter_sets;
    Position position;
    bool is_idle;
    AVCodecContext *codec;
} Session;

typedef struct {
    Bitstream access_unit;
    uint64_t timestamp;
    uint64_t duration;
    Position position;
} Output;

static bool is_same_guid(GUID left, GUID right) {
    return memcmp(&left, &right, sizeof left) == 0;
}

static NVENCSTATUS open_session(NV_ENC_OPEN_ENCODE_SESSION_EX_PARAMS *request, Session **handle) {
    Session *session = calloc(1, sizeof *session);
    if (!session) return NV_ENC_ERR_OUT_OF_MEMORY;
    session->lock = lock_free_session();
    if (session->lock < 0) {
        free(session);
        REPORT("session refused");
        return NV_ENC_ERR_OUT_OF_MEMORY;
    }
    const Context *context = request->device;
    REPORT("session on card %d", context->card);
    *handle = session;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS close_session(Session *session) {
    if (!session) return NV_ENC_ERR_INVALID_PTR;
    close_libav_encoder(session->codec);
    close(session->lock);
    free(session->parameter_sets.data);
    free(session);
    return NV_ENC_SUCCESS;
}

// Only the legacy elements of GStreamer 1.22 and 1.24 ask. Without those elements, these versions behave like 1.26.
static NVENCSTATUS list_no_codecs(UNUSED void *session, UNUSED GUID *list, UNUSED uint32_t capacity, uint32_t *count) {
    *count = 0;
    return NV_ENC_SUCCESS;
}

// H.264 and H.265 have one profile and one input format each. Other codecs have none.
static NVENCSTATUS count_entries(UNUSED void *session, GUID codec, uint32_t *count) {
    *count = is_same_guid(codec, NV_ENC_CODEC_H264_GUID) || is_same_guid(codec, NV_ENC_CODEC_HEVC_GUID);
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS list_profiles(void *session, GUID codec, GUID *list, uint32_t capacity, uint32_t *count) {
    bool is_h264 = is_same_guid(codec, NV_ENC_CODEC_H264_GUID);
    if (capacity) list[0] = is_h264 ? NV_ENC_H264_PROFILE_HIGH_GUID : NV_ENC_HEVC_PROFILE_MAIN_GUID;
    return count_entries(session, codec, count);
}

static NVENCSTATUS list_formats(void *session, GUID codec, uint32_t *list, uint32_t capacity, uint32_t *count) {
    if (capacity) list[0] = NV_ENC_BUFFER_FORMAT_NV12;
    return count_entries(session, codec, count);
}

static int capability(GUID codec, NV_ENC_CAPS name) {
    bool is_h264 = is_same_guid(codec, NV_ENC_CODEC_H264_GUID);
    int max_side = is_h264 ? H264_MAX_SIDE : H265_MAX_SIDE;
    switch (name) {
        case NV_ENC_CAPS_WIDTH_MIN: return is_h264 ? H264_MIN_WIDTH : switch_value("h265-min-width", H265_MIN_WIDTH);
        case NV_ENC_CAPS_WIDTH_MAX: return switch_value("encoder-max-width", max_side);
        case NV_ENC_CAPS_HEIGHT_MIN: return MIN_HEIGHT;
        case NV_ENC_CAPS_HEIGHT_MAX: return max_side;
        case NV_ENC_CAPS_SUPPORTED_RATECONTROL_MODES: return ALL_RATE_CONTROL_MODES;
        case NV_ENC_CAPS_SUPPORT_CABAC: return 1;
        default: return 0;
    }
}

static NVENCSTATUS get_capability(UNUSED void *session, GUID codec, NV_ENC_CAPS_PARAM *request, int *value) {
    *value = capability(codec, request->capsToQuery);
    return NV_ENC_SUCCESS;
}

static bool supports_size(GUID codec, int width, int height) {
    return width >= capability(codec, NV_ENC_CAPS_WIDTH_MIN) && width <= capability(codec, NV_ENC_CAPS_WIDTH_MAX)
        && height >= capability(codec, NV_ENC_CAPS_HEIGHT_MIN) && height <= capability(codec, NV_ENC_CAPS_HEIGHT_MAX);
}

static Settings settings_of(const NV_ENC_INITIALIZE_PARAMS *request) {
    const NV_ENC_CONFIG *config = request->encodeConfig;
    const NV_ENC_CONFIG_H264 *h264 = &config->encodeCodecConfig.h264Config;
    const NV_ENC_CONFIG_HEVC *h265 = &config->encodeCodecConfig.hevcConfig;
    bool is_h264 = is_same_guid(request->encodeGUID, NV_ENC_CODEC_H264_GUID);
    bool has_frame_rate = request->frameRateNum && request->frameRateDen;
    return (Settings){
        .is_h264 = is_h264,
        .width = request->encodeWidth,
        .height = request->encodeHeight,
        .frame_rate_numerator = has_frame_rate ? request->frameRateNum : DEFAULT_FRAME_RATE,
        .frame_rate_denominator = has_frame_rate ? request->frameRateDen : 1,
        .gop_length = config->gopLength,
        .rate_control = config->rcParams,
        .vui = is_h264 ? h264->h264VUIParameters : h265->hevcVUIParameters,
        .writes_delimiters = is_h264 ? h264->outputAUD : h265->outputAUD,
        .omits_parameter_sets = is_h264 ? h264->disableSPSPPS : h265->disableSPSPPS,
        .repeats_parameter_sets = is_h264 ? h264->repeatSPSPPS : h265->repeatSPSPPS,
    };
}

static NVENCSTATUS initialize(Session *session, NV_ENC_INITIALIZE_PARAMS *request) {
    Settings settings = settings_of(request);
    if (!settings.is_h264 && has_switch("h265-encoder-crashes")) abort();
    if (!settings.is_h264 && has_switch("h265-encoder-fails")) return NV_ENC_ERR_UNSUPPORTED_PARAM;
    if (!supports_size(request->encodeGUID, settings.width, settings.height)) return NV_ENC_ERR_INVALID_PARAM;
    session->settings = settings;
    session->is_idle = settings.is_h264 && is_idle_at(settings.width);
    if (session->is_idle) {
        put_idle_parameter_sets(&session->parameter_sets, &settings);
        return NV_ENC_SUCCESS;
    }
    session->codec = open_libav_encoder(&settings, &session->parameter_sets);
    return session->codec ? NV_ENC_SUCCESS : NV_ENC_ERR_INVALID_PARAM;
}

static NVENCSTATUS get_parameter_sets(Session *session, NV_ENC_SEQUENCE_PARAM_PAYLOAD *request) {
    const Bitstream *sets = &session->parameter_sets;
    if (sets->size > request->inBufferSize) return NV_ENC_ERR_NOT_ENOUGH_BUFFER;
    memcpy(request->spsppsBuffer, sets->data, sets->size);
    *request->outSPSPPSPayloadSize = sets->size;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS create_input(Session *session, NV_ENC_CREATE_INPUT_BUFFER *request) {
    Surface *input = malloc(sizeof *input);
    if (!input) return NV_ENC_ERR_OUT_OF_MEMORY;
    input->pitch = pitch_for(request->width);
    input->height = request->height;
    size_t bytes = surface_bytes(input->pitch, input->height);
    report_allocation(bytes);
    input->data = allocate_memory(bytes, session->is_idle ? IDLE_WRITABLE_POOL : NO_POOL);
    if (!input->data) {
        free(input);
        return NV_ENC_ERR_OUT_OF_MEMORY;
    }
    request->inputBuffer = input;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS lock_input(UNUSED void *session, NV_ENC_LOCK_INPUT_BUFFER *request) {
    const Surface *input = request->inputBuffer;
    request->bufferDataPtr = input->data;
    request->pitch = input->pitch;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS destroy_input(UNUSED void *session, Surface *input) {
    if (!input) return NV_ENC_ERR_INVALID_PTR;
    release_memory(input->data);
    free(input);
    return NV_ENC_SUCCESS;
}

// A resource is an input in CUDA memory that the caller owns.
static NVENCSTATUS register_resource(UNUSED void *session, NV_ENC_REGISTER_RESOURCE *request) {
    Surface *input = malloc(sizeof *input);
    if (!input) return NV_ENC_ERR_OUT_OF_MEMORY;
    input->data = request->resourceToRegister;
    input->pitch = request->pitch;
    input->height = request->height;
    request->registeredResource = input;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS map_resource(UNUSED void *session, NV_ENC_MAP_INPUT_RESOURCE *request) {
    request->mappedResource = request->registeredResource;
    request->mappedBufferFmt = NV_ENC_BUFFER_FORMAT_NV12;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS unregister_resource(UNUSED void *session, Surface *input) {
    free(input);
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS create_output(Session *session, NV_ENC_CREATE_BITSTREAM_BUFFER *request) {
    // The driver chooses the size. An uncompressed frame is an estimate of it.
    report_allocation(surface_bytes(session->settings.width, session->settings.height));
    request->bitstreamBuffer = calloc(1, sizeof(Output));
    return request->bitstreamBuffer ? NV_ENC_SUCCESS : NV_ENC_ERR_OUT_OF_MEMORY;
}

static NVENCSTATUS lock_output(UNUSED void *session, NV_ENC_LOCK_BITSTREAM *request) {
    const Output *output = request->outputBitstream;
    request->bitstreamBufferPtr = output->access_unit.data;
    request->bitstreamSizeInBytes = output->access_unit.size;
    request->outputTimeStamp = output->timestamp;
    request->outputDuration = output->duration;
    request->pictureType = output->position.in_gop == 0 ? NV_ENC_PIC_TYPE_IDR : NV_ENC_PIC_TYPE_P;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS destroy_output(UNUSED void *session, Output *output) {
    if (!output) return NV_ENC_ERR_INVALID_PTR;
    free(output->access_unit.data);
    free(output);
    return NV_ENC_SUCCESS;
}

static void start_access_unit(Bitstream *out, const Session *session) {
    const Settings *settings = &session->settings;
    out->size = 0;
    if (settings->writes_delimiters) {
        start_nal(out, settings->is_h264 ? H264_AUD : H265_AUD);
        put_bits(out, 3, I_AND_P_SLICES);
        end_nal(out);
    }
    uint32_t frame = settings->repeats_parameter_sets ? session->position.in_gop : session->position.in_stream;
    if (frame == 0 && !settings->omits_parameter_sets) {
        put_bytes(out, session->parameter_sets.data, session->parameter_sets.size);
    }
}

static NVENCSTATUS encode(Session *session, NV_ENC_PIC_PARAMS *request) {
    if (request->encodePicFlags & NV_ENC_PIC_FLAG_EOS) return NV_ENC_SUCCESS;
    Position *position = &session->position;
    bool is_forced_idr = request->encodePicFlags & NV_ENC_PIC_FLAG_FORCEIDR;
    if (is_forced_idr || position->in_gop >= session->settings.gop_length) position->in_gop = 0;

    Output *output = request->outputBitstream;
    output->timestamp = request->inputTimeStamp;
    output->duration = request->inputDuration;
    output->position = *position;
    start_access_unit(&output->access_unit, session);
    if (session->is_idle) {
        put_idle_slice(&output->access_unit, &session->settings, *position);
    } else if (!put_libav_slices(&output->access_unit, session->codec, request->inputBuffer, *position)) {
        return NV_ENC_ERR_GENERIC;
    }
    position->in_stream++;
    position->in_gop++;
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS succeed(void) {
    return NV_ENC_SUCCESS;
}

static NVENCSTATUS unimplemented(void) {
    return NV_ENC_ERR_UNIMPLEMENTED;
}

static const char *last_error(UNUSED void *session) {
    return "error of the stand-in driver";
}

EXPORT NVENCSTATUS NvEncodeAPIGetMaxSupportedVersion(uint32_t *version) {
    *version = API_VERSION_13_0;
    return NV_ENC_SUCCESS;
}

// The casts allow typed handles, where NVENC declares `void *`.
EXPORT NVENCSTATUS NvEncodeAPICreateInstance(NV_ENCODE_API_FUNCTION_LIST *api) {
    api->nvEncOpenEncodeSessionEx = (void *)open_session;
    api->nvEncDestroyEncoder = (void *)close_session;
    api->nvEncGetEncodeGUIDs = (void *)list_no_codecs;
    api->nvEncGetEncodeProfileGUIDCount = (void *)count_entries;
    api->nvEncGetEncodeProfileGUIDs = (void *)list_profiles;
    api->nvEncGetInputFormatCount = (void *)count_entries;
    api->nvEncGetInputFormats = (void *)list_formats;
    api->nvEncGetEncodeCaps = (void *)get_capability;
    api->nvEncGetEncodePresetConfig = (void *)succeed;
    api->nvEncGetEncodePresetConfigEx = (void *)succeed;
    api->nvEncInitializeEncoder = (void *)initialize;
    api->nvEncReconfigureEncoder = (void *)unimplemented;
    api->nvEncSetIOCudaStreams = (void *)succeed;
    api->nvEncGetSequenceParams = (void *)get_parameter_sets;
    api->nvEncCreateInputBuffer = (void *)create_input;
    api->nvEncLockInputBuffer = (void *)lock_input;
    api->nvEncUnlockInputBuffer = (void *)succeed;
    api->nvEncDestroyInputBuffer = (void *)destroy_input;
    api->nvEncRegisterResource = (void *)register_resource;
    api->nvEncMapInputResource = (void *)map_resource;
    api->nvEncUnmapInputResource = (void *)succeed;
    api->nvEncUnregisterResource = (void *)unregister_resource;
    api->nvEncCreateBitstreamBuffer = (void *)create_output;
    api->nvEncLockBitstream = (void *)lock_output;
    api->nvEncUnlockBitstream = (void *)succeed;
    api->nvEncDestroyBitstreamBuffer = (void *)destroy_output;
    api->nvEncEncodePicture = (void *)encode;
    api->nvEncGetLastErrorString = (void *)last_error;
    return NV_ENC_SUCCESS;
}
