//! Inputs that `FRAMELANE_SEED` determines: random bytes, and files of the corpus with random edits.

use std::path::Path;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

/// The longest random input, as in bolero's generator.
const RANDOM_BYTES: usize = 64;
const EDITED_INPUTS: usize = 50;

/// The number of random inputs, which takes each target a second or two.
fn random_inputs(target: &str) -> usize {
    match target {
        "expressions" => 400,
        "rows" | "scripts" => 2_000,
        "apng" | "captions" | "gif" | "heif" | "pictures" | "svg" | "webp" => 7_000,
        "requests" => 150_000,
        _ => 25_000,
    }
}

/// Runs a target on its seeded inputs, and saves the first one that panics.
pub(crate) fn check(target: &str, run: fn(&[u8])) {
    let seed = std::env::var("FRAMELANE_SEED").map_or(1, |seed| {
        seed.parse().expect("FRAMELANE_SEED is an integer")
    });
    let mut rng = StdRng::seed_from_u64(seed);
    let check = |input: &[u8]| {
        if std::panic::catch_unwind(|| run(input)).is_err() {
            let (_, path) = tempfile::NamedTempFile::new().unwrap().keep().unwrap();
            std::fs::write(&path, input).unwrap();
            panic!(
                "{target} fails with FRAMELANE_SEED={seed}; add {} to its corpus",
                path.display()
            );
        }
    };

    // Slices of one buffer, because an unoptimised generator is slower than the parsers.
    let mut noise = vec![0; random_inputs(target) + RANDOM_BYTES - 1];
    rng.fill(&mut noise[..]);
    for window in noise.windows(RANDOM_BYTES) {
        check(&window[..rng.random_range(0..=RANDOM_BYTES)]);
    }

    for file in corpus(target).iter().cycle().take(EDITED_INPUTS) {
        let mut input = file.clone();
        for _ in 0..rng.random_range(1..=4) {
            if let Some(byte) = input.get_mut(rng.random_range(0..=file.len())) {
                *byte = rng.random();
            }
        }
        check(&input);
    }
}

/// The files of a target's corpus, ordered by name.
fn corpus(target: &str) -> Vec<Vec<u8>> {
    let directory =
        Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("__fuzz__/tests__{target}/corpus"));
    let entries = directory.read_dir().expect("the target has a corpus");
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
        .iter()
        .map(|path| std::fs::read(path).unwrap())
        .collect()
}
