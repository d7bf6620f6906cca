//! Blend modes, and what is done to pictures and round them. Numbers in claims come from the formulas of the contract,
//! worked out apart from the renderer.

use serde_json::json;

use super::{image, scene, text, video, with};
#[cfg(feature = "gpu")]
use crate::support::backends::own_gpu;
use crate::support::golden::{golden, staged};

goldens! {
    blend_multiply:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "multiply" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [20, 35, 96]); p.is(150, 80, [50, 105, 96]); };
    blend_screen:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "screen" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [124, 163, 224]); p.is(150, 80, [214, 233, 224]); };
    blend_overlay:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "overlay" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [40, 71, 192]); p.is(150, 80, [100, 210, 192]); };
    blend_darken:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "darken" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [64, 70, 128]); p.is(150, 80, [64, 128, 128]); };
    blend_lighten:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "lighten" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [80, 128, 192]); p.is(150, 80, [200, 210, 192]); };
    blend_color_dodge:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "color_dodge" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [93, 176, 255]); p.is(150, 80, [255, 255, 255]); };
    blend_color_burn:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "color_burn" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [0, 0, 129]); p.is(150, 80, [11, 101, 129]); };
    blend_hard_light:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "hard_light" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [40, 70, 192]); p.is(150, 80, [173, 210, 192]); };
    blend_soft_light:
        with(scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "blend_mode": "soft_light" }))]), &json!({ "background_color": "#4080c0" })),
        ("/elements/0/blend_mode", json!("none")),
        |p| { p.is(99, 60, [64, 128, 192]); p.is(120, 60, [46, 99, 192]); p.is(150, 80, [100, 162, 192]); };
    blend_of_translucent_layers:
        with(scene(&[
            image("disc", &json!({ "width": 120, "height": 120, "x": 130, "opacity": 60, "blend_mode": "multiply", "z_index": 2 })),
            image("quad", &json!({ "width": 90, "height": 90, "x": 180, "z_rotation": 20, "opacity": 80 })),
        ]), &json!({ "background_color": "#ffffff80" })),
        ("/elements/0/opacity", json!(50)),
        // The disc's (255, 160, 0) at 200/255 × 60 % over half-transparent white: 0.4706 covers 0.502, and mixes with
        // white to itself.
        |p| { let got = p.at(100, 90); let want = [188, 143, 68, 188];
            assert!(got.iter().zip(want).all(|(got, want)| got.abs_diff(want) <= 1), "{got:?}"); };
    blend_of_a_tilted_video:
        scene(&[
            video("bars", &json!({ "blend_mode": "screen", "y_rotation": 40, "width": 200, "height": 120, "z_index": 1 })),
            image("quad", &json!({ "width": 100, "height": 100, "x": 190 })),
        ]),
        ("/elements/0/blend_mode", json!("none")),
        // Green over red is yellow, red over red stays.
        |p| { p.is(172, 60, [255, 255, 0]); p.is(146, 60, [255, 0, 0]); p.is(3, 3, [0; 3]); };
    look_exposure:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "exposure": 50 }))]),
        ("/elements/0/exposure", json!(5)),
        |p| { p.is(120, 60, [95, 83, 150]); p.is(150, 80, [233, 245, 150]); p.is(162, 52, [255, 18, 150]); p.is(99, 50, [0; 3]); };
    look_exposure_down:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "exposure": -100 }))]),
        ("/elements/0/exposure", json!(5)),
        |p| { p.is(120, 60, [56, 49, 92]); p.is(150, 80, [146, 154, 92]); p.is(162, 52, [182, 7, 92]); p.is(99, 50, [0; 3]); };
    look_brightness:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "brightness": 30 }))]),
        ("/elements/0/brightness", json!(5)),
        |p| { p.is(120, 60, [118, 108, 166]); p.is(150, 80, [238, 248, 166]); p.is(162, 52, [255, 52, 166]); p.is(99, 50, [0; 3]); };
    look_contrast:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "contrast": 40 }))]),
        ("/elements/0/contrast", json!(5)),
        |p| { p.is(120, 60, [49, 32, 128]); p.is(150, 80, [248, 255, 128]); p.is(162, 52, [255, 0, 128]); p.is(99, 50, [0; 3]); };
    look_contrast_down:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "contrast": -60 }))]),
        ("/elements/0/contrast", json!(5)),
        |p| { p.is(120, 60, [109, 105, 128]); p.is(150, 80, [157, 161, 128]); p.is(162, 52, [176, 82, 128]); p.is(99, 50, [0; 3]); };
    look_saturation:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "saturation": 50 }))]),
        ("/elements/0/saturation", json!(5)),
        |p| { p.is(120, 60, [82, 67, 154]); p.is(150, 80, [199, 214, 91]); p.is(162, 52, [255, 0, 156]); p.is(99, 50, [0; 3]); };
    look_grey:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "saturation": -100 }))]),
        ("/elements/0/saturation", json!(5)),
        |p| { p.is(120, 60, [76, 76, 76]); p.is(150, 80, [202, 202, 202]); p.is(162, 52, [72, 72, 72]); p.is(99, 50, [0; 3]); };
    look_hue_rotate:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "hue_rotate": 120 }))]),
        ("/elements/0/hue_rotate", json!(5)),
        |p| { p.is(120, 60, [119, 66, 47]); p.is(150, 80, [139, 217, 241]); p.is(162, 52, [33, 102, 0]); p.is(99, 50, [0; 3]); };
    look_vignette:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "vignette": 80 }))]),
        ("/elements/0/vignette", json!(5)),
        |p| { p.is(120, 60, [80, 70, 128]); p.is(150, 80, [156, 163, 100]); p.is(162, 52, [57, 3, 29]); p.is(99, 50, [0; 3]); };
    look_color_overlay:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "color_overlay": "#ff800080" }))]),
        ("/elements/0/color_overlay", json!("#ff800010")),
        |p| { p.is(120, 60, [168, 99, 64]); p.is(150, 80, [228, 169, 64]); p.is(162, 52, [252, 71, 64]); p.is(99, 50, [0; 3]); };
    look_adjustments_in_order:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "exposure": 20, "brightness": 60, "contrast": -50, "saturation": -40, "hue_rotate": "-90deg", "vignette": 100 }))]),
        ("/elements/0/brightness", json!(5)),
        |p| { p.is(120, 60, [126, 148, 144]); p.is(150, 80, [146, 135, 138]); p.is(162, 52, [4, 5, 6]); p.is(99, 50, [0; 3]); };
    look_effect_invert:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "effects": [{ "type": "invert" }] }))]),
        ("/elements/0/effects/0/type", json!("sepia")),
        |p| { p.is(120, 60, [175, 185, 127]); p.is(150, 80, [55, 45, 127]); p.is(162, 52, [7, 241, 127]); p.is(99, 50, [0; 3]); };
    look_effect_invert_in_part:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "effects": [{ "type": "invert", "intensity": 25 }] }))]),
        ("/elements/0/effects/0/intensity", json!(10)),
        |p| { p.is(120, 60, [104, 99, 128]); p.is(150, 80, [164, 169, 128]); p.is(162, 52, [188, 71, 128]); p.is(99, 50, [0; 3]); };
    look_effect_sepia:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "effects": [{ "type": "sepia" }] }))]),
        ("/elements/0/effects/0/type", json!("invert")),
        |p| { p.is(120, 60, [114, 103, 83]); p.is(150, 80, [229, 212, 167]); p.is(162, 52, [77, 69, 56]); p.is(99, 50, [0; 3]); };
    look_effect_duotone:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "effects": [{ "type": "duotone" }] }))]),
        ("/elements/0/effects/0/type", json!("sepia")),
        |p| { p.is(120, 60, [78, 51, 85]); p.is(150, 80, [242, 169, 136]); p.is(99, 50, [0; 3]); };
    look_effect_posterize:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "effects": [{ "type": "posterize" }] }))]),
        ("/elements/0/effects/0/type", json!("invert")),
        |p| { p.is(120, 60, [85, 85, 170]); p.is(150, 80, [255, 255, 170]); p.is(162, 52, [255, 0, 170]); p.is(99, 50, [0; 3]); };
    look_effects_one_after_the_other:
        scene(&[image("ramp", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36, "effects": [{ "type": "posterize", "intensity": 50 }, { "type": "invert" }] }))]),
        ("/elements/0/effects/0/intensity", json!(10)),
        |p| { p.is(120, 60, [175, 191, 128]); p.is(150, 80, [48, 32, 128]); p.is(162, 52, [0, 255, 128]); p.is(99, 50, [0; 3]); };
    look_sharpness:
        with(scene(&[image("ramp", &json!({ "width": 64, "height": 36, "sharpness": 100 }))]), &json!({ "width": 64, "height": 1080 })),
        ("/elements/0/sharpness", json!(10)),
        // Even ramps stay as they are. At an edge, where its last pixels repeat, a blur of one pixel lacks 0.363 steps.
        |p| { p.is(20, 522 + 10, [80, 70, 128]); p.is(63, 522 + 35, [255, 250, 128]); };
    look_blur:
        scene(&[image("quad", &json!({ "width": 100, "height": 100, "blur": 100 }))]),
        ("/elements/0/blur", json!(50)),
        // Five pixels of blur: at 5.5 from the middle, 86 % of the bell lie on this side.
        |p| { let [r, g, ..] = p.at(154, 50); assert!(r.abs_diff(219) <= 4 && g.abs_diff(36) <= 4, "{r} {g}");
            p.is(111, 41, [255, 0, 0]); p.is(109, 60, [0; 3]); };
    look_blur_over_the_canvas:
        scene(&[image("quad", &json!({ "fit": "fill", "blur": 100 }))]),
        ("/elements/0/blur", json!(40)),
        |p| { let [r, g, b, a] = p.at(159, 89); assert!(r.abs_diff(128) <= 6 && g.abs_diff(128) <= 6 && b.abs_diff(128) <= 6, "{r} {g} {b}");
            assert_eq!(a, 255); p.is(5, 5, [255, 0, 0]); p.is(314, 174, [255; 3]); };
    look_of_a_turned_and_enlarged_video:
        scene(&[video("bars", &json!({ "width": 160, "height": 90, "x_scale": "150%", "y_scale": "150%", "z_rotation": 10, "y_rotation": 20, "crop_left": 0.25, "effects": [{ "type": "invert" }] }))]),
        ("/elements/0/effects/0/type", json!("sepia")),
        // Red turns to cyan, black to white.
        |p| { p.is(85, 80, [0, 255, 255]); p.is(240, 110, [255; 3]); p.is(3, 3, [0; 3]); };
    look_of_a_transparent_picture:
        with(scene(&[image("disc", &json!({ "width": 96, "height": 96, "effects": [{ "type": "invert" }] }))]), &json!({ "background_color": "#00ff00" })),
        ("/elements/0/effects/0/type", json!("sepia")),
        // (255, 160, 0) at 200/255 becomes (0, 95, 255).
        |p| { p.is(115, 45, [0, 255, 0]); p.is(160, 90, [0, 130, 200]); };
    // Sixty letters of 300 px and more are wider than any texture.
    text_wider_than_a_texture:
        scene(&[text(&"W".repeat(60), &json!({ "font_size": 400, "x_scale": "1%", "y_scale": "10%", "text_wrap": "nowrap" }))]),
        ("/elements/0/font_size", json!(300)),
        |p| { let [left, top, right, bottom] = p.ink(); assert!(right - left > 200 && bottom - top > 20, "{left} {top} {right} {bottom}"); };
    text_under_a_colour:
        scene(&[text("HHHH", &json!({ "font_size": 60, "color_overlay": "#ff0000" }))]),
        ("/elements/0/color_overlay", json!("#ff8000")),
        |p| { assert!(p.mean(0) > 5.0, "{}", p.mean(0)); assert!(p.mean(1) < 0.01, "{}", p.mean(1)); };
    border_radius_makes_a_circle:
        scene(&[image("quad", &json!({ "width": 100, "height": 100, "border_radius": "50%" }))]),
        ("/elements/0/border_radius", json!("40%")),
        |p| { p.is(120, 50, [0; 3]); p.is(130, 60, [255, 0, 0]); p.is(111, 80, [255, 0, 0]);
            // Half of a circle of 50 px has red in it.
            let want = 255.0 * std::f64::consts::PI * 1250.0 / 57600.0;
            assert!((p.mean(0) - want).abs() < 0.2, "{} {want}", p.mean(0)); };
    border_radius_of_a_video:
        scene(&[video("bars", &json!({ "width": 160, "height": 90, "border_radius": 30, "z_rotation": 10 }))]),
        ("/elements/0/border_radius", json!(29)),
        |p| { p.is(100, 90, [255; 3]); p.is(88, 38, [0; 3]); };
    border_color_and_width:
        scene(&[image("quad", &json!({ "width": 100, "height": 100, "border_color": "#ffff00", "border_width": 10 }))]),
        ("/elements/0/border_color", json!("#ffff80")),
        |p| { assert_eq!(p.ink(), [110, 40, 209, 139]); p.is(110, 40, [255, 255, 0]); p.is(119, 60, [255, 255, 0]); p.is(121, 60, [255, 0, 0]);
            p.is(200, 129, [255, 255, 0]); p.is(198, 128, [255; 3]); };
    border_width_in_percent:
        scene(&[image("quad", &json!({ "width": 100, "height": 50, "fit": "fill", "border_color": "#0000ff80", "border_width": "20%" }))]),
        ("/elements/0/border_width", json!("10%")),
        // A fifth of the shorter side: 10 px, half transparent.
        |p| { p.is(115, 80, [127, 0, 128]); p.is(122, 80, [255, 0, 0]); };
    border_round_an_empty_margin:
        scene(&[image("ramp", &json!({ "width": 100, "height": 100, "border_radius": 20, "border_color": "#00ff00", "border_width": 4 }))]),
        ("/elements/0/border_radius", json!(0)),
        |p| { p.is(111, 90, [0, 255, 0]); p.is(130, 50, [0; 3]); p.is(111, 41, [0; 3]); p.is(160, 41, [0, 255, 0]); p.is(160, 90, [128, 126, 128]); };
    border_of_a_box_larger_than_a_texture:
        scene(&[image("quad", &json!({ "x": "100%", "x_anchor": "100%", "width": 9000, "height": 100, "fit": "fill", "border_color": "#ffff00", "border_width": 10 }))]),
        ("/elements/0/border_color", json!("#ffff80")),
        |p| { p.is(315, 90, [255, 255, 0]); p.is(300, 70, [0, 255, 0]); };
    shadow_of_a_picture:
        with(scene(&[image("quad", &json!({ "width": 100, "height": 100, "shadow_color": "#0000ff", "shadow_x": 20, "shadow_y": "10%" }))]), &json!({ "background_color": "#ffffff" })),
        ("/elements/0/shadow_x", json!(10)),
        |p| { p.is(220, 145, [0, 0, 255]); p.is(229, 149, [0, 0, 255]); p.is(230, 149, [255; 3]); p.is(229, 150, [255; 3]); p.is(112, 145, [255; 3]); p.is(115, 45, [255, 0, 0]); };
    shadow_blur_is_soft:
        with(scene(&[image("quad", &json!({ "width": 100, "height": 100, "shadow_color": "#000000", "shadow_blur": 20, "shadow_x": 30 }))]), &json!({ "background_color": "#ffffff" })),
        ("/elements/0/shadow_blur", json!(10)),
        // Ten pixels of deviation: half of it at the edge, 16 % one deviation further.
        |p| { let (edge, far) = (p.at(239, 90)[0], p.at(249, 90)[0]);
            assert!(edge.abs_diff(122) <= 6 && far.abs_diff(212) <= 6, "{edge} {far}"); p.is(272, 90, [255; 3]);
            // Beside a corner of the shadow: half of it across, 29 % down.
            let corner = p.at(139, 145)[0]; assert!(corner.abs_diff(218) <= 6, "{corner}"); };
    shadow_offset_down:
        with(scene(&[image("quad", &json!({ "width": 60, "height": 60, "shadow_color": "#000000", "shadow_y": 30 }))]), &json!({ "background_color": "#ffffff" })),
        ("/elements/0/shadow_y", json!(20)),
        |p| { p.is(160, 149, [0; 3]); p.is(160, 150, [255; 3]); p.is(192, 140, [255; 3]); };
    shadow_has_the_shape_of_what_is_drawn:
        with(scene(&[
            image("disc", &json!({ "width": 96, "height": 96, "x": 80, "shadow_color": "#000000", "shadow_x": 30 })),
            text("H", &json!({ "font_size": 100, "x": 240, "width": 100, "shadow_color": "#ff0000", "shadow_x": 10, "text_color": "#0000ff" })),
        ]), &json!({ "background_color": "#ffffff" })),
        ("/elements/0/shadow_color", json!("#00000080")),
        |p| { p.is(156, 44, [255; 3]); let [r, ..] = p.at(145, 90); assert!(r.abs_diff(55) <= 2, "{r}");
            assert!(p.mean(2) < 245.0 && p.mean(0) < 250.0); };
    decorations_turn_with_their_box:
        with(scene(&[image("quad", &json!({ "width": 100, "height": 80, "fit": "cover", "z_rotation": 30, "x_rotation": 30, "border_radius": 16, "border_color": "#000000",
            "border_width": 5, "shadow_color": "#00000080", "shadow_blur": 12, "shadow_x": 10, "shadow_y": 14, "x_scale": "130%" }))]), &json!({ "background_color": "#80c0ff" })),
        ("/elements/0/shadow_color", json!("#000000ff")),
        |p| { p.is(3, 3, [128, 192, 255]); };
}

#[test]
fn a_crop_that_leaves_next_to_nothing_is_drawn() {
    let crops = json!({ "crop_left": 0.5, "crop_right": 0.49999999999, "width": 40, "height": 40 });
    let (scene, pictures) = staged(&scene(&[image("ramp", &crops)]));
    let graph = framelane::render::Graph::whole(&scene, &pictures);
    let drawn = framelane::render::software::draw(&graph, &pictures).unwrap();
    assert_eq!((drawn.width, drawn.height), (320, 180));
}

/// Ten tables, of which a device keeps eight as textures: the last two must not overwrite what others read.
#[cfg(feature = "gpu")]
#[test]
fn every_picture_keeps_its_own_table() {
    use framelane::render::gpu::GpuCompositor;
    use framelane::render::{Compositor as _, Graph};
    let Some(mut gpu) = own_gpu() else {
        return;
    };
    let layers = |brightness: u32| {
        let layer = |n: u32| {
            let place = json!({
                "x": n * 30, "width": 28, "x_anchor": 0, "id": n.to_string(), "brightness": brightness,
                "lut_url": "http://media.test/swap.cube",
            });
            image("ramp", &place)
        };
        (0..10).map(layer).collect::<Vec<_>>()
    };
    let (after, mut pictures) = staged(&scene(&layers(0)));
    for (picture, part) in pictures.iter_mut().zip(1_u8..) {
        let mut table = (**picture.table.as_ref().unwrap()).clone();
        let colors = table.colors.iter_mut().flatten();
        colors.for_each(|channel| *channel *= f32::from(part) / 10.0);
        picture.table = Some(std::sync::Arc::new(table));
    }
    let graph = Graph::whole(&after, &pictures);
    let wanted = gpu.draw(&graph, &pictures).unwrap();
    // By a device that has drawn eight of them otherwise.
    let mut gpu = GpuCompositor::new("auto").unwrap();
    let (before, _) = staged(&scene(&layers(20)[2..]));
    let eight = &pictures[..8];
    gpu.draw(&Graph::whole(&before, eight), eight).unwrap();
    let drawn = gpu.draw(&graph, &pictures).unwrap();
    assert!(drawn.planes[0].data == wanted.planes[0].data);
}

#[cfg(feature = "gpu")]
#[test]
fn a_frame_that_needs_much_memory_is_the_same_with_little() {
    use framelane::render::{Compositor as _, Graph};
    let Some(mut gpu) = own_gpu() else {
        return;
    };
    let blurred = |x: u32, mode: &str| {
        let effects = json!([{ "type": "invert" }, { "type": "box_blur" }]);
        let place = json!({ "x": x, "opacity": 80, "effects": effects, "blend_mode": mode });
        image("ramp", &place)
    };
    let modes = ["none", "multiply", "none", "none", "screen", "none"];
    let layers: Vec<_> = (0..)
        .zip(modes)
        .map(|(n, mode)| blurred(n * 20, mode))
        .collect();
    let (scene, pictures) = staged(&scene(&layers));
    let graph = Graph::whole(&scene, &pictures);
    let usual = gpu.draw(&graph, &pictures).unwrap();
    let most = graph.draws.iter().map(|draw| draw.bytes(&pictures)).max();
    let mut gpu = gpu.with_memory(most.unwrap());
    for _ in 0..2 {
        let drawn = gpu.draw(&graph, &pictures).unwrap();
        assert_eq!(drawn.planes[0].data, usual.planes[0].data);
    }
}

#[cfg(feature = "gpu")]
#[test]
fn a_frame_that_failed_leaves_no_empty_textures() {
    use framelane::render::gpu::GpuCompositor;
    use framelane::render::{Compositor as _, Graph};
    let Some(mut gpu) = own_gpu() else {
        return;
    };
    let (scene, pictures) = staged(&scene(&[
        image("ramp", &json!({ "width": 64, "height": 36 })),
        image("quad", &json!({ "effects": [{ "type": "invert" }] })),
    ]));
    let graph = Graph::whole(&scene, &pictures);
    let mut broken = pictures.clone();
    broken[1].frame.planes.clear();
    assert!(gpu.draw(&graph, &broken).is_err());
    let after = gpu.draw(&graph, &pictures).unwrap();
    let fresh = GpuCompositor::new("auto")
        .unwrap()
        .draw(&graph, &pictures)
        .unwrap();
    assert_eq!(after.planes[0].data, fresh.planes[0].data);
}
