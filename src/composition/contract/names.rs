//! The closed lists of names in the contract, and the catalogue's as fields take them.

use shaders::catalogue::{self, Blend, Effect, MaskMode, Motion, Transition};
use shaders::programs::frame::MaskShape;

use crate::fields::names::{Named, names};
use crate::fields::object::Part;
use crate::output::{Container, Profile, VideoCodec};

names! {
    /// What fills the part of a box that `contain` leaves.
    Letterbox {
        /// Nothing.
        None = "none";
        /// A blurred copy of the source.
        Blur = "blur";
    }

    /// Whose behaviour applies where framelane and the hosted API differ.
    Dialect {
        /// framelane's own.
        Native = "native";
        /// That of the hosted API.
        Hosted = "hosted";
    }

    /// What a transition does to the audio of its elements.
    TransitionAudio {
        /// Nothing.
        None = "none";
        /// An equal-power crossfade.
        Crossfade = "crossfade";
    }

    /// The part of a stereo source that plays on both sides.
    AudioChannel {
        /// The left channel.
        Left = "left";
        /// The right channel.
        Right = "right";
        /// The average of both.
        Mono = "mono";
    }

    /// Named encoder settings.
    Quality {
        /// x264's crf 28.
        Draft = "draft";
        /// x264's crf 20.
        Standard = "standard";
        /// x264's crf 16.
        High = "high";
    }

    /// How the encoder distributes bits.
    RateControl {
        /// By `quality`, `crf` or `video_bitrate`.
        Crf = "crf";
        /// By what each segment shows.
        Auto = "auto";
    }

    /// x264's presets, fastest first.
    Speed {
        /// x264's `ultrafast`.
        Ultrafast = "ultrafast";
        /// x264's `superfast`.
        Superfast = "superfast";
        /// x264's `veryfast`.
        Veryfast = "veryfast";
        /// x264's `faster`.
        Faster = "faster";
        /// x264's `fast`.
        Fast = "fast";
        /// x264's `medium`.
        Medium = "medium";
        /// x264's `slow`.
        Slow = "slow";
        /// x264's `slower`.
        Slower = "slower";
        /// x264's `veryslow`.
        Veryslow = "veryslow";
        /// x264's `placebo`.
        Placebo = "placebo";
    }

    /// How a picture fills its box.
    Fit {
        /// Fills it, cropped, aspect kept.
        Cover = "cover";
        /// Whole within it, aspect kept.
        Contain = "contain";
        /// Stretched to it.
        Fill = "fill";
    }

    /// Weight and slant by name.
    FontStyle {
        /// As `font_weight` says, upright.
        Normal = "normal";
        /// As `font_weight` says, slanted.
        Italic = "italic";
        /// At least 700, upright.
        Bold = "bold";
        /// At least 700, slanted.
        BoldItalic = "bolditalic";
    }

    /// Alignment of lines.
    TextAlign {
        /// Flush left.
        Left = "left";
        /// Centred.
        Center = "center";
        /// Flush right.
        Right = "right";
        /// Flush left, or flush right in a right-to-left paragraph.
        Start = "start";
    }

    /// Alignment of the block of lines in its box.
    VerticalAlign {
        /// At the top.
        Top = "top";
        /// In the middle.
        Middle = "middle";
        /// At the bottom.
        Bottom = "bottom";
    }

    /// A line along text.
    TextDecoration {
        /// None.
        None = "none";
        /// Below it.
        Underline = "underline";
        /// Through it.
        Strikethrough = "strikethrough";
    }

    /// Whether long lines are broken.
    TextWrap {
        /// At the box's width.
        Wrap = "wrap";
        /// Never.
        Nowrap = "nowrap";
        /// Into lines of similar length.
        Balance = "balance";
    }

    /// What spoken words look like.
    WordStyle {
        /// They glow.
        Glow = "glow";
        /// They have a box behind them.
        Box = "box";
        /// They pop up.
        ScalePop = "scale_pop";
        /// They glide up.
        SlideUp = "slide_up";
        /// They fly in from the side.
        FlyIn = "fly_in";
        /// They have another colour.
        Color = "color";
    }

    /// What a movement moves.
    MotionScope {
        /// The element as a whole.
        Element = "element";
        /// The characters of a text, one after the other.
        Character = "character";
        /// The words of a text.
        Word = "word";
        /// The lines of a text, as it wraps.
        Line = "line";
    }

    /// Events of webhook endpoints (API.md §7).
    Event {
        /// A render was accepted.
        RenderQueued = "render.queued";
        /// A render began.
        RenderProcessing = "render.processing";
        /// A render is done.
        RenderCompleted = "render.completed";
        /// A render failed.
        RenderFailed = "render.failed";
        /// A render was cancelled.
        RenderCancelled = "render.cancelled";
        /// A render got on.
        RenderProgress = "render.progress";
        /// An upload or import can be used.
        AssetReady = "asset.ready";
        /// An upload or import cannot be used.
        AssetFailed = "asset.failed";
        /// Every row of a batch has finished.
        BatchCompleted = "batch.completed";
        /// A batch was stopped by an error.
        BatchFailed = "batch.failed";
        /// A batch was cancelled.
        BatchCancelled = "batch.cancelled";
        /// A task has its result.
        TaskCompleted = "task.completed";
        /// A task failed.
        TaskFailed = "task.failed";
        /// A completed render could not be delivered to its destination.
        RenderDeliveryFailed = "render.delivery_failed";
    }
}

impl AudioChannel {
    /// Its value in a stereo sample.
    pub fn select(self, [left, right]: [f32; 2]) -> f32 {
        match self {
            Self::Left => left,
            Self::Right => right,
            Self::Mono => left.midpoint(right),
        }
    }
}

impl Named for Container {
    fn all() -> impl Iterator<Item = Self> + Clone {
        Self::ALL.into_iter()
    }

    fn name(self) -> &'static str {
        self.facts().name
    }
}

impl Named for MaskShape {
    fn all() -> impl Iterator<Item = Self> + Clone {
        [
            Self::Circle,
            Self::Diamond,
            Self::Hexagon,
            Self::Star,
            Self::Heart,
            Self::Triangle,
        ]
        .into_iter()
    }

    fn name(self) -> &'static str {
        match self {
            Self::Circle => "circle",
            Self::Diamond => "diamond",
            Self::Hexagon => "hexagon",
            Self::Star => "star",
            Self::Heart => "heart",
            Self::Triangle => "triangle",
        }
    }
}

impl Named for MaskMode {
    fn all() -> impl Iterator<Item = Self> + Clone {
        Self::ALL.into_iter()
    }

    fn name(self) -> &'static str {
        self.transition().name
    }
}

impl Named for Profile {
    fn all() -> impl Iterator<Item = Self> + Clone {
        [Self::High, Self::Main, Self::Baseline].into_iter()
    }

    fn name(self) -> &'static str {
        match self {
            Self::High => "high",
            Self::Main => "main",
            Self::Baseline => "baseline",
        }
    }
}

impl Named for VideoCodec {
    fn all() -> impl Iterator<Item = Self> + Clone {
        Self::ALL.into_iter()
    }

    fn name(self) -> &'static str {
        self.name()
    }
}

/// Lets fields take the rows of a list of the catalogue.
macro_rules! rows {
    ($($row:ident in $rows:ident $(, $is_rendered:expr)?;)*) => { $(
        impl Named for &'static $row {
            fn all() -> impl Iterator<Item = Self> + Clone {
                catalogue::$rows.iter()
            }

            fn name(self) -> &'static str {
                self.name
            }

            $(fn is_rendered(self) -> bool {
                $is_rendered(self)
            })?
        }
    )* };
}

rows![
    Blend in BLENDS;
    Effect in EFFECTS, |effect: Self| effect.is_rendered();
    Motion in MOTIONS, |motion: Self| motion.is_rendered();
    Transition in TRANSITIONS;
];

/// Names are whole or missing.
macro_rules! whole {
    ($($name:ty),* $(,)?) => { $(
        impl Part for $name {
            type Given = Self;

            fn build(given: Self) -> Option<Self> {
                Some(given)
            }
        }
    )* };
}

whole![
    MaskMode,
    MaskShape,
    Container,
    Profile,
    VideoCodec,
    &'static Blend,
    &'static Effect,
    &'static Motion,
    &'static Transition,
];
