//! The composition itself and what hangs off it, elements aside.

use std::collections::BTreeMap;

use shaders::catalogue;

use super::names::{Quality, Speed};
use super::{Element, Elements, Z_INDEX};
use crate::composition::Rgba;
use crate::composition::fields::names::Choice;
use crate::composition::fields::nested::{Labels, List, Nested};
use crate::composition::fields::numbers::{Bool, Integer, Seconds};
use crate::composition::fields::object::object;
use crate::composition::fields::spelled::{
    COLOR, FILE_NAME, FRAME_RATE, NAME, OBJECT_KEY, PlainUrl, URL,
};
use crate::composition::time::{FrameRate, MediaTime};
use crate::output::{Coding, Container, Holds, SAMPLE_RATE, VideoCodec};

object! {
    /// A composition that passed validation. Lengths are still relative: sources are not probed yet.
    Composition / CompositionGiven = "composition" {
        /// Canvas width in pixels; goes with height.
        width: u32, or "1280" = Integer { min: 16, max: 8192 };
        /// Canvas height in pixels; goes with width.
        height: u32, or "720" = Integer { min: 16, max: 8192 };
        /// By default the latest end of the visible elements, or 10.
        duration: MediaTime, optional = Seconds::LENGTH;
        /// Frames a second; 29.97 and "30000/1001" are one.
        frame_rate: FrameRate, or "30" = FRAME_RATE;
        /// Container of the file.
        output_format: Container, or "\"mp4\"" = Choice::<Container>::NEW;
        /// Without extension; by default the render's id.
        output_filename: String, optional = FILE_NAME;
        /// What lies under everything; by default black, with `alpha` nothing.
        background_color: Rgba, optional = COLOR;
        /// A picture under everything, cover-fitted.
        background_image_url: String, optional = URL;
        /// Keep transparency; webm and mov only.
        alpha: bool, or "false" = Bool;
        /// What is placed on the timeline.
        elements: Vec<Element>, or "[]" = Elements;
        /// Changes from one element to the next.
        transitions: Vec<Transition>, or "[]" = List::<Transition>::NEW;
        /// Echoed back; at most 50 keys of at most 40 characters, values of at most 500.
        metadata: BTreeMap<String, String>, or "{}" = Labels;
        /// Called for this render's events, and it alone.
        webhook_url: String, optional = PlainUrl { most: 1024 };
        /// How the file is encoded.
        encoding: Encoding, or "{}" = Nested::<Encoding>::NEW;
        /// Where the file is copied when it is done.
        destination: Destination, optional = Nested::<Destination>::NEW;
        /// Higher goes first.
        priority: i8, or "0" = Integer { min: -10, max: 10 };
        /// Without effect: remote media is always fetched.
        ingest_external: bool, optional = Bool;
    }

    /// How the file is encoded.
    Encoding / EncodingGiven = "encoding" {
        /// Picture codec; by default the container's first.
        video_codec: VideoCodec, optional = Choice::<VideoCodec>::NEW;
        /// draft, standard and high are crf 28, 20 and 16.
        quality: Quality, or "\"standard\"" = Choice::<Quality>::NEW;
        /// Constant rate factor, instead of the quality's.
        crf: u8, optional = Integer { min: 1, max: 51 };
        /// Average in kbit/s, instead of a constant rate factor.
        video_bitrate: u32, optional = Integer { min: 50, max: 200_000 };
        /// Rate of the sound in kbit/s, at most 320 in an mp3; wav has none.
        audio_bitrate: u32, or "192" = Integer { min: 32, max: 512 };
        /// Frames from one keyframe to the next at most.
        keyframe_interval: u32, optional = Integer { min: 1, max: 10_000 };
        /// Preset of x264 and x265; the other encoders go faster or slower with it.
        speed: Speed, or "\"veryfast\"" = Choice::<Speed>::NEW;
        /// Moment of a png or jpg, in seconds; by default the first frame.
        at: MediaTime, optional = Seconds::MOMENT;
    }

    /// Where the file is copied when it is done.
    Destination / DestinationGiven = "destination" {
        /// A bucket of the server's configuration.
        s3: S3Destination, required = Nested::<S3Destination>::NEW;
    }

    /// An object in a bucket that the server is set up with.
    S3Destination / S3DestinationGiven = "s3_destination" {
        /// Its name in the server's configuration.
        bucket: String, required = NAME;
        /// The object's key: 1 to 512 printable characters, no slash at its start.
        key: String, required = OBJECT_KEY;
    }

    /// A change from one element to the next.
    Transition / TransitionGiven = "transition" {
        /// What it looks like.
        kind ["type"]: &'static catalogue::Transition, required = Choice::<&'static catalogue::Transition>::NEW;
        /// How long it takes.
        duration: MediaTime, required = Seconds::LENGTH;
        /// The element that leaves; goes with `to_id`.
        from_id: String, optional = NAME;
        /// The element that comes; goes with `from_id`.
        to_id: String, optional = NAME;
        /// Where it is drawn; by default at the higher of the two.
        z_index: i32, optional = Z_INDEX;
    }
}

impl Composition {
    /// The same with elements that begin and end on the frames that they miss by less than a microsecond. The frames of
    /// an output of sound alone are its samples.
    #[must_use]
    pub fn snapped(mut self) -> Self {
        if self.output_format.facts().holds == Holds::Sound {
            self.frame_rate = FrameRate::new(SAMPLE_RATE, 1).unwrap_or(self.frame_rate);
        }
        for element in &mut self.elements {
            element.snap(self.frame_rate);
        }
        self
    }

    /// How the pictures are coded.
    pub fn coding(&self) -> Coding {
        let codecs = self.output_format.facts().codecs.iter().copied();
        let mut usual = codecs.filter(|codec| !self.alpha || codec.keeps_alpha());
        Coding {
            codec: self.encoding.video_codec.or_else(|| usual.next()),
            alpha: self.alpha,
        }
    }

    /// What lies under everything.
    pub fn background(&self) -> Rgba {
        let usual = if self.alpha {
            Rgba::NOTHING
        } else {
            Rgba::BLACK
        };
        self.background_color.unwrap_or(usual)
    }
}

impl Encoding {
    /// x264's constant rate factor.
    pub fn constant_rate_factor(&self) -> u8 {
        self.crf.unwrap_or(match self.quality {
            Quality::Draft => 28,
            Quality::Standard => 20,
            Quality::High => 16,
        })
    }

    /// Quality of a JPEG, 1–100.
    pub fn jpeg_quality(&self) -> u8 {
        match self.quality {
            Quality::Draft => 70,
            Quality::Standard => 85,
            Quality::High => 95,
        }
    }
}
