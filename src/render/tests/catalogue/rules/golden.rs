//! Every item has a look of its own, and keeps it. The sources are synthetic, so no decoder can change a hash.

use std::collections::{BTreeMap, BTreeSet};

use image::RgbaImage;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::cases::{Case, FRAMES, Kind, all, check};
use super::compare::require;
use super::footage::{Footage, SMALL};
use crate::clip::{Clip, max_difference};

const HASHES: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/tests/catalogue/rules/hashes.txt"
);

#[test]
fn no_item_looks_like_its_input_or_like_another() {
    let chart = Footage::chart(SMALL);
    let frames = |clip: Clip| FRAMES.map(|frame| clip.frame(frame));
    // A difference within the tolerance between backends does not count.
    let alike =
        |a: &[RgbaImage], b: &[RgbaImage]| a.iter().zip(b).all(|(a, b)| max_difference(a, b) <= 4);
    let mut seen: Vec<(Case, [RgbaImage; 3])> = Vec::new();
    check(all(), |case| {
        let own = frames(case.clip(&chart));
        let input = case.input(SMALL);
        for element in input["elements"].as_array().unwrap() {
            let mut alone = input.clone();
            alone["elements"] = json!([element]);
            require(
                !alike(&own, &frames(chart.clip(alone))),
                "looks like its input",
            )?;
        }
        if let Some((twin, _)) = seen
            .iter()
            .find(|(other, theirs)| other.kind == case.kind && alike(&own, theirs))
        {
            return Err(format!("looks like {twin}"));
        }
        seen.push((case.clone(), own));
        Ok(())
    });
}

/// One hash per item, over its scopes and directions. `UPDATE_GOLDEN=1` rewrites the file.
#[test]
fn frames_match_their_hashes() {
    let sources = [Footage::chart(SMALL), Footage::logo(SMALL)];
    let mut hashes: BTreeMap<String, Sha256> = BTreeMap::new();
    for case in all() {
        let hash = hashes
            .entry(format!("{:?}/{}", case.kind, case.name).to_lowercase())
            .or_default();
        let (frames, weaker): (&[u64], _) = match case.kind {
            Kind::Effect => (&[15, 57], Some(case.with(&json!({"intensity": 40})))),
            Kind::Motion | Kind::Transition => (&[0, 15, 30, 45, 58], None),
        };
        for variant in std::iter::once(case).chain(weaker) {
            for clip in sources.iter().map(|footage| variant.clip(footage)) {
                for frame in frames {
                    hash.update(clip.frame(*frame).as_raw());
                }
            }
        }
    }
    let lines = hashes
        .into_iter()
        .map(|(name, hash)| format!("{name} {}\n", hex::encode(hash.finalize())));
    let actual: String = lines.collect();
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(HASHES, &actual).unwrap();
    }
    let stored = std::fs::read_to_string(HASHES).unwrap();
    let [actual, stored] = [&actual, &stored].map(|text| text.lines().collect::<BTreeSet<_>>());
    let changed: BTreeSet<_> = actual
        .symmetric_difference(&stored)
        .filter_map(|line| line.split(' ').next())
        .collect();
    assert!(
        changed.is_empty(),
        "changed: {changed:?}; review them with `framelane gallery`, then run make regenerate ONLY=goldens"
    );
}
