//! Scripts with markup.

use std::collections::BTreeMap;

use framelane_composition::Utterance;

/// Parses a script. A local voice and a provider get the same words, and every pause is within its request.
pub fn utterances(bytes: &[u8]) {
    let [local, remote] = ["local", "cloud"].map(|provider| {
        let utterance = Utterance {
            text: String::from_utf8_lossy(bytes).into_owned(),
            provider: provider.to_owned(),
            voice: None,
            rate: 1.0,
            pronunciations: BTreeMap::from([("a b".to_owned(), "c".to_owned())]),
            markup: Some(true),
        };
        let mut shown = Vec::new();
        for request in framelane_timeline::speech::synthesis_requests(&utterance) {
            assert!(
                request
                    .pauses
                    .iter()
                    .all(|pause| pause.before <= request.spoken.len())
            );
            shown.extend(request.written.into_iter().filter(|word| !word.is_empty()));
        }
        shown
    });
    assert_eq!(local, remote);
}
