// NVDEC receives slices and parsed fields, but libavcodec needs the parameter sets as NAL units.

#pragma once

// The second header needs the first.
#include <ffnvcodec/dynlink_cuda.h>
#include <ffnvcodec/dynlink_cuviddec.h>

#include "bitstream.h"

// Both return false for a picture whose parameter sets they cannot rebuild.
bool put_h264_parameter_sets(Bitstream *out, const CUVIDPICPARAMS *picture);
bool put_h265_parameter_sets(Bitstream *out, const CUVIDPICPARAMS *picture);
