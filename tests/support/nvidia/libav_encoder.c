// Encoding by libavcodec's libx264 and libx265. Each frame yields its slices immediately.

#include <libavcodec/avcodec.h>
#include <libavutil/opt.h>

#include "encoder.h"

// The caller places the IDR frames. The 8x8 transform selects High, and `stitchable` keeps the QP out of the PPS.
#define X264_OPTIONS "keyint=infinite:scenecut=0:ipratio=1:cabac=1:8x8dct=1:stitchable=1"
#define X265_OPTIONS "keyint=-1:scenecut=0:ipratio=1:open-gop=0:info=0:pools=none:frame-threads=1:log-level=none"

// x264 is lossless at QP 0, which High does not allow.
enum { MIN_QP = 1, DEFAULT_QP = 23 };
enum { H264_NAL_TYPE_MASK = 0x1f, H264_SEI_TYPE = 6 };

static void set_rate_control(AVCodecContext *codec, const NV_ENC_RC_PARAMS *rate) {
    if (rate->rateControlMode == NV_ENC_PARAMS_RC_CONSTQP) {
        // One QP serves all frame types.
        av_opt_set_int(codec->priv_data, "qp", FFMAX(rate->constQP.qpIntra, MIN_QP), 0);
    } else if (rate->averageBitRate) {
        codec->bit_rate = rate->averageBitRate;
    } else {
        av_opt_set_int(codec->priv_data, "qp", DEFAULT_QP, 0);
    }
}

static void set_color(AVCodecContext *codec, const NV_ENC_CONFIG_H264_VUI_PARAMETERS *vui) {
    if (!vui->videoSignalTypePresentFlag) return;
    codec->color_range = vui->videoFullRangeFlag ? AVCOL_RANGE_JPEG : AVCOL_RANGE_MPEG;
    if (!vui->colourDescriptionPresentFlag) return;
    // Both sides use the code points of H.273.
    codec->color_primaries = (enum AVColorPrimaries)vui->colourPrimaries;
    codec->color_trc = (enum AVColorTransferCharacteristic)vui->transferCharacteristics;
    codec->colorspace = (enum AVColorSpace)vui->colourMatrix;
}

AVCodecContext *open_libav_encoder(const Settings *settings, Bitstream *parameter_sets) {
    const AVCodec *encoder = avcodec_find_encoder_by_name(settings->is_h264 ? "libx264" : "libx265");
    if (!encoder) return NULL;
    AVCodecContext *codec = avcodec_alloc_context3(encoder);
    if (!codec) return NULL;
    codec->width = settings->width;
    codec->height = settings->height;
    codec->pix_fmt = AV_PIX_FMT_YUV420P;
    codec->framerate = av_make_q(settings->frame_rate_numerator, settings->frame_rate_denominator);
    codec->time_base = av_inv_q(codec->framerate);
    codec->flags |= AV_CODEC_FLAG_GLOBAL_HEADER;
    codec->thread_count = 1;
    codec->log_level_offset = SILENT;
    set_rate_control(codec, &settings->rate_control);
    set_color(codec, &settings->vui);
    av_opt_set(codec->priv_data, "preset", "ultrafast", 0);
    av_opt_set(codec->priv_data, "tune", "zerolatency", 0);
    av_opt_set(codec->priv_data, "forced-idr", "1", 0);
    if (settings->is_h264) {
        av_opt_set(codec->priv_data, "x264-params", X264_OPTIONS, 0);
    } else {
        av_opt_set(codec->priv_data, "x265-params", X265_OPTIONS, 0);
    }
    if (avcodec_open2(codec, encoder, NULL) < 0) {
        avcodec_free_context(&codec);
        return NULL;
    }
    put_bytes(parameter_sets, codec->extradata, codec->extradata_size);
    return codec;
}

void close_libav_encoder(AVCodecContext *codec) {
    avcodec_free_context(&codec);
}

static void copy_to_planar(AVFrame *frame, const Surface *input) {
    for (int row = 0; row < frame->height; row++) {
        memcpy(frame->data[0] + row * frame->linesize[0], input->data + row * input->pitch, frame->width);
    }
    int chroma_width = frame->width / 2;
    for (int row = 0; row < frame->height / 2; row++) {
        const uint8_t *chroma = input->data + (input->height + row) * input->pitch;
        uint8_t *cb = frame->data[1] + row * frame->linesize[1];
        uint8_t *cr = frame->data[2] + row * frame->linesize[2];
        for (int x = 0; x < chroma_width; x++) {
            cb[x] = chroma[2 * x];
            cr[x] = chroma[2 * x + 1];
        }
    }
}

static bool send_frame(AVCodecContext *codec, const Surface *input, Position position) {
    AVFrame *frame = av_frame_alloc();
    if (!frame) return false;
    frame->width = codec->width;
    frame->height = codec->height;
    frame->format = codec->pix_fmt;
    frame->pts = position.in_stream;
    frame->pict_type = position.in_gop == 0 ? AV_PICTURE_TYPE_I : AV_PICTURE_TYPE_P;
    int result = av_frame_get_buffer(frame, 0);
    if (result == 0) {
        copy_to_planar(frame, input);
        result = avcodec_send_frame(codec, frame);
    }
    av_frame_free(&frame);
    return result == 0;
}

// The bytes before the first slice. They hold x264's signature, by which tests recognise the software encoder.
static int h264_sei_bytes(const AVPacket *packet) {
    for (int offset = 0; offset + START_CODE_BYTES < packet->size; offset++) {
        if (memcmp(packet->data + offset, "\0\0\1", START_CODE_BYTES)) continue;
        int type = packet->data[offset + START_CODE_BYTES] & H264_NAL_TYPE_MASK;
        if (type == H264_SEI_TYPE) continue;
        bool has_long_start_code = offset > 0 && packet->data[offset - 1] == 0;
        return has_long_start_code ? offset - 1 : offset;
    }
    return 0;
}

bool put_libav_slices(Bitstream *out, AVCodecContext *codec, const Surface *input, Position position) {
    if (!send_frame(codec, input, position)) return false;
    AVPacket *packet = av_packet_alloc();
    bool is_encoded = packet && avcodec_receive_packet(codec, packet) == 0;
    if (is_encoded) {
        int skipped = codec->codec_id == AV_CODEC_ID_H264 ? h264_sei_bytes(packet) : 0;
        put_bytes(out, packet->data + skipped, packet->size - skipped);
    }
    av_packet_free(&packet);
    return is_encoded;
}
