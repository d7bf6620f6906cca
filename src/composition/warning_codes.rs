//! Every warning's code, severity, cause and remedy. `make regenerate ONLY=pages` writes them to
//! `docs/errors.md`, and the severities to the playground.

#[cfg(test)]
mod tests;

/// How a warning counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WarningSeverity {
    /// The output is known to be wrong, so a render fails unless it allows the code.
    Failure,
    /// The output may not be what was intended.
    Warning,
    /// Only the preview is affected.
    Note,
}

impl WarningSeverity {
    /// The severity of a received code. An unknown one, as from a newer server, is a warning.
    pub fn of(code: &str) -> Self {
        WarningCode::parse(code).map_or(Self::Warning, WarningCode::severity)
    }
}

macro_rules! warning_codes {
    ($($heading:literal {
        $($name:ident = $code:literal, $severity:ident, cause: $cause:literal, remedy: $remedy:literal;)+
    })+) => {
        /// A warning that this build can produce. Stored and transmitted codes are strings, so unknown ones pass through.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum WarningCode {
            $($(#[doc = concat!("`", $code, "`")] $name,)+)+
        }

        impl WarningCode {
            /// Every code.
            pub const ALL: &[Self] = &[$($(Self::$name,)+)+];

            /// The code in the API.
            pub const fn as_str(self) -> &'static str {
                match self {
                    $($(Self::$name => $code,)+)+
                }
            }

            /// `None`: this build does not declare `code`.
            pub fn parse(code: &str) -> Option<Self> {
                match code {
                    $($($code => Some(Self::$name),)+)+
                    _ => None,
                }
            }

            /// How it counts.
            pub fn severity(self) -> WarningSeverity {
                const SEVERITIES: &[WarningSeverity] = &[$($(WarningSeverity::$severity,)+)+];
                SEVERITIES[self as usize]
            }
        }

        /// The headings in `docs/errors.md`, each with its rows.
        #[cfg(test)]
        const SECTIONS: &[(&str, &[tests::Row])] = &[
            $(($heading, &[$(tests::Row { code: $code, cause: $cause, remedy: $remedy },)+]),)+
        ];
    };
}

impl serde::Serialize for WarningCode {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> serde::Deserialize<'de> for WarningCode {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let code = String::deserialize(deserializer)?;
        Self::parse(&code).ok_or_else(|| serde::de::Error::custom("unknown warning code"))
    }
}

warning_codes! {
    "Wrong output" {
        SpeechCutOff = "speech_cut_off", Failure,
            cause: "A stated length cuts words off a [voice-over](elements/audio.md#voice-overs) or off audio with `fit_speed`, or a recorded voice would add over 60 s",
            remedy: "Remove the `duration` or set it to `{\"until\": ID}`, shorten the text, or set [`fit_speed`](elements/late-values.md#fitted-speed) or raise its `max`";
        WordsUnspoken = "words_unspoken", Failure,
            cause: "The [voice](voices.md) leaves out words that it cannot read",
            remedy: "Use `pronunciations`, or a voice of their language";
        SpeechTruncated = "speech_truncated", Failure,
            cause: "The length or the word times of a provider's audio show that it [stopped early](voices.md#incomplete-speech)",
            remedy: "Split or reword the text";
        TextTooLong = "text_too_long", Failure,
            cause: "Text at rest leaves the canvas even at its `min_font_size`, or [cannot shrink](corrections.md#long-text) without revealing footage",
            remedy: "Shorten or wrap the text, or lower `min_font_size`";
        TextUnreadable = "text_unreadable", Failure,
            cause: "Text without a `text_color` rests both on a dark and on a light background, so that [no colour suits it](corrections.md#contrast)",
            remedy: "Split the text, set `text_color`, or add an outline, a shadow or a background";
        TextEmpty = "text_empty", Failure,
            cause: "A required text variable that is drawn or spoken is empty, except a list's field that is a whole text, as a table's cell is",
            remedy: "Give it a value, or declare `\"default\": \"\"`";
        CurrencyMismatch = "currency_mismatch", Failure,
            cause: "An amount such as `€19.90` is shown in another currency, without being converted",
            remedy: "Correct the currency, or convert the amount in `columns`";
        FormulaError = "formula_error", Failure,
            cause: "A text value is the error of a spreadsheet formula, such as `#N/A`",
            remedy: "Correct the formula, or exclude the row with `where`";
        HtmlDrawn = "html_drawn", Failure,
            cause: "A value in a drawn text has a closing HTML tag, or an entity such as `&amp;`",
            remedy: "Apply the filter `striptags`, in the template or in `columns`";
        TimeZoneUnknown = "time_zone_unknown", Failure,
            cause: "A time such as `14:30 BST` names a zone from which it cannot be converted to `time_zone`",
            remedy: "Write a date with an offset, as in `2026-07-01T14:30+01:00`";
        PlaceholderUnfilled = "placeholder_unfilled", Failure,
            cause: "`{{name}}` without `variables`, or `{name}` or `{% if %}` with it, would be drawn or spoken as it is",
            remedy: "Use double braces, and declare the variable";
        GlyphUnavailable = "glyph_unavailable", Failure,
            cause: "No font has a letter, digit or currency sign of the text",
            remedy: "[Add a font](operations/fonts.md) that covers it, or use `font_url`";
        FontNotInstalled = "font_not_installed", Failure,
            cause: "No family of a drawn text's `font_family` is installed",
            remedy: "`framelane fonts install`, [add the font](operations/fonts.md), or name a fallback, as in `\"Lato, sans-serif\"`";
        UnitMistaken = "unit_mistaken", Failure,
            cause: "A literal is a factor in a percent field (`opacity: 0.8`, `scale: 1.5`) or a fraction in a pixel field (`x: 0.9`, but not a shape's size), or all its keyframes are; a text's `stroke_width`, which is in em, is 1 or more; a value such as `38%` is used where 0.38 is needed",
            remedy: "Use the value that the message suggests";
        PresetNotFound = "preset_not_found", Failure,
            cause: "`animation_preset` names no preset",
            remedy: "Use a name from the [catalogue](elements/catalogue.md)";
        CutsAfterEnd = "cuts_after_end", Failure,
            cause: "All ranges of `remove` start after the source's end, and are not one range whose `end` is at least ten times its `start`",
            remedy: "Give the ranges in seconds of the source";
        ElementCovered = "element_covered", Failure,
            cause: "An image, video, waveform or shape is [never seen](elements/README.md#stacking-order), or a full-frame video hides a scene, and neither states a `z_index`",
            remedy: "Raise its `z_index`; see the [stacking order](elements/README.md#stacking-order)";
        ClipsOverlap = "clips_overlap", Failure,
            cause: "Two audible full-frame videos of different sources start together, neither states a `z_index`, and the upper one states no end or `volume`",
            remedy: "Set the second one's `time`, or put each into a scene";
        QrUnreadable = "qr_unreadable", Failure,
            cause: "A [QR code](elements/shape.md#qr-codes) is cut off, covered, nearly white, or has under 2 pixels per module",
            remedy: "Enlarge or move it, use a dark `fill`, shorten its text, or reduce `border_radius`";
        CuesMissing = "cues_missing", Failure,
            cause: "A caption file has no cues",
            remedy: "Check the file, or remove the element";
        ListEmpty = "list_empty", Failure,
            cause: "A `repeat` makes no copy, and the composition has nothing else to show",
            remedy: "Give the list an item, or add an element with `unless`";
        SvgLabelsMissing = "svg_labels_missing", Failure,
            cause: "An SVG has its text as HTML in a `foreignObject`, without a fallback",
            remedy: "Export it with plain text, as with Mermaid's `htmlLabels: false`, or as PNG";
        SourceIncomplete = "source_incomplete", Failure,
            cause: "The file is truncated: its container states a length, and over 0.5 s of what would play is missing",
            remedy: "Upload the whole file, or end the clip where the file ends";
        ImageIncomplete = "image_incomplete", Failure,
            cause: "A still image decodes only in part, or an animated one is truncated",
            remedy: "Upload the whole file";
        AudioUndecodable = "audio_undecodable", Failure,
            cause: "An audible element has audio, but no track that can be decoded",
            remedy: "Transcode to a [supported codec](inputs.md), or set `muted`";
        PersonNotFound = "person_not_found", Failure,
            cause: "[`remove_background`](people.md) finds nobody in any frame of the element",
            remedy: "Use footage of people near the camera, a green screen or a matte";
        FilterHidden = "filter_hidden", Failure,
            cause: "Footage hides a backdrop filter. This cannot be allowed",
            remedy: "Raise its `z_index`, or remove that";
        RedactionUncovered = "redaction_uncovered", Failure,
            cause: "A [backdrop filter that redacts](elements/shape.md#redaction) misses its footage in some frames",
            remedy: "Give the footage [`redact`](elements/video.md#redaction) instead";
        FitRequired = "fit_required", Failure,
            cause: "The request has no size, and a video that would be [contained](corrections.md) is under a [cover](elements/README.md#covers)",
            remedy: "Set its `fit`, or `width` and `height`";
    }

    "Composition" {
        Clamped = "clamped", Warning,
            cause: "A value was clamped to its range, `encoding.at`, `thumbnail_time` or a range of `keep` or `remove` is past the end, a `source_time` is not played, or an oversized JPEG was decoded at reduced size",
            remedy: "Use a value in range, or a smaller image";
        CharsetGuessed = "charset_guessed", Warning,
            cause: "A batch's CSV is not Unicode, and was read in a guessed encoding",
            remedy: "Set `charset`, or save it as UTF-8";
        SuspiciousValue = "suspicious_value", Warning,
            cause: "A required list, or a required text that is not drawn, is empty, a number is drawn without its zeros, or a [cell or row](batches.md#csv) looks wrong; it is used as given",
            remedy: "Correct the data, or the variable's type or default";
        UnusedData = "unused_data", Warning,
            cause: "No variable reads a [column that seems meant for one](batches.md#unused-data), or a number may be shown in another currency than its own",
            remedy: "Rename the column, or correct the currency";
        RowsSkipped = "rows_skipped", Warning,
            cause: "A batch with `skip_invalid` has [invalid rows](batches.md#invalid-rows), and renders only the others",
            remedy: "Correct the rows that the manifest lists as `invalid`";
        PlaceholderIgnored = "placeholder_ignored", Warning,
            cause: "A placeholder or a Jinja statement that is escaped, or in a monospaced family, is drawn as it is",
            remedy: "Use double braces, and declare the variable";
        SuspiciousExpression = "suspicious_expression", Warning,
            cause: "`plural` has a form that the locale never uses, or the template calls `warn`",
            remedy: "Test the number with `if`, or follow the template's message";
        CopiesOverlap = "copies_overlap", Warning,
            cause: "The copies of a repeated element all have the same time and position",
            remedy: "Put them in a box, or repeat a scene";
        FirstCopyOnly = "first_copy_only", Warning,
            cause: "Captions, a waveform, `follow` or `mask` name a repeated element, and get its first copy",
            remedy: "Put both into the repeated scene";
        NoVisibleElement = "no_visible_element", Warning,
            cause: "The output is only the background",
            remedy: "Add or unhide an element";
        ElementAfterEnd = "element_after_end", Warning,
            cause: "The element starts after its scene or the output ends",
            remedy: "Lower its `time`, or raise `duration`";
        ElementOffCanvas = "element_off_canvas", Warning,
            cause: "The element is outside the canvas in every frame",
            remedy: "Check its position, anchor and units, and the layout of its group";
        ElementHidden = "element_hidden", Warning,
            cause: "Opaque video, images or rectangles cover the element for its whole duration, it never overlaps its [mask](elements/masks.md), or its crop keyframes leave nothing",
            remedy: "Raise its `z_index`; see the [stacking order](elements/README.md#stacking-order)";
        MaskEndsEarly = "mask_ends_early", Warning,
            cause: "A [mask](elements/masks.md#timing) ends before its element, which is hidden from then on",
            remedy: "Lengthen the mask, as with `hold`, or shorten the element";
        BackgroundVisible = "background_visible", Warning,
            cause: "Full-frame footage or scenes end, and leave the default background with at most their overlays and captions",
            remedy: "Lengthen the element or close the gap; set `background_color` if it is intended";
        BackdropUncovered = "backdrop_uncovered", Warning,
            cause: "A transition shows what [frosted glass](elements/shape.md#backdrop-filters) blurs",
            remedy: "Let it start and end with the footage, or put both into one scene";
        TextOffCanvas = "text_off_canvas", Warning,
            cause: "Text at rest, or its background, crosses an edge of the canvas, and [does not shrink](corrections.md#long-text)",
            remedy: "Reduce `font_size`, wrap it or move it";
        DurationExceedsSource = "duration_exceeds_source", Warning,
            cause: "The clip ends more than 0.25 s before its `duration`, and is not [held automatically](elements/video.md#automatic-holds)",
            remedy: "Shorten `duration`, or set `loop` or `hold`";
        AudioCutOff = "audio_cut_off", Warning,
            cause: "Audio is cut off that may lose words: speech over music, or a clip that is not [listened to](elements/audio.md#voice-overs) and shows no sign of being music",
            remedy: "Remove the scene's `duration`, or set the composition's `duration` to `{\"until\": ID}`. To speed the voice up, set [`fit_speed`](elements/late-values.md#fitted-speed), or raise its `max`";
        AudioMuted = "audio_muted", Warning,
            cause: "Audio is muted where `speed` changes or is outside 0.25 to 4",
            remedy: "Set `muted`, or add the audio as an element of its own";
        CutsDiffer = "cuts_differ", Warning,
            cause: "Clips that start together are [cut](elements/video.md#cuts) differently, or a caption file is over a cut clip that it does not follow",
            remedy: "Set `follow`; for a caption file that is timed for the cut clip, to `\"\"`";
        NoSpeech = "no_speech", Warning,
            cause: "`remove_silence` found no speech in the clip, so nothing is removed",
            remedy: "Check `audio_track` and the trim, or use `remove`";
        DuckIneffective = "duck_ineffective", Warning,
            cause: "The element never [ducks](elements/audio.md#ducking), or ducks in pauses too",
            remedy: "Set the `threshold` that the message suggests";
        PathOutsideViewBox = "path_outside_view_box", Warning,
            cause: "A shape's path or points exceed its `view_box` by over a tenth",
            remedy: "Copy the `viewBox` of the SVG. For points, enlarge `view_box` or set `clip`";
        UnevenStroke = "uneven_stroke", Warning,
            cause: "A stretched `view_box` makes a stroke wider in one direction",
            remedy: "Use `shape`, or give the box and `view_box` one aspect ratio";
        QrUnscannable = "qr_unscannable", Warning,
            cause: "A [QR code](elements/shape.md#qr-codes) is too light, or does not scan at a `render_scale` below 1",
            remedy: "Use a dark `fill`, enlarge or move it, shorten its text, or reduce `border_radius`";
        QrMalformed = "qr_malformed", Warning,
            cause: "The link or Wi-Fi, contact or email record in a [QR code](elements/shape.md#qr-codes) is malformed; it is encoded as given",
            remedy: "Apply the `trim` filter to a link, or `qr_escape` to the values of a record";
        SuspiciousUnit = "suspicious_unit", Warning,
            cause: "A computed factor in a percent field (`scale: 1.5`), a fraction in a pixel field (`x: 0.5`), or pixels in an em or fraction field (`leading: 48`, `gap: 8`); the value is used as given",
            remedy: "Use the value that the message suggests";
        FieldWithoutEffect = "field_without_effect", Warning,
            cause: "A stroke, border, shadow or text background field lacks a field that it depends on (as `border_color` needs `border_width`), a motion or a keyframe is outside its element's time, a first keyframe has an `easing`, a `localized` counter has its own separator, an alpha mask is opaque, a luminance mask is black, a [morph](elements/scene.md#morph) has no pair or cannot move one, or keyframes, a backdrop filter, a blend mode or a waveform have no input",
            remedy: "Change the field that the message names";
        LoudnessNotReached = "loudness_not_reached", Warning,
            cause: "The audio cannot reach [`encoding.loudness`](outputs.md#loudness)",
            remedy: "Check the audio, lower the target, or raise `audio_bitrate`";
        BoxClipped = "box_clipped", Warning,
            cause: "An [isolated box](elements/box.md#overflow) cuts off a resting child or its shadow, and has another child that slides",
            remedy: "Set `\"overflow\": \"visible\"`, or `clip` if the cut is intended";
        BoxOverflow = "box_overflow", Warning,
            cause: "A child exceeds its [box](elements/box.md), or a box its container",
            remedy: "Enlarge the box, let the children wrap or shrink, or set `clip`";
        TextOverflow = "text_overflow", Warning,
            cause: "The text is larger than its box; with `text_fit`, at `min_font_size`",
            remedy: "Set `text_fit` or lower that size, enlarge the box or shorten the text";
        TextShrunk = "text_shrunk", Warning,
            cause: "A text or a caption shrinks to less than half its `font_size`",
            remedy: "Enlarge the box, shorten the text, set `overflow_wrap` or lower `font_size`";
        LowContrast = "low_contrast", Warning,
            cause: "Text at rest in a stated colour, without an outline or shadow, has a [contrast](corrections.md#contrast) below 2:1 with a known background",
            remedy: "Change either colour, for example with the `contrast_color` filter, or add an outline or a shadow";
        AlphaDropped = "alpha_dropped", Warning,
            cause: "`background_color` is transparent, but the output has no alpha channel",
            remedy: "Set `alpha` with `webm` or `mov`, or use `png`";
        SmartCopyUnused = "smart_copy_unused", Warning,
            cause: "No GOP qualifies for [smart copy](outputs.md#smart-copy), so every frame is encoded",
            remedy: "Follow the message, or remove `smart_copy`";
        SmartCopyPartial = "smart_copy_partial", Warning,
            cause: "[Smart copy](outputs.md#smart-copy) takes other clips, but encodes all of this one. The video is correct.",
            remedy: "Follow the message if speed matters";
        PaddedToEven = "padded_to_even", Warning,
            cause: "An odd side was [padded](outputs.md#formats-and-codecs)",
            remedy: "Use even dimensions";
        TransitionIgnored = "transition_ignored", Warning,
            cause: "The elements neither touch nor overlap, already have a transition, there is no pair to apply it to, it has no IDs and so joins only the scenes of a list that also has clips, or one has a `mask` or `backdrop_blur`",
            remedy: "Fix the timing, `from_id` and `to_id`, or put the element into a scene with its mask or footage";
        TransitionBlendIgnored = "transition_blend_ignored", Warning,
            cause: "A blend mode does not apply during a transition: the two elements have different modes, or the element's scene is isolated from the footage below",
            remedy: "Use the same mode, or move the footage into the scene";
    }

    "Text" {
        FontSubstituted = "font_substituted", Warning,
            cause: "A [substitute](operations/fonts.md#names) is used for a well-known family or for that of an SVG, or `font_url` lacks letters",
            remedy: "`framelane fonts install`, [add the font](operations/fonts.md), or use `font_url`";
        MissingGlyph = "missing_glyph", Warning,
            cause: "No font has a symbol or an ornament, which is left out, or a character of an SVG",
            remedy: "Use a font that covers it";
        UnknownAnimationPreset = "unknown_animation_preset", Warning,
            cause: "`word_animation` overrides `animation_preset`; in the `hosted` dialect, also an unknown preset",
            remedy: "Use a name from the [catalogue](elements/catalogue.md), or remove it";
        WordsDiffer = "words_differ", Warning,
            cause: "The words of `word_animation` differ from `text` and are shown instead, or one of `words` is not in `text`",
            remedy: "Make them match";
        CounterUnfinished = "counter_unfinished", Warning,
            cause: "The element or the output ends before a clock or a `stepped` counter does, or before a count starts",
            remedy: "Lower `length` or `start_time`";
        ValueRounded = "value_rounded", Warning,
            cause: "A computed value of a counter, or that of a clock or a `stepped` counter, has decimals, but `decimals` is not set",
            remedy: "Set `decimals`";
        StylesIgnored = "styles_ignored", Warning,
            cause: "The styles and positions of an ASS file are not used",
            remedy: "Style the text element";
        CaptionsEmpty = "captions_empty", Warning,
            cause: "The transcribed clip has no speech, or its part that plays has no cues; the element shows nothing",
            remedy: "Check the file, or remove the element";
        MarkupIgnored = "markup_ignored", Warning,
            cause: "`speech` or `script` has [markup](voices.md#markup), which is taken as text, or a local voice ignores a `<say-as>`",
            remedy: "Set `markup` to `true`, or to `false` if that is intended; replace the `<say-as>` with words";
        WordsOmitted = "words_omitted", Warning,
            cause: "With `markup`, the labels and directions that the message quotes are left out",
            remedy: "If one is ordinary text, put it in backticks";
        SpeechWithoutWords = "speech_without_words", Warning,
            cause: "Speech was detected, but the model recognised no words in it, or wrote an Indian language in another script",
            remedy: "Set `language`, use a larger model, or [correct the transcript](speech.md#correcting-a-transcript)";
        ScriptMismatch = "script_mismatch", Warning,
            cause: "The speech differs widely from `script`, or a [`phrase`](elements/late-values.md#phrases) matches only approximately",
            remedy: "Correct the [script](speech.md#captions-from-a-script)";
        SpeechUnreadable = "speech_unreadable", Warning,
            cause: "The text has no letter or digit, or a local [voice](voices.md) reads its SSML literally",
            remedy: "Write the text in words, or set `markup` to `true`";
        WordTimesEstimated = "word_times_estimated", Warning,
            cause: "A provider gave no word times, and its node could not transcribe the audio",
            remedy: "Pull a [Whisper model](models.md) there";
        NoFaces = "no_faces", Warning,
            cause: "`\"focus\": \"face\"` found no face, so the crop is centred",
            remedy: "Check the trim and `crop_*`, or set a point";
        BackgroundUncertain = "background_uncertain", Warning,
            cause: "[`remove_background`](people.md) found nobody, or no clear outline, in most frames of this time range",
            remedy: "Look at the output; use footage of people near the camera, a green screen or a matte";
        FacesPending = "faces_pending", Note,
            cause: "A preview centres a source whose [faces](faces.md) are not analysed yet",
            remedy: "Render once";
        SpeechPending = "speech_pending", Note,
            cause: "A preview estimates the length of speech that is not synthesised yet",
            remedy: "Render once, or run a task with the same options";
        SpeechIncomplete = "speech_incomplete", Warning,
            cause: "The transcript of a provider's audio [lacks a part of the text](voices.md#incomplete-speech)",
            remedy: "Split or reword the text";
        SpeechMispronounced = "speech_mispronounced", Warning,
            cause: "A local voice's [phonemes](voices.md#phonemes) are probably wrong",
            remedy: "Follow the message";
        TranscriptPending = "transcript_pending", Note,
            cause: "A preview omits captions, and estimates phrases, whose [speech](speech.md) is not transcribed yet",
            remedy: "Render once, or run a transcription task with the same options";
        CaptionOutsideElement = "caption_outside_element", Warning,
            cause: "Words or cues fall outside the element's time range",
            remedy: "Adjust their times, or the element's `time` and `duration`";
    }

    "Sources" {
        SourceShorterThanOutPoint = "source_shorter_than_out_point", Warning,
            cause: "The source of a video with `\"hold\": false` ends before `out_point` or `freeze_at`, or a clip's ends before `in_point`; the rest is silent or transparent",
            remedy: "Lower `out_point`";
        FramesDropped = "frames_dropped", Warning,
            cause: "A video has a higher frame rate than `format_source` gives the output, and stutters",
            remedy: "Set `frame_rate`";
        SourceCropped = "source_cropped", Warning,
            cause: "The request has no size, and a full-frame video with a `fit` or `focus` loses over 40 % of its area",
            remedy: "Set [`format_source`](elements/late-values.md#format-of-a-source), or `width` and `height`";
        SourceStartsLate = "source_starts_late", Warning,
            cause: "The first frame is after `in_point`; transparent until then",
            remedy: "Raise `in_point`";
        SourceStartsBetweenKeyframes = "source_starts_between_keyframes", Warning,
            cause: "The file starts mid-GOP; frames before the first keyframe cannot be decoded",
            remedy: "Raise `in_point`, or cut the file at a keyframe";
        AudioStartsLate = "audio_starts_late", Warning,
            cause: "The audio track does not cover the start of the range used; the gap is silent",
            remedy: "Trim the element if that matters";
        AudioEndsEarly = "audio_ends_early", Warning,
            cause: "The audio track does not cover the end of the range used; the gap is silent",
            remedy: "Trim the element if that matters";
        SourceDamaged = "source_damaged", Warning,
            cause: "The file is corrupt, or truncated where little or nothing is known to be missing; the decodable part is used",
            remedy: "Check the output; replace the file";
        PlaylistLengthMismatch = "playlist_length_mismatch", Warning,
            cause: "The media of an [HLS import](api.md#hls-playlists) is shorter or longer than its playlist says",
            remedy: "Check the import's end, and import the playlist again if media is missing";
        FormatAssumed = "format_assumed", Warning,
            cause: "A caption file's encoding or a LUT's value range was guessed, or an unknown LUT keyword was ignored",
            remedy: "Save captions as UTF-8; export a standard `.cube` with values of 0 to 1";
        FramesDuplicated = "frames_duplicated", Warning,
            cause: "A constant frame rate source has gaps; the previous frame is held",
            remedy: "Export the source again";
        FramesSkipped = "frames_skipped", Warning,
            cause: "Frames share a PTS, or an animated image (AVIF, HEIC, SVG) is shown as a still",
            remedy: "Re-encode; use APNG, GIF, WebP or video for animation";
        CodecUnsupported = "codec_unsupported", Warning,
            cause: "A track that the element can do without cannot be decoded; the others are used",
            remedy: "Transcode to a [supported codec](inputs.md)";
        TracksIgnored = "tracks_ignored", Warning,
            cause: "The file has unused tracks, or part of an image is [unsupported](inputs.md#images)",
            remedy: "Select with `audio_track`; export the image as PNG";
        ToneMapped = "tone_mapped", Warning,
            cause: "HDR (PQ or HLG) was tone-mapped to SDR BT.709",
            remedy: "None, or supply your own SDR grade";
    }

    "Server" {
        QuotaExceeded = "quota_exceeded", Warning,
            cause: "A preview's dry run finds that the render would cross a strict quota. A batch's dry run reports an exceeded quota as an error",
            remedy: "Wait for usage to expire, or raise the [quota](operations/quotas.md#workspace-quotas)";
        StorageUnavailable = "storage_unavailable", Warning,
            cause: "A batch's stored `metadata` cannot be read. A listed project reports an unreadable `render_request` as an error",
            remedy: "Check the [storage](operations/storage.md)";
    }
}
