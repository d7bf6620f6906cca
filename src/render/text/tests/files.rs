//! Claims about font files: those of the machine, and those that compositions bring along.

use std::fs;
use std::path::Path;

use super::*;

const WOFF: &[u8] = include_bytes!("../../../../tests/fonts/bebas-neue.woff");
const WOFF2: &[u8] = include_bytes!("../../../../tests/fonts/bebas-neue.woff2");
const VARIABLE: &[u8] = include_bytes!("../../../../tests/fonts/quicksand-variable.woff2");

fn found(directory: &Path) -> Library {
    Library::find(&FontPlaces::only(directory), &Library::default())
}

fn in_family(family: &str) -> TextStyle {
    TextStyle {
        font_family: family.to_owned(),
        ..style("Hamburgefonts 123")
    }
}

#[test]
fn fonts_of_a_directory_are_named_by_their_families_and_what_is_broken_is_left_out() {
    let directory = tempfile::tempdir().unwrap();
    let inner = directory.path().join("inner");
    fs::create_dir(&inner).unwrap();
    fs::write(inner.join("a.woff2"), WOFF2).unwrap();
    fs::write(directory.path().join("b.WOFF2"), VARIABLE).unwrap();
    fs::write(directory.path().join("broken.ttf"), b"not a font").unwrap();
    fs::write(directory.path().join("cut.woff2"), &WOFF2[..5000]).unwrap();
    fs::write(directory.path().join("notes.txt"), b"no font either").unwrap();
    let library = found(directory.path());
    let unusable: Vec<_> = library.unusable.iter().map(|(path, _)| path).collect();
    let name = |name| directory.path().join(name);
    assert_eq!(unusable, [&name("broken.ttf"), &name("cut.woff2")]);
    assert_eq!(
        Library::find(&FontPlaces::only(directory.path()), &library),
        library
    );

    let engine = TextEngine::with(&library.into());
    for family in ["Bebas Neue", "bebasneue", "BEBAS-NEUE", "quicksand"] {
        assert_eq!(engine.notices(&in_family(family)), [], "{family}");
    }
    let known = engine.known_families();
    assert!(known.contains(&"Bebas Neue".to_owned()), "{known:?}");
    assert_eq!(engine.notices(&in_family("Comic Sans")).len(), 1);
}

#[test]
fn without_fonts_of_the_machine_the_bundled_ones_serve() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file");
    fs::write(&file, b"").unwrap();
    for (place, unusable) in [
        (directory.path().to_owned(), 0),
        (directory.path().join("absent"), 0),
        (file, 1),
    ] {
        let library = found(&place);
        assert_eq!(library.unusable.len(), unusable, "{place:?}");
        assert_eq!(library.paths().count(), 0);
        let engine = TextEngine::with(&library.into());
        assert_eq!(engine.notices(&in_family("Inter")), []);
        assert_eq!(
            engine.notices(&in_family("Roboto")),
            [TextNotice::FontNotInstalled("Roboto".to_owned())]
        );
    }
}

#[test]
fn a_font_that_changes_while_the_server_runs_is_not_drawn_with() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("a.woff2");
    for change in [None, Some(VARIABLE)] {
        fs::write(&file, WOFF2).unwrap();
        let engine = TextEngine::with(&found(directory.path()).into());
        match change {
            Some(other) => fs::write(&file, other).unwrap(),
            None => fs::remove_file(&file).unwrap(),
        }
        let drawn = engine.draw(&in_family("Bebas Neue"), &drawing((400.0, 100.0)));
        assert!(matches!(drawn, Err(RenderError::FontFile(_))));
        assert!(engine.check().is_err());
        // Read when it is needed, and no sooner.
        let engine = TextEngine::with(&Library::default().into());
        assert!(engine.check().is_ok());
    }
}

#[test]
fn the_digest_of_fonts_depends_on_what_is_in_the_files() {
    let directory = tempfile::tempdir().unwrap();
    let digest = || fonts_digest(&found(directory.path()));
    let bundled = digest();
    fs::write(directory.path().join("a.woff2"), WOFF2).unwrap();
    let one = digest();
    fs::rename(
        directory.path().join("a.woff2"),
        directory.path().join("b.woff2"),
    )
    .unwrap();
    assert_eq!(digest(), one);
    fs::write(directory.path().join("a.woff2"), VARIABLE).unwrap();
    assert!(bundled != one && digest() != one);
}

#[test]
fn packed_fonts_are_drawn_as_what_is_in_them() {
    let engine = TextEngine::new();
    let pixels = |bytes: &[u8]| {
        let family = engine.load_font(bytes.to_vec()).unwrap();
        engine.bind_font("http://a.example/f", &family);
        let style = TextStyle {
            font_url: Some("http://a.example/f".to_owned()),
            ..style("Bebas 123")
        };
        drawn(&engine, &style, 400.0).frame.planes[0].data.clone()
    };
    assert_eq!(pixels(WOFF), pixels(WOFF2));
    assert_ne!(pixels(WOFF), pixels(VARIABLE));
}

#[test]
fn packed_fonts_that_claim_to_be_huge_or_are_cut_short_are_refused() {
    let engine = TextEngine::new();
    for whole in [WOFF, WOFF2] {
        let mut huge = whole.to_vec();
        huge[16..20].copy_from_slice(&[0xff; 4]);
        assert!(engine.load_font(huge).is_err());
        for length in [0, 4, 20, 44, 100, whole.len() / 2, whole.len() - 100] {
            assert!(
                engine.load_font(whole[..length].to_vec()).is_err(),
                "{length}"
            );
        }
    }
    // The first table of the older format.
    let mut huge = WOFF.to_vec();
    huge[56..60].copy_from_slice(&[0xff; 4]);
    assert!(engine.load_font(huge).is_err());
}

#[test]
fn a_variable_font_has_every_weight_between_its_ends() {
    let engine = TextEngine::new();
    let family = engine.load_font(VARIABLE.to_vec()).unwrap();
    engine.bind_font("http://a.example/f", &family);
    let ink = |font_weight| {
        let style = TextStyle {
            font_url: Some("http://a.example/f".to_owned()),
            font_weight,
            font_size: 40.0,
            ..style("Weight")
        };
        let picture = drawn(&engine, &style, 400.0);
        let alphas = picture.frame.planes[0].data.iter().skip(3).step_by(4);
        alphas.map(|alpha| u64::from(*alpha)).sum::<u64>()
    };
    // This one goes from 300 to 700.
    let inks: Vec<u64> = (3..=7).map(|hundred| ink(hundred * 100)).collect();
    assert!(inks.windows(2).all(|pair| pair[0] < pair[1]), "{inks:?}");
    assert_eq!((ink(100), ink(900)), (inks[0], inks[4]));
}

#[test]
fn every_fetched_family_is_found_by_its_name_and_looks_like_no_other() {
    let library = Library::find(&FontPlaces::new(None), &Library::default());
    let packages = include_str!("../../../../config/fonts/families.txt");
    let packages = packages.lines().filter(|line| !line.starts_with('#'));
    let names: Vec<_> = packages.filter_map(|line| line.split(' ').next()).collect();
    assert!(names.len() >= 40);
    let engine = TextEngine::with(&library.into());
    let is_missing = |name: &&&str| !engine.notices(&in_family(name)).is_empty();
    let missing: Vec<_> = names.iter().filter(is_missing).collect();
    assert!(
        missing.is_empty(),
        "font families {missing:?} are not installed: run `make setup`"
    );
    let mut pictures = std::collections::HashMap::new();
    for name in names.into_iter().chain(["inter", "noto sans"]) {
        let picture = drawn(&engine, &in_family(name), 1000.0).frame;
        let same = pictures.insert(picture.planes[0].data.clone(), name);
        assert_eq!(same, None, "{name}");
    }
}

#[test]
fn a_font_that_is_cut_short_is_refused() {
    let whole = include_bytes!("../../../../config/fonts/inter/Inter-Thin.otf");
    let engine = TextEngine::default();
    assert!(engine.load_font(whole.to_vec()).is_ok());
    for part in [3_000, whole.len() * 6 / 10, whole.len() - 100] {
        assert!(engine.load_font(whole[..part].to_vec()).is_err(), "{part}");
    }
}
