//! `framelane batch` with rows that fail, and with paths that depend on the row.

use std::fs;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use chaos::node::Node;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::support::server::{Turn, node, shared_turn};

const BATCH: &str = "batch template.json rows.json -o out";

struct Directory {
    server: Node,
    turn: Turn,
}

impl Directory {
    /// With a template of `elements` that renders a PNG, and `photos/red.png` and `photos/blue.png`.
    async fn new(mut variables: Value, elements: Value) -> Result<Self> {
        let turn = shared_turn().await?;
        let directory = Self {
            server: node().start().await?,
            turn,
        };
        fs::create_dir(directory.file("photos"))?;
        for (name, color) in [("red", [255_u8, 0, 0]), ("blue", [0, 0, 255])] {
            image::RgbImage::from_pixel(16, 16, color.into())
                .save(directory.file(&format!("photos/{name}.png")))?;
        }
        variables["name"] = json!({"type": "text"});
        let template = json!({"width": 16, "height": 16, "output_format": "png", "output_filename": "{{name}}",
            "variables": variables, "elements": elements});
        fs::write(directory.file("template.json"), template.to_string())?;
        Ok(directory)
    }

    fn file(&self, name: &str) -> PathBuf {
        self.turn.bench.file(name)
    }

    async fn stderr(&self, arguments: &str) -> Result<String> {
        let output = Command::new(self.turn.bench.binary())
            .args(arguments.split(' '))
            .current_dir(self.turn.bench.scratch())
            .env("FRAMELANE_URL", self.server.api()?.edge())
            .output()
            .await?;
        Ok(String::from_utf8(output.stderr)?)
    }

    /// Writes `rows.json`, runs the command and checks its message.
    async fn expect(&self, arguments: &str, rows: &Value, message: &str) -> Result<()> {
        fs::write(self.file("rows.json"), rows.to_string())?;
        let printed = self.stderr(arguments).await?;
        ensure!(
            printed.contains(message),
            "expected `{message}` in: {printed}"
        );
        Ok(())
    }
}

#[tokio::test]
async fn a_failure_costs_only_its_row() -> Result<()> {
    let image = json!({"type": "image", "source_url": "{{photo}}", "duration": 1});
    let directory = Directory::new(
        json!({"photo": {"type": "url", "default": "photos/red.png"}}),
        json!([image]),
    )
    .await?;
    let dead = directory.turn.bench.origin().await?;
    let dead_rows = |prefix: &str, last: &str| {
        let rows = (0..10)
            .map(|row| json!({"name": format!("{prefix}{row}"), "photo": dead.url("gone.png")}));
        Value::from_iter(rows.chain(last.split(' ').map(|name| json!({"name": name}))))
    };
    directory
        .expect(
            BATCH,
            &dead_rows("a", "good"),
            "10 rows failed before any completed",
        )
        .await?;
    directory
        .expect(
            BATCH,
            &dead_rows("a", "good"),
            "1 rendered, 0 already finished, 10 failed",
        )
        .await?;
    directory
        .expect(
            BATCH,
            &dead_rows("b", "good new"),
            "1 rendered, 1 already finished, 10 failed",
        )
        .await?;

    fs::write(
        directory.file("corrupt.png"),
        &fs::read(directory.file("photos/red.png"))?[..20],
    )?;
    fs::create_dir(directory.file("out/taken.png"))?;
    let rows =
        json!([{"name": "corrupt", "photo": "corrupt.png"}, {"name": "taken"}, {"name": "last"}]);
    directory
        .expect(BATCH, &rows, "1 rendered, 0 already finished, 2 failed")
        .await?;
    let manifest = fs::read_to_string(directory.file("out/manifest.csv"))?;
    assert!(
        manifest.contains("failed to upload") && manifest.contains("failed to download"),
        "{manifest}"
    );

    let rows = json!([{"name": "short"}, {"name": "語".repeat(90)}]);
    directory
        .expect(BATCH, &rows, "output_filename: the file name has 274 bytes")
        .await?;
    for command in ["render", "preview --at 0"] {
        let arguments = format!("{command} template.json --values rows.json -o rows.json");
        directory
            .expect(
                &arguments,
                &json!({"name": "a"}),
                "would overwrite the input",
            )
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn paths_with_placeholders_render_as_in_a_single_render() -> Result<()> {
    let color = json!({"type": "enum", "options": ["red", "blue", "green"]});
    let badges = json!({"type": "list", "fields": {"color": color, "x": {"type": "number"}}, "default": [{"color": "blue", "x": 4}]});
    let badge = json!({"type": "image", "source_url": "photos/{{badge.color}}.png", "duration": 1, "width": 4, "x": "{{badge.x}}"});
    let elements = json!([
        {"type": "scene", "repeat": {"over": "badges", "as": "badge"}, "elements": [badge]},
        {"type": "image", "source_url": "photos/{{plan}}.png", "duration": 1},
    ]);
    let directory = Directory::new(json!({"plan": color, "badges": badges}), elements).await?;
    let rows = [
        json!({"name": "0", "plan": "red"}),
        json!({"name": "1", "plan": "blue", "badges": [{"color": "red", "x": 4}, {"color": "blue", "x": 12}]}),
        json!({"name": "2", "plan": "blue", "badges": []}),
    ];
    directory.expect(BATCH, &json!(rows), "3 rendered").await?;
    for (index, mut row) in rows.into_iter().enumerate() {
        row["$schema"] = json!("values.schema.json");
        directory
            .expect(
                "render template.json --values rows.json -o single.png",
                &row,
                "written",
            )
            .await?;
        assert_eq!(
            fs::read(directory.file("single.png"))?,
            fs::read(directory.file(&format!("out/{index}.png")))?,
            "{row}"
        );
    }
    let missing = json!([{"name": "3", "plan": "green"}]);
    for message in ["photos/green.png", "rows[0]: elements[1].source_url: "] {
        directory.expect(BATCH, &missing, message).await?;
    }
    Ok(())
}

#[tokio::test]
async fn an_expression_chooses_a_path_only_where_its_condition_holds() -> Result<()> {
    let items = json!({"type": "list", "fields": {"n": {"type": "number", "default": null}}});
    let image = json!({"type": "image", "repeat": {"over": "items", "as": "item"}, "if": "item.n is not none", "duration": 1,
        "source_url": "{{ 'photos/red.png' if 1 / item.n > 0 else 'photos/blue.png' }}"});
    let directory = Directory::new(json!({"items": items}), json!([image])).await?;
    let rows = json!([{"name": "0", "items": [{}, {"n": 1}]}, {"name": "2", "items": [{"n": -1}]}]);
    directory.expect(BATCH, &rows, "2 rendered").await?;
    for channel in [0, 2] {
        let frame = image::open(directory.file(&format!("out/{channel}.png")))?.to_rgb8();
        assert!(frame.get_pixel(8, 8)[channel] > 200);
    }
    let zero = json!([{"name": "3", "items": [{"n": 0}]}]);
    directory
        .expect(BATCH, &zero, "rows[0]: elements[0].source_url: ")
        .await
}

#[tokio::test]
async fn local_paths_pass_through_let_and_nested_repeats() -> Result<()> {
    let fields = json!({"photo": {"type": "url", "default": "photos/red.png"}});
    let shelves = json!({"type": "list", "fields": {"items": {"type": "list", "fields": fields}}});
    let image = json!({"type": "image", "repeat": {"over": "shelf.items[::-1]", "as": "item"}, "if": "loop.last", "duration": 1,
        "source_url": "{{ item.photo if loop.length > 1 else plain }}"});
    let scene = json!({"type": "scene", "repeat": {"over": "shelves[1:]", "as": "shelf"}, "let": {"plain": "'photos/blue.png'"}, "elements": [image]});
    let directory = Directory::new(json!({"shelves": shelves}), json!([scene])).await?;
    let rows = json!([
        {"name": "0", "shelves": [{"items": [{}]}, {"items": [{}, {"photo": "photos/blue.png"}]}]},
        {"name": "2", "shelves": [{"items": [{}]}, {"items": [{}]}]},
    ]);
    directory.expect(BATCH, &rows, "2 rendered").await?;
    for channel in [0, 2] {
        let frame = image::open(directory.file(&format!("out/{channel}.png")))?.to_rgb8();
        assert!(frame.get_pixel(8, 8)[channel] > 200);
    }
    Ok(())
}

#[tokio::test]
async fn paths_are_found_in_included_definitions_variants_and_values() -> Result<()> {
    let plan = json!({"type": "enum", "options": ["red", "blue"]});
    let elements = json!([
        {"use": "tile", "x": 2, "values": {"photo": "photos/{{plan}}.png"}},
        {"use": "tile", "x": 6},
        {"use": "badge", "x": 10},
        {"use": "tile", "x": 14, "variants": [{"if": "plan == 'blue' and canvas.square", "source_url": "{{ 'photos/red.png' }}"}]},
    ]);
    let directory = Directory::new(json!({"plan": plan}), elements).await?;
    let mut template: Value = serde_json::from_slice(&fs::read(directory.file("template.json"))?)?;
    template["include"] = json!(["photos/kit.json"]);
    fs::write(directory.file("template.json"), template.to_string())?;
    let mut kit = json!({"define": {
        "tile": {"variables": {"photo": {"type": "url", "default": "blue.png"}}, "type": "image", "source_url": "{{photo}}", "width": 4, "duration": 1},
        "badge": {"use": "tile", "values": {"photo": "./{{plan}}.png"}},
    }});
    let kit_file = directory.file("photos/kit.json");
    fs::write(&kit_file, kit.to_string())?;
    let rows = json!([{"name": "0", "plan": "red"}, {"name": "1", "plan": "blue"}]);
    directory.expect(BATCH, &rows, "2 rendered").await?;
    let single = "render template.json --values rows.json -o out/single.png";
    directory.expect(single, &rows[1], "written").await?;
    for (name, expected) in [("0", "rbrb"), ("1", "bbbr"), ("single", "bbbr")] {
        let frame = image::open(directory.file(&format!("out/{name}.png")))?.to_rgb8();
        let tiles = [2, 6, 10, 14].map(|x| match frame.get_pixel(x, 8).0 {
            [200..=255, _, _] => 'r',
            [_, _, 200..=255] => 'b',
            _ => '?',
        });
        assert_eq!(String::from_iter(tiles), expected, "{name}");
    }

    let overwrite = "preview template.json --values rows.json --at 0 -o photos/kit.json";
    directory
        .expect(overwrite, &rows[0], "would overwrite the input")
        .await?;
    kit["define"]["badge"]["variables"] =
        json!({"plan": {"type": "enum", "options": ["red"], "default": "red"}});
    fs::write(&kit_file, kit.to_string())?;
    directory
        .expect(BATCH, &rows, "for a parameter of the type url")
        .await?;
    kit["define"]["tile"]["widht"] = 4.into();
    fs::write(&kit_file, kit.to_string())?;
    for message in ["define.tile.widht: ", "(in `photos/kit.json`)"] {
        directory.expect(BATCH, &rows, message).await?;
        directory.expect(single, &rows[0], message).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_duplicate_keeps_its_number_whichever_rows_are_rendered() -> Result<()> {
    let image = json!({"type": "image", "source_url": "{{photo}}", "duration": 1});
    let directory = Directory::new(json!({"photo": {"type": "url"}}), json!([image])).await?;
    let rows = json!([{"name": "Ana", "photo": "photos/red.png"}, {"name": "Ana", "photo": "photos/blue.png"}]);
    for (flags, message) in [
        ("", "--number-duplicates"),
        (" --number-duplicates --rows 2", "1 rendered, 0 already"),
        (" --number-duplicates", "1 rendered, 1 already"),
    ] {
        directory
            .expect(&format!("{BATCH}{flags}"), &rows, message)
            .await?;
    }
    for (file, channel) in [("out/Ana.png", 0), ("out/Ana-2.png", 2)] {
        let frame = image::open(directory.file(file))?.to_rgb8();
        assert!(frame.get_pixel(8, 8)[channel] > 200, "{file}");
    }
    Ok(())
}

#[tokio::test]
async fn a_ranking_renders_its_valid_rows_under_safe_names() -> Result<()> {
    let text = json!({"type": "text", "text": "${{price}}", "duration": 1, "font_size": 4});
    let directory = Directory::new(json!({"price": {"type": "number"}}), json!([text])).await?;
    let rows = "name,time,price\nslow,1:02:10,1\nd,59:30,1\nc\u{202e};=1,59:30,$2\neuro,48:05,€3";
    fs::write(directory.file("rows.csv"), rows)?;
    let flags = "--order-by time --order-by name --limit 2 --skip-invalid";
    let printed = directory
        .stderr(&format!("batch template.json rows.csv -o out {flags}"))
        .await?;
    ensure!(directory.file("out/c_;=1.png").try_exists()?, "{printed}");
    let manifest = fs::read_to_string(directory.file("out/manifest.csv"))?;
    let lines = Vec::from_iter(manifest.lines().skip(1));
    ensure!(
        matches!(lines[..], [first, second] if first.contains("currency_mismatch") && second.contains(";'=1,59:30")),
        "{manifest}"
    );
    Ok(())
}

#[tokio::test]
async fn warnings_about_rows_are_printed_once() -> Result<()> {
    let variables = json!({"price": {"type": "number"}, "stars": {"type": "number", "default": 0}});
    let text = json!({"type": "text", "text": "${{price}} {{stars}}", "duration": 1});
    let directory = Directory::new(variables, json!([text])).await?;
    for rows in [
        "name,price,Rating\n#SAKNAS,5%,2",
        r##"{"name": "#SAKNAS", "price": "5%", "Rating": 2}"##,
    ] {
        fs::write(directory.file("rows.txt"), rows)?;
        let printed = directory
            .stderr("batch template.json rows.txt --dry-run")
            .await?;
        for part in ["formula", "Rating", "another currency"] {
            assert_eq!(printed.matches(part).count(), 1, "{part}: {printed}");
        }
        assert_eq!(printed.matches("[unused_data]").count(), 2, "{printed}");
    }
    Ok(())
}

#[tokio::test]
async fn the_valid_rows_of_an_api_response_are_rendered() -> Result<()> {
    let image = json!({"type": "image", "source_url": "{{photo}}", "duration": 1, "opacity": "{{percent}}"});
    let directory = Directory::new(
        json!({"photo": {"type": "url"}, "percent": {"type": "number"}}),
        json!([image]),
    )
    .await?;
    let product = |color, share| json!({"item": {"name": "Hat", "color": color}, "share": share});
    // The reader, the CLI and the server each reject one.
    let rows = json!({"total": 6, "products": [product("red", "some"), product("red", "0"), product("green", "1"),
        product("red", "9"), product("blue", "1"), product("red", "1")]});
    let command = "batch template.json rows.json --column name=item.name --column photo=photos/{{item.color}}.png \
                   --column percent={{share*100}} --where share>0 --where {{item.name}} --number-duplicates";
    directory
        .expect(&format!("{command} -o out"), &rows, "--skip-invalid")
        .await?;
    directory
        .expect(
            &format!("{command} --set name=Cap --dry-run"),
            &rows,
            "every row has its own name",
        )
        .await?;
    let summary = "2 rendered, 0 already finished, 0 failed, 3 invalid";
    directory
        .expect(&format!("{command} --skip-invalid -o out"), &rows, summary)
        .await?;
    ensure!(image::open(directory.file("out/Hat.png"))?.to_rgb8()[(8, 8)].0 == [0, 0, 255]);
    let manifest = fs::read_to_string(directory.file("out/manifest.csv"))?;
    let lines = Vec::from_iter(manifest.lines());
    ensure!(
        lines[3].contains(",3,,invalid,") && lines[3].contains("rows[2].percent"),
        "{manifest}"
    );
    ensure!(lines[5].contains("Hat-2.png"), "{manifest}");
    directory
        .expect(
            &format!("{command} --skip-invalid --proof proofs"),
            &rows,
            "0 failed, 3 invalid",
        )
        .await?;
    ensure!(
        fs::read_to_string(directory.file("proofs/index.html"))?
            .contains("\"some\" is not a number")
    );
    Ok(())
}

#[tokio::test]
async fn a_list_is_read_from_an_api_response() -> Result<()> {
    let stories = json!({"stories": {"type": "list", "fields": {"photo": {"type": "url"}}}});
    let image = json!({"type": "image", "source_url": "{{ stories[0].photo }}", "duration": 1});
    let directory = Directory::new(stories, json!([image])).await?;
    let news = json!({"articles": [{"media": null}, {"media": {"file": "photos/blue.png"}}]});
    fs::write(directory.file("news.json"), news.to_string())?;
    for (command, output) in [
        (
            "render template.json --set name=a -o a.png --where media",
            "a.png",
        ),
        (
            "batch template.json rows.json -o out --where stories=media",
            "out/b.png",
        ),
    ] {
        let command = format!("{command} --set stories=@news.json --column photo=media.file");
        fs::write(directory.file("rows.json"), r#"[{"name": "b"}]"#)?;
        let printed = directory.stderr(&command).await?;
        let frame = image::open(directory.file(output));
        ensure!(
            frame.is_ok_and(|frame| frame.to_rgb8()[(8, 8)].0 == [0, 0, 255]),
            "{printed}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_single_json_line_with_a_mapped_key_is_no_envelope() -> Result<()> {
    let text = json!({"type": "text", "text": "a", "duration": 1});
    let directory = Directory::new(json!({}), json!([text])).await?;
    let row = json!({"Product Title": "Hat", "variants": [{"size": 1}, {"size": 2}]});
    let command = "batch template.json rows.json --column name=product_title -o out";
    directory.expect(command, &row, "1 rendered").await
}

#[tokio::test]
async fn a_missing_phrase_is_quoted() -> Result<()> {
    let voice = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/media/speech.opus");
    let elements = json!([{"type": "scene", "duration": {"until": "voice", "phrase": "{{name}}"}},
        {"type": "audio", "id": "voice", "source_url": voice}, {"type": "text", "captions_url": "a.srt", "follow": "voice"}]);
    let directory = Directory::new(json!({}), elements).await?;
    fs::write(
        directory.file("a.srt"),
        "00:00:01,000 --> 00:00:02,000\nMorning\n",
    )?;
    for command in [
        "render template.json --set name=Sunset -o a.png",
        "preview template.json --set name=Sunset -o a.png",
        "batch template.json rows.json -o out",
    ] {
        directory
            .expect(
                command,
                &json!([{"name": "Sunset"}]),
                "(phrase: \"Sunset\")",
            )
            .await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_message_names_the_other_row_as_the_spreadsheet_does() -> Result<()> {
    let image = json!({"type": "image", "source_url": "photos/red.png", "duration": "{{seconds}}"});
    let directory = Directory::new(json!({"seconds": {"type": "number"}}), json!([image])).await?;
    // The first row is not sent.
    fs::write(
        directory.file("rows.csv"),
        "name,seconds\nBo,long\nAna,1\nAna,1\n",
    )?;
    let printed = directory
        .stderr("batch template.json rows.csv --skip-invalid --dry-run")
        .await?;
    ensure!(
        printed.contains("file row 4: ") && printed.contains("is also that of file row 3;"),
        "{printed}"
    );
    Ok(())
}

#[tokio::test]
async fn rows_come_from_a_workbook_or_standard_input_but_not_from_a_url() -> Result<()> {
    let shape = json!({"type": "shape", "shape": "rectangle", "duration": 1});
    let directory = Directory::new(json!({}), json!([shape])).await?;
    let workbook = directory.file("people.xlsx");
    fs::write(&workbook, include_bytes!("../fixtures/people.xlsx"))?;
    for (arguments, message) in [
        ("people.xlsx", "2 rendered"),
        ("people.xlsx --sheet Early", r#""People", "Late""#),
        ("https://example.com/rows.csv", "curl -fsSL URL |"),
    ] {
        let arguments = format!("batch template.json {arguments} -o out");
        directory.expect(&arguments, &json!([]), message).await?;
    }
    let piped = Command::new(directory.turn.bench.binary())
        .args("batch template.json - --sheet Late -o piped".split(' '))
        .current_dir(directory.turn.bench.scratch())
        .env("FRAMELANE_URL", directory.server.api()?.edge())
        .stdin(fs::File::open(workbook)?)
        .output()
        .await?;
    for file in ["out/Ana.png", "out/Bo.png", "piped/Cy.png"] {
        ensure!(directory.file(file).try_exists()?, "{file}: {piped:?}");
    }
    Ok(())
}
