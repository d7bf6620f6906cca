//! Voice activity detection and ducking on the human recordings that `.ci/setup test` installs.

use std::path::Path;

use framelane::media::{MediaEngine as _, MixClip, MixPlan, speech};
use framelane::output::SoundCodec;
use framelane::timeline::MixDuck;
use framelane_timeline::speech::{Remainder, Verdict};

use super::engine;
use super::sound::whole;
use crate::support::clips::ffmpeg;

const PROMPTS: &str = "/usr/share/asterisk/sounds/en_US_f_Allison";
const READERS: &str = "/usr/share/pocketsphinx/test/data";
const MUSIC: [&str; 4] = [
    "macroform-cold_day",
    "macroform-the_simplicity",
    "manolo_camp-morning_coffee",
    "reno_project-system",
];
/// The default of `remove_silence`, in milliseconds.
const PADDING: i64 = 150;

/// The speech in the first 14 s of what ffmpeg makes with these arguments.
fn regions(arguments: &str) -> Vec<(i64, i64)> {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("mix.wav");
    ffmpeg(
        &Vec::from_iter(arguments.split(' ').chain(["-ar", "48000"])),
        &[],
        &file,
    );
    speech::regions(&engine(), &file, 0, 14_000, || {}).unwrap()
}

#[track_caller]
fn assert_kept(regions: &[(i64, i64)], (start, end): (i64, i64), case: &str) {
    let is_kept = |time| {
        regions
            .iter()
            .any(|(from, to)| (from - PADDING..to + PADDING).contains(&time))
    };
    assert!((start..end).all(is_kept), "{case}: {regions:?}");
}

#[test]
fn a_greeting_after_music_is_speech_and_the_music_is_not() {
    let mut mistaken = 0;
    for music in MUSIC {
        for (from, start) in [(0, 9000), (20, 8500), (30, 10_000), (40, 8200)] {
            let found = regions(&format!(
                "-ss {from} -t 8 -i /usr/share/asterisk/moh/{music}.wav -i {PROMPTS}/hello-world.wav -filter_complex \
                 [1]adelay={start}[v];[0][v]amix=normalize=0"
            ));
            assert_kept(&found, (start + 100, start + 1300), music);
            mistaken += found
                .iter()
                .map(|(from, to)| to.min(&8000) - from.min(&8000))
                .sum::<i64>();
        }
    }
    assert!(mistaken < 2500, "{mistaken} ms of 128 s of music");
}

#[test]
fn a_speaker_20_db_down_is_speech() {
    for (name, end) in [
        ("cards/001", 950),
        ("cards/003", 1300),
        ("librivox/sense_and_sensibility_01_austen_64kb-0880", 2700),
    ] {
        let found = regions(&format!(
            "-i {PROMPTS}/vm-intro.wav -i {READERS}/{name}.wav -f lavfi -i anoisesrc=d=12:a=0.004:seed=1 -filter_complex \
             [1]aecho=1:0.8:31|67|113:0.5|0.35|0.2,volume=-20dB,adelay=7500[v];[2][0][v]amix=3:normalize=0"
        ));
        assert_kept(&found, (7500 + 300, 7500 + end), name);
        assert!(
            found.iter().all(|(from, to)| *to < 6200 || *from > 7200),
            "{name}: {found:?}"
        );
    }
}

#[test]
fn speech_in_opposite_phase_is_found_as_in_phase() {
    let [equal, opposite] = ["1", "-1"].map(|sign| {
        regions(&format!(
            "-i {PROMPTS}/vm-intro.wav -af pan=stereo|c0=c0|c1={sign}*c0"
        ))
    });
    assert!(!equal.is_empty());
    assert_eq!(equal, opposite);
}

/// The verdict about the 15 s after `cut`, in milliseconds.
fn verdict(file: &Path, cut: i64) -> Verdict {
    let remainder = Remainder {
        track: 0,
        cut,
        span: (cut, cut + 15_000),
    };
    speech::verdict(&engine(), file, remainder).unwrap()
}

#[test]
fn recorded_voices_are_told_from_music() {
    for voice in [
        format!("{PROMPTS}/demo-congrats.wav"),
        format!("{PROMPTS}/../es_MX_f_Allison/demo-congrats.wav"),
        format!("{READERS}/librivox/sense_and_sensibility_01_austen_64kb-0870.wav"),
    ] {
        for cut in [500, 2000] {
            let found = verdict(Path::new(&voice), cut);
            assert_eq!(found, Verdict::SpeechWithPauses, "{voice} from {cut}");
        }
    }
    for music in MUSIC {
        let file = format!("/usr/share/asterisk/moh/{music}.wav");
        for cut in [2000, 45_000] {
            let found = verdict(Path::new(&file), cut);
            assert_eq!(found, Verdict::NoSpeech, "{music} from {cut}");
        }
    }
}

#[test]
fn a_voice_over_music_has_no_silent_pauses() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("mix.wav");
    let arguments = format!(
        "-i {PROMPTS}/demo-congrats.wav -ss 20 -i /usr/share/asterisk/moh/reno_project-system.wav -t 17 \
         -filter_complex [1]volume=-4dB[bed];[0][bed]amix=normalize=0"
    );
    ffmpeg(&Vec::from_iter(arguments.split(' ')), &[], &file);
    assert_eq!(verdict(&file, 2000), Verdict::Speech);
}

#[test]
fn room_noise_at_the_threshold_of_a_duck_is_reported_with_one_that_works() {
    let dir = tempfile::tempdir().unwrap();
    let files = [dir.path().join("voice.wav")];
    let stuck = |threshold| {
        let duck = MixDuck {
            under: vec![0],
            db: 12.0,
            attack: 0.15,
            release: 0.5,
            threshold,
        };
        let clips = vec![
            whole(0, 384_000),
            MixClip {
                duck: Some(duck),
                ..whole(0, 384_000)
            },
        ];
        let plan = MixPlan {
            samples: 384_000,
            clips,
            codec: SoundCodec::Pcm,
            kbps: 0,
            loudness: None,
        };
        engine()
            .mix(
                &plan,
                None,
                &files,
                &dir.path().join("mix.wav"),
                &mut |_| {},
            )
            .unwrap()
            .stuck
            .pop()
    };
    // Pink noise of -42, -44 and -60 dBFS RMS.
    for (amplitude, is_reported) in [(0.041, true), (0.033, true), (0.005, false)] {
        let arguments = format!(
            "-f lavfi -i anoisesrc=d=8:c=pink:a={amplitude}:seed=1 -i {PROMPTS}/vm-intro.wav -filter_complex amix=normalize=0,pan=stereo|c0=c0|c1=c0"
        );
        ffmpeg(&Vec::from_iter(arguments.split(' ')), &[], &files[0]);
        let found = stuck(-40.0);
        assert_eq!(found.is_some(), is_reported, "{amplitude}");
        assert_eq!(
            found.and_then(|found| stuck(found.level.unwrap() + 6.0)),
            None
        );
    }
}
