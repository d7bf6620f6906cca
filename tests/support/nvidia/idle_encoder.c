// A grey H.264 stream without codec work: IDR frames have no residual, and P-frames skip every macroblock.

#include "encoder.h"

enum { FRAME_NUM_BITS = 4, IDR_PIC_IDS = 65536, POC_IN_DECODE_ORDER = 2, P_SLICE = 5, I_SLICE = 7 };
// 00100: Intra 16x16 with DC prediction. 1: DC prediction of chroma. 1: no QP delta. 1: no coefficients.
enum { GREY_MACROBLOCK = 0x27 };

static int macroblocks(int samples) {
    return (samples + MACROBLOCK_SIZE - 1) / MACROBLOCK_SIZE;
}

// In chroma samples.
static int crop_offset(int samples) {
    return (macroblocks(samples) * MACROBLOCK_SIZE - samples) / 2;
}

static void put_vui(Bitstream *out, const Settings *settings) {
    const NV_ENC_CONFIG_H264_VUI_PARAMETERS *vui = &settings->vui;
    put_flag(out, 0);  // aspect_ratio_info_present_flag
    put_flag(out, 0);  // overscan_info_present_flag
    put_flag(out, 1);  // video_signal_type_present_flag
    put_bits(out, 3, vui->videoFormat);
    put_flag(out, vui->videoFullRangeFlag);
    put_flag(out, vui->colourDescriptionPresentFlag);
    if (vui->colourDescriptionPresentFlag) {
        put_bits(out, 8, vui->colourPrimaries);
        put_bits(out, 8, vui->transferCharacteristics);
        put_bits(out, 8, vui->colourMatrix);
    }
    put_flag(out, 0);  // chroma_loc_info_present_flag
    put_flag(out, 1);  // timing_info_present_flag
    put_bits(out, 32, settings->frame_rate_denominator);  // num_units_in_tick
    put_bits(out, 32, 2 * settings->frame_rate_numerator);  // time_scale
    put_flag(out, 1);  // fixed_frame_rate_flag
    put_flag(out, 0);  // nal_hrd_parameters_present_flag
    put_flag(out, 0);  // vcl_hrd_parameters_present_flag
    put_flag(out, 0);  // pic_struct_present_flag
    put_flag(out, 0);  // bitstream_restriction_flag
}

static void put_sps(Bitstream *out, const Settings *settings) {
    start_nal(out, H264_SPS);
    put_bits(out, 8, H264_HIGH_PROFILE);
    put_bits(out, 8, 0);  // constraint flags
    put_bits(out, 8, H264_LEVEL_5_2);
    put_ue(out, 0);  // seq_parameter_set_id
    put_ue(out, CHROMA_420);
    put_ue(out, 0);  // bit_depth_luma_minus8
    put_ue(out, 0);  // bit_depth_chroma_minus8
    put_flag(out, 0);  // qpprime_y_zero_transform_bypass_flag
    put_flag(out, 0);  // seq_scaling_matrix_present_flag
    put_ue(out, FRAME_NUM_BITS - 4);
    put_ue(out, POC_IN_DECODE_ORDER);
    put_ue(out, 1);  // max_num_ref_frames
    put_flag(out, 0);  // gaps_in_frame_num_value_allowed_flag
    put_ue(out, macroblocks(settings->width) - 1);
    put_ue(out, macroblocks(settings->height) - 1);
    put_flag(out, 1);  // frame_mbs_only_flag
    put_flag(out, 1);  // direct_8x8_inference_flag
    put_flag(out, 1);  // frame_cropping_flag
    put_ue(out, 0);  // frame_crop_left_offset
    put_ue(out, crop_offset(settings->width));
    put_ue(out, 0);  // frame_crop_top_offset
    put_ue(out, crop_offset(settings->height));
    put_flag(out, 1);  // vui_parameters_present_flag
    put_vui(out, settings);
    end_nal(out);
}

static void put_pps(Bitstream *out) {
    start_nal(out, H264_PPS);
    put_ue(out, 0);  // pic_parameter_set_id
    put_ue(out, 0);  // seq_parameter_set_id
    put_flag(out, 0);  // entropy_coding_mode_flag
    put_flag(out, 0);  // bottom_field_pic_order_in_frame_present_flag
    put_ue(out, 0);  // num_slice_groups_minus1
    put_ue(out, 0);  // num_ref_idx_l0_default_active_minus1
    put_ue(out, 0);  // num_ref_idx_l1_default_active_minus1
    put_flag(out, 0);  // weighted_pred_flag
    put_bits(out, 2, 0);  // weighted_bipred_idc
    put_se(out, 0);  // pic_init_qp_minus26
    put_se(out, 0);  // pic_init_qs_minus26
    put_se(out, 0);  // chroma_qp_index_offset
    put_flag(out, 0);  // deblocking_filter_control_present_flag
    put_flag(out, 0);  // constrained_intra_pred_flag
    put_flag(out, 0);  // redundant_pic_cnt_present_flag
    end_nal(out);
}

void put_idle_parameter_sets(Bitstream *out, const Settings *settings) {
    put_sps(out, settings);
    put_pps(out);
}

void put_idle_slice(Bitstream *out, const Settings *settings, Position position) {
    bool is_idr = position.in_gop == 0;
    int count = macroblocks(settings->width) * macroblocks(settings->height);
    start_nal(out, is_idr ? H264_IDR_SLICE : H264_SLICE);
    put_ue(out, 0);  // first_mb_in_slice
    put_ue(out, is_idr ? I_SLICE : P_SLICE);
    put_ue(out, 0);  // pic_parameter_set_id
    put_bits(out, FRAME_NUM_BITS, position.in_gop % (1 << FRAME_NUM_BITS));
    if (is_idr) {
        put_ue(out, position.in_stream % IDR_PIC_IDS);
        put_flag(out, 0);  // no_output_of_prior_pics_flag
        put_flag(out, 0);  // long_term_reference_flag
        put_se(out, 0);  // slice_qp_delta
        for (int index = 0; index < count; index++) put_bits(out, 8, GREY_MACROBLOCK);
    } else {
        put_flag(out, 0);  // num_ref_idx_active_override_flag
        put_flag(out, 0);  // ref_pic_list_modification_flag_l0
        put_flag(out, 0);  // adaptive_ref_pic_marking_mode_flag
        put_se(out, 0);  // slice_qp_delta
        put_ue(out, count);  // mb_skip_run
    }
    end_nal(out);
}
