//! The bundled font files. The build script includes this module too, and hashes them.

macro_rules! bundled {
    ($($file:literal),* $(,)?) => {
        &[$(include_bytes!(concat!("../../../../config/fonts/", $file))),*]
    };
}

/// The files.
pub(super) static FILES: &[&[u8]] = bundled![
    "inter/Inter-Thin.otf",
    "inter/Inter-ThinItalic.otf",
    "inter/Inter-ExtraLight.otf",
    "inter/Inter-ExtraLightItalic.otf",
    "inter/Inter-Light.otf",
    "inter/Inter-LightItalic.otf",
    "inter/Inter-Regular.otf",
    "inter/Inter-Italic.otf",
    "inter/Inter-Medium.otf",
    "inter/Inter-MediumItalic.otf",
    "inter/Inter-SemiBold.otf",
    "inter/Inter-SemiBoldItalic.otf",
    "inter/Inter-Bold.otf",
    "inter/Inter-BoldItalic.otf",
    "inter/Inter-ExtraBold.otf",
    "inter/Inter-ExtraBoldItalic.otf",
    "inter/Inter-Black.otf",
    "inter/Inter-BlackItalic.otf",
    "noto/NotoSans-Regular.ttf",
    "noto/NotoSans-Bold.ttf",
    "noto/NotoSansArabic-Regular.ttf",
    "noto/NotoSansHebrew-Regular.ttf",
    "noto/NotoSansDevanagari-Regular.ttf",
    "noto/NotoSansThai-Regular.ttf",
    "noto/NotoSansArmenian-Regular.ttf",
    "noto/NotoSansBengali-Regular.ttf",
    "noto/NotoSansEthiopic-Regular.ttf",
    "noto/NotoSansGeorgian-Regular.ttf",
    "noto/NotoSansGujarati-Regular.ttf",
    "noto/NotoSansGurmukhi-Regular.ttf",
    "noto/NotoSansKannada-Regular.ttf",
    "noto/NotoSansKhmer-Regular.ttf",
    "noto/NotoSansLao-Regular.ttf",
    "noto/NotoSansMalayalam-Regular.ttf",
    "noto/NotoSansMyanmar-Regular.ttf",
    "noto/NotoSansSinhala-Regular.ttf",
    "noto/NotoSansTamil-Regular.ttf",
    "noto/NotoSansTelugu-Regular.ttf",
    "noto/NotoSansMath-Regular.ttf",
    "noto/NotoSansSymbols-Regular.ttf",
    "noto/NotoSansSymbols2-Regular.ttf",
    "noto/NotoColorEmoji.ttf",
    "droid/DroidSansFallbackFull.ttf",
    "nanum/NanumGothic-Regular.ttf",
];
