//! The built-in templates in other brands than their own.

use std::path::Path;

use anyhow::{Result, ensure};
use chaos::api::{Api, list};
use chaos::origin::Origin;
use serde_json::{Map, Value, json};

use super::new::{EXAMPLES, RATIOS, TEMPLATES};
use crate::support::server::{node, shared_turn};

const WORDS: &str = "Wonderful handmade ceramics from the northern workshop with matching saucers and seasonal glazes ";
/// What a preview says about the models that a render would run.
const NOTES: [&str; 3] = ["faces_pending", "speech_pending", "transcript_pending"];

fn template(name: &str, media: &Origin) -> Result<Value> {
    let text = std::fs::read_to_string(format!("{EXAMPLES}/{name}.json"))?;
    Ok(serde_json::from_str(
        &text.replace("media/", &media.url("")),
    )?)
}

/// The warnings of a template in any of its scenes, as at its full size.
async fn warnings(api: &Api, template: &Value, values: Value) -> Result<Vec<Value>> {
    let mut request = template.clone();
    request["values"] = values;
    request["layout"] = json!(true);
    request["preview_width"] = json!(192);
    let body = Some(request.to_string());
    let preview = api.request("POST", "/v1/preview", &[], body).await?;
    ensure!(preview.status == 200, "{}", preview.body);
    let mut warnings = list(&preview.body["warnings"]).to_vec();
    warnings.retain(|warning| !NOTES.iter().any(|note| warning["code"] == *note));
    Ok(warnings)
}

/// The `examples` of `variables`, with each text at its `max_length`. It ends in `last`, so that the items of a list differ.
fn longest(variables: &Value, examples: &dyn Fn(&str) -> Value, last: char) -> Map<String, Value> {
    let value_of = |name: &str, variable: &Value| match variable["max_length"].as_u64() {
        Some(length) if name != "currency" => {
            let letters = WORDS
                .chars()
                .cycle()
                .take(usize::try_from(length).unwrap() - 1);
            json!(String::from_iter(letters.chain([last])))
        }
        _ if variable["type"] == "list" => list(&examples(name))
            .iter()
            .zip(('a'..='z').cycle())
            .map(|(item, last)| longest(&variable["fields"], &|field| item[field].clone(), last))
            .collect(),
        _ => examples(name),
    };
    let declared = variables.as_object().into_iter().flatten();
    declared
        .map(|(name, variable)| (name.clone(), value_of(name, variable)))
        .filter(|(_, value)| !value.is_null())
        .collect()
}

#[tokio::test]
async fn every_template_suits_three_brands_in_four_ratios_with_its_longest_values() -> Result<()> {
    let turn = shared_turn().await?;
    for (name, color) in [("white.svg", "#fff"), ("dark.svg", "#10302a")] {
        let wordmark = format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="400" height="80"><path stroke="{color}" stroke-width="80" stroke-dasharray="64 20" d="M0 40H400"/></svg>"#
        );
        std::fs::write(turn.bench.file(name), wordmark)?;
    }
    let logos = Origin::start(turn.bench.scratch()).await?;
    let logo = logos.url("white.svg");
    let brands = [
        json!({"brand_color": "#0f5c4d", "font": "DM Sans, sans-serif", "logo": logo}),
        json!({"brand_color": "#f6e7c8", "accent_color": "#c2410c", "font": "Inter", "logo": logo,
            "heading_font": "Playfair Display, sans-serif", "logo_on_light": logos.url("dark.svg")}),
        json!({"brand_color": "#808080", "accent_color": "#ffd400", "font": "Montserrat, sans-serif", "logo": logo}),
    ];
    let media = Origin::start(Path::new(EXAMPLES).join("media")).await?;
    // The templates share their media.
    let node = node().with("CACHE__MAX_BYTES", &"1 GiB").start().await?;
    let api = node.api()?;
    let mut problems = Vec::new();
    for (name, _) in TEMPLATES {
        let template = template(name, &media)?;
        let variables = &template["variables"];
        let example = |name: &str| {
            let variable = &variables[name];
            variable
                .get("example")
                .unwrap_or(&variable["default"])
                .clone()
        };
        for brand in &brands {
            for ratio in RATIOS {
                let mut values = longest(variables, &example, 's');
                values.extend(
                    brand
                        .as_object()
                        .into_iter()
                        .flatten()
                        .map(|(name, value)| (name.clone(), value.clone())),
                );
                values.insert("ratio".to_owned(), json!(ratio));
                for warning in warnings(&api, &template, values.into()).await? {
                    problems.push(format!(
                        "{name} in {ratio}, {}: {warning}",
                        brand["brand_color"]
                    ));
                }
            }
        }
    }
    ensure!(problems.is_empty(), "{}", problems.join("\n"));
    Ok(())
}

#[tokio::test]
async fn no_brand_color_gives_low_contrast() -> Result<()> {
    let _turn = shared_turn().await?;
    let media = Origin::start(Path::new(EXAMPLES).join("media")).await?;
    let node = node().with("CACHE__MAX_BYTES", &"1 GiB").start().await?;
    let api = node.api()?;
    let low_contrast = async |template: &Value, color: &str| {
        let variables = template["variables"].as_object().into_iter().flatten();
        let mut values =
            Value::from_iter(variables.filter_map(|(name, variable)| {
                Some((name.clone(), variable.get("example")?.clone()))
            }));
        values["brand_color"] = json!(color);
        values["ratio"] = json!("1:1");
        values["logo"] = json!(media.url("logo.svg"));
        let mut warnings = warnings(&api, template, values).await?;
        warnings.retain(|warning| warning["code"] == "low_contrast");
        anyhow::Ok(warnings)
    };
    for (name, _) in TEMPLATES {
        let template = template(name, &media)?;
        for color in ["white", "black", "#ffd400", "#808080", "navy"] {
            let warnings = low_contrast(&template, color).await?;
            ensure!(warnings.is_empty(), "{name} in {color}: {warnings:?}");
        }
    }
    let mut fixed_ink = template("quiz", &media)?;
    fixed_ink["let"]["ink"] = json!("'#fde047'|color");
    let warnings = low_contrast(&fixed_ink, "#ffd400").await?;
    ensure!(!warnings.is_empty(), "yellow on yellow is not reported");
    Ok(())
}
