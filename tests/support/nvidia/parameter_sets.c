// Parameter sets from CUVIDPICPARAMS, in the syntax of section 7.3.2 of H.264 and of H.265. They cover the coding tools
// of x264's and x265's presets, and have neither cropping nor VUI.

#include "parameter_sets.h"

enum { FLAT_SCALE = 16, H265_MAIN_10_PROFILE = 2, H265_LEVEL_6_2 = 186, H265_MAX_DPB_SIZE = 16 };
enum { H264_NAL_HEADER_BYTES = 1, H265_NAL_HEADER_BYTES = 2 };

static BitReader first_slice_header(const CUVIDPICPARAMS *picture, int nal_header_bytes) {
    return (BitReader){
        .data = picture->pBitstreamData,
        .size = picture->nBitstreamDataLen,
        .bit_offset = 8 * (START_CODE_BYTES + nal_header_bytes),
    };
}

static uint32_t h264_pps_id(const CUVIDPICPARAMS *picture) {
    BitReader header = first_slice_header(picture, H264_NAL_HEADER_BYTES);
    read_ue(&header);  // first_mb_in_slice
    read_ue(&header);  // slice_type
    return read_ue(&header);
}

static bool is_flat(const void *scaling_lists, size_t size) {
    const uint8_t *scales = scaling_lists;
    for (size_t index = 0; index < size; index++) {
        if (scales[index] != FLAT_SCALE) return false;
    }
    return true;
}

static void put_h264_sps(Bitstream *out, const CUVIDPICPARAMS *picture) {
    const CUVIDH264PICPARAMS *fields = &picture->CodecSpecific.h264;
    start_nal(out, H264_SPS);
    put_bits(out, 8, H264_HIGH_PROFILE);
    put_bits(out, 8, 0);  // constraint flags
    put_bits(out, 8, H264_LEVEL_5_2);
    put_ue(out, 0);  // seq_parameter_set_id
    put_ue(out, CHROMA_420);
    put_ue(out, fields->bit_depth_luma_minus8);
    put_ue(out, fields->bit_depth_chroma_minus8);
    put_flag(out, 0);  // qpprime_y_zero_transform_bypass_flag
    put_flag(out, 0);  // seq_scaling_matrix_present_flag
    put_ue(out, fields->log2_max_frame_num_minus4);
    put_ue(out, fields->pic_order_cnt_type);
    if (fields->pic_order_cnt_type == 0) put_ue(out, fields->log2_max_pic_order_cnt_lsb_minus4);
    put_ue(out, fields->num_ref_frames);
    put_flag(out, 0);  // gaps_in_frame_num_value_allowed_flag
    put_ue(out, picture->PicWidthInMbs - 1);
    put_ue(out, picture->FrameHeightInMbs - 1);
    put_flag(out, 1);  // frame_mbs_only_flag
    put_flag(out, fields->direct_8x8_inference_flag);
    put_flag(out, 0);  // frame_cropping_flag
    put_flag(out, 0);  // vui_parameters_present_flag
    end_nal(out);
}

static void put_h264_pps(Bitstream *out, const CUVIDH264PICPARAMS *fields, uint32_t pps_id) {
    start_nal(out, H264_PPS);
    put_ue(out, pps_id);
    put_ue(out, 0);  // seq_parameter_set_id
    put_flag(out, fields->entropy_coding_mode_flag);
    put_flag(out, fields->pic_order_present_flag);
    put_ue(out, 0);  // num_slice_groups_minus1
    put_ue(out, fields->num_ref_idx_l0_active_minus1);
    put_ue(out, fields->num_ref_idx_l1_active_minus1);
    put_flag(out, fields->weighted_pred_flag);
    put_bits(out, 2, fields->weighted_bipred_idc);
    put_se(out, fields->pic_init_qp_minus26);
    put_se(out, fields->pic_init_qs_minus26);
    put_se(out, fields->chroma_qp_index_offset);
    put_flag(out, fields->deblocking_filter_control_present_flag);
    put_flag(out, fields->constrained_intra_pred_flag);
    put_flag(out, fields->redundant_pic_cnt_present_flag);
    put_flag(out, fields->transform_8x8_mode_flag);
    put_flag(out, 0);  // pic_scaling_matrix_present_flag
    put_se(out, fields->second_chroma_qp_index_offset);
    end_nal(out);
}

bool put_h264_parameter_sets(Bitstream *out, const CUVIDPICPARAMS *picture) {
    const CUVIDH264PICPARAMS *fields = &picture->CodecSpecific.h264;
    // CUVIDPICPARAMS lacks the offsets of this type.
    if (fields->pic_order_cnt_type == 1) return false;
    if (!fields->frame_mbs_only_flag || fields->num_slice_groups_minus1) return false;
    if (fields->qpprime_y_zero_transform_bypass_flag) return false;
    if (!is_flat(fields->WeightScale4x4, sizeof fields->WeightScale4x4)) return false;
    if (!is_flat(fields->WeightScale8x8, sizeof fields->WeightScale8x8)) return false;
    put_h264_sps(out, picture);
    put_h264_pps(out, fields, h264_pps_id(picture));
    return true;
}

static uint32_t h265_pps_id(const CUVIDPICPARAMS *picture) {
    BitReader header = first_slice_header(picture, H265_NAL_HEADER_BYTES);
    header.bit_offset++;  // first_slice_segment_in_pic_flag
    if (picture->CodecSpecific.hevc.IrapPicFlag) header.bit_offset++;  // no_output_of_prior_pics_flag
    return read_ue(&header);
}

// Main 10 includes Main.
static void put_h265_profile_tier_level(Bitstream *out) {
    put_bits(out, 2, 0);  // general_profile_space
    put_flag(out, 0);  // general_tier_flag
    put_bits(out, 5, H265_MAIN_10_PROFILE);
    put_bits(out, 32, 1u << (31 - H265_MAIN_10_PROFILE));  // general_profile_compatibility_flag
    put_flag(out, 1);  // general_progressive_source_flag
    put_bits(out, 15, 0);  // other source and constraint flags
    put_bits(out, 32, 0);  // reserved
    put_bits(out, 8, H265_LEVEL_6_2);
}

// The caller of NVDEC reorders, so libavcodec need not delay any frame.
static void put_h265_sub_layer_ordering(Bitstream *out) {
    put_flag(out, 1);  // sub_layer_ordering_info_present_flag
    put_ue(out, H265_MAX_DPB_SIZE - 1);
    put_ue(out, 0);  // max_num_reorder_pics
    put_ue(out, 0);  // max_latency_increase_plus1
}

static void put_h265_vps(Bitstream *out) {
    start_nal(out, H265_VPS);
    put_bits(out, 4, 0);  // vps_video_parameter_set_id
    put_flag(out, 1);  // vps_base_layer_internal_flag
    put_flag(out, 1);  // vps_base_layer_available_flag
    put_bits(out, 6, 0);  // vps_max_layers_minus1
    put_bits(out, 3, 0);  // vps_max_sub_layers_minus1
    put_flag(out, 1);  // vps_temporal_id_nesting_flag
    put_bits(out, 16, 0xffff);  // reserved
    put_h265_profile_tier_level(out);
    put_h265_sub_layer_ordering(out);
    put_bits(out, 6, 0);  // vps_max_layer_id
    put_ue(out, 0);  // vps_num_layer_sets_minus1
    put_flag(out, 0);  // vps_timing_info_present_flag
    put_flag(out, 0);  // vps_extension_flag
    end_nal(out);
}

static void put_h265_sps(Bitstream *out, const CUVIDHEVCPICPARAMS *fields) {
    start_nal(out, H265_SPS);
    put_bits(out, 4, 0);  // sps_video_parameter_set_id
    put_bits(out, 3, 0);  // sps_max_sub_layers_minus1
    put_flag(out, 1);  // sps_temporal_id_nesting_flag
    put_h265_profile_tier_level(out);
    put_ue(out, 0);  // sps_seq_parameter_set_id
    put_ue(out, CHROMA_420);
    put_ue(out, fields->pic_width_in_luma_samples);
    put_ue(out, fields->pic_height_in_luma_samples);
    put_flag(out, 0);  // conformance_window_flag
    put_ue(out, fields->bit_depth_luma_minus8);
    put_ue(out, fields->bit_depth_chroma_minus8);
    put_ue(out, fields->log2_max_pic_order_cnt_lsb_minus4);
    put_h265_sub_layer_ordering(out);
    put_ue(out, fields->log2_min_luma_coding_block_size_minus3);
    put_ue(out, fields->log2_diff_max_min_luma_coding_block_size);
    put_ue(out, fields->log2_min_transform_block_size_minus2);
    put_ue(out, fields->log2_diff_max_min_transform_block_size);
    put_ue(out, fields->max_transform_hierarchy_depth_inter);
    put_ue(out, fields->max_transform_hierarchy_depth_intra);
    put_flag(out, 0);  // scaling_list_enabled_flag
    put_flag(out, fields->amp_enabled_flag);
    put_flag(out, fields->sample_adaptive_offset_enabled_flag);
    put_flag(out, 0);  // pcm_enabled_flag
    put_ue(out, 0);  // num_short_term_ref_pic_sets
    put_flag(out, 0);  // long_term_ref_pics_present_flag
    put_flag(out, fields->sps_temporal_mvp_enabled_flag);
    put_flag(out, fields->strong_intra_smoothing_enabled_flag);
    put_flag(out, 0);  // vui_parameters_present_flag
    put_flag(out, 0);  // sps_extension_present_flag
    end_nal(out);
}

static void put_h265_pps(Bitstream *out, const CUVIDHEVCPICPARAMS *fields, uint32_t pps_id) {
    start_nal(out, H265_PPS);
    put_ue(out, pps_id);
    put_ue(out, 0);  // pps_seq_parameter_set_id
    put_flag(out, fields->dependent_slice_segments_enabled_flag);
    put_flag(out, fields->output_flag_present_flag);
    put_bits(out, 3, fields->num_extra_slice_header_bits);
    put_flag(out, fields->sign_data_hiding_enabled_flag);
    put_flag(out, fields->cabac_init_present_flag);
    put_ue(out, fields->num_ref_idx_l0_default_active_minus1);
    put_ue(out, fields->num_ref_idx_l1_default_active_minus1);
    put_se(out, fields->init_qp_minus26);
    put_flag(out, fields->constrained_intra_pred_flag);
    put_flag(out, fields->transform_skip_enabled_flag);
    put_flag(out, fields->cu_qp_delta_enabled_flag);
    if (fields->cu_qp_delta_enabled_flag) put_ue(out, fields->diff_cu_qp_delta_depth);
    put_se(out, fields->pps_cb_qp_offset);
    put_se(out, fields->pps_cr_qp_offset);
    put_flag(out, fields->pps_slice_chroma_qp_offsets_present_flag);
    put_flag(out, fields->weighted_pred_flag);
    put_flag(out, fields->weighted_bipred_flag);
    put_flag(out, fields->transquant_bypass_enabled_flag);
    put_flag(out, 0);  // tiles_enabled_flag
    put_flag(out, fields->entropy_coding_sync_enabled_flag);
    put_flag(out, fields->loop_filter_across_slices_enabled_flag);
    put_flag(out, 1);  // deblocking_filter_control_present_flag
    put_flag(out, fields->deblocking_filter_override_enabled_flag);
    put_flag(out, fields->pps_deblocking_filter_disabled_flag);
    if (!fields->pps_deblocking_filter_disabled_flag) {
        put_se(out, fields->pps_beta_offset_div2);
        put_se(out, fields->pps_tc_offset_div2);
    }
    put_flag(out, 0);  // pps_scaling_list_data_present_flag
    put_flag(out, fields->lists_modification_present_flag);
    put_ue(out, fields->log2_parallel_merge_level_minus2);
    put_flag(out, fields->slice_segment_header_extension_present_flag);
    put_flag(out, 0);  // pps_extension_present_flag
    end_nal(out);
}

bool put_h265_parameter_sets(Bitstream *out, const CUVIDPICPARAMS *picture) {
    const CUVIDHEVCPICPARAMS *fields = &picture->CodecSpecific.hevc;
    // CUVIDPICPARAMS lacks the reference picture sets of the SPS. x265 writes its own into the slice headers.
    if (fields->num_short_term_ref_pic_sets || fields->long_term_ref_pics_present_flag) return false;
    if (fields->scaling_list_enable_flag || fields->pcm_enabled_flag || fields->tiles_enabled_flag) return false;
    if (fields->sps_range_extension_flag || fields->pps_range_extension_flag) return false;
    put_h265_vps(out);
    put_h265_sps(out, fields);
    put_h265_pps(out, fields, h265_pps_id(picture));
    return true;
}
