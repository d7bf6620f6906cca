//! Checks and edits of a serialised model. Field numbers are those of <https://github.com/onnx/onnx/blob/main/onnx/onnx.proto>.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use anyhow::{Context as _, ensure};

const MODEL_GRAPH: usize = 7;
const GRAPH_NODE: usize = 1;
const GRAPH_INITIALIZER: usize = 5;
const GRAPH_INPUT: usize = 11;
const GRAPH_OUTPUT: usize = 12;
const NODE_INPUT: usize = 1;
const NODE_OUTPUT: usize = 2;
const NODE_OPERATOR: usize = 4;
const TENSOR_NAME: usize = 8;
const NAME: usize = 1;
/// The tag of a graph's field 3, which is reserved.
const RESERVED_TAG: u8 = (3 << 3) | 2;
const RANDOM: &str = "RandomNormalLike";

/// A protobuf field.
struct Field<'a> {
    number: usize,
    content: &'a [u8],
    /// With its tag and length.
    encoded: &'a [u8],
}

/// Checks that a model has a graph and ends with a field, without reading its weights.
pub(super) fn check_complete(path: &Path) -> anyhow::Result<()> {
    const TRUNCATED: &str = "it is truncated or damaged";
    let file = File::open(path)?;
    let size = file.metadata()?.len();
    let mut offset = 0;
    let mut has_graph = false;
    while offset < size {
        // Two varints.
        let mut buffer = [0; 20];
        let count = file.read_at(&mut buffer, offset)?;
        let mut rest = &buffer[..count];
        let (number, length) = field_header(&mut rest).context(TRUNCATED)?;
        has_graph |= number == MODEL_GRAPH;
        offset += (count - rest.len()) as u64;
        offset = offset.saturating_add(length as u64);
    }
    ensure!(has_graph && offset == size, TRUNCATED);
    Ok(())
}

/// Makes a tensor an output.
pub(super) fn add_output(model: &mut Vec<u8>, tensor: &str) {
    let output = encode(GRAPH_OUTPUT, &encode(NAME, tensor.as_bytes()));
    append_to_graph(model, &output);
}

/// Protobuf merges a repeated message into the first.
fn append_to_graph(model: &mut Vec<u8>, fields: &[u8]) {
    let graph = encode(MODEL_GRAPH, fields);
    model.reserve_exact(graph.len());
    model.extend(graph);
}

/// The output of the first node with this operator.
pub(super) fn output_of(model: &[u8], operator: &str) -> Option<String> {
    let graph = fields(find(model, MODEL_GRAPH)?)?;
    let node = graph.iter().find(|field| is_node(field, operator))?;
    String::from_utf8(find(node.content, NODE_OUTPUT)?.to_vec()).ok()
}

/// Makes the `RandomNormalLike` nodes read the inputs `noise0`, `noise1` and so on, and returns their number. The output
/// `noise0.used` counts the values that a node takes. An input that is too short repeats.
pub(super) fn take_noise_as_input(model: &mut Vec<u8>) -> Option<usize> {
    /// `type { tensor_type { elem_type: FLOAT shape { dim {} } } }`.
    const FLOAT_VECTOR: &[u8] = &[0x12, 8, 0x0a, 6, 0x08, 1, 0x12, 2, 0x0a, 0];
    let mut graph = Vec::new();
    let mut offsets = Vec::new();
    for field in fields(find(model, MODEL_GRAPH)?)?
        .iter()
        .filter(|field| is_node(field, RANDOM))
    {
        let text = |number| std::str::from_utf8(find(field.content, number)?).ok();
        let noise = format!("noise{}", offsets.len());
        let [zero, one, used, given, indices, wrapped, flat, shape] = [
            "zero", "one", "used", "given", "indices", "wrapped", "flat", "shape",
        ]
        .map(|name| format!("{noise}.{name}"));
        let parts = [
            encode(
                GRAPH_INPUT,
                &[&encode(NAME, noise.as_bytes()), FLOAT_VECTOR].concat(),
            ),
            encode(GRAPH_OUTPUT, &encode(NAME, used.as_bytes())),
            integer(&zero, 0),
            integer(&one, 1),
            node("Size", &[text(NODE_INPUT)?], &used),
            node("Size", &[&noise], &given),
            node("Range", &[&zero, &used, &one], &indices),
            node("Mod", &[&indices, &given], &wrapped),
            node("Gather", &[&noise, &wrapped], &flat),
            node("Shape", &[text(NODE_INPUT)?], &shape),
            node("Reshape", &[&flat, &shape], text(NODE_OUTPUT)?),
        ];
        graph.extend(parts.concat());
        offsets.push(field.encoded.as_ptr().addr() - model.as_ptr().addr());
    }
    // The runtime skips an unknown field, so the weights need not be moved.
    for offset in &offsets {
        model[*offset] = RESERVED_TAG;
    }
    append_to_graph(model, &graph);
    Some(offsets.len())
}

fn node(operator: &str, inputs: &[&str], output: &str) -> Vec<u8> {
    let mut node = Vec::from_iter(
        inputs
            .iter()
            .flat_map(|input| encode(NODE_INPUT, input.as_bytes())),
    );
    node.extend(encode(NODE_OUTPUT, output.as_bytes()));
    node.extend(encode(NODE_OPERATOR, operator.as_bytes()));
    encode(GRAPH_NODE, &node)
}

/// A constant under 128.
fn integer(name: &str, value: u8) -> Vec<u8> {
    // `data_type: INT64`, and `int64_data`.
    let mut tensor = vec![0x10, 7, 0x38, value];
    tensor.extend(encode(TENSOR_NAME, name.as_bytes()));
    encode(GRAPH_INITIALIZER, &tensor)
}

fn is_node(field: &Field<'_>, operator: &str) -> bool {
    field.number == GRAPH_NODE && find(field.content, NODE_OPERATOR) == Some(operator.as_bytes())
}

fn find(message: &[u8], number: usize) -> Option<&[u8]> {
    Some(
        fields(message)?
            .iter()
            .find(|field| field.number == number)?
            .content,
    )
}

fn fields(mut rest: &[u8]) -> Option<Vec<Field<'_>>> {
    let mut fields = Vec::new();
    while !rest.is_empty() {
        let start = rest;
        let (number, length) = field_header(&mut rest)?;
        let content = rest.split_off(..length)?;
        fields.push(Field {
            number,
            content,
            encoded: &start[..start.len() - rest.len()],
        });
    }
    Some(fields)
}

/// The number of the next field, and the length of its content.
fn field_header(rest: &mut &[u8]) -> Option<(usize, usize)> {
    let tag = varint(rest)?;
    let number = tag >> 3;
    let length = match tag & 7 {
        0 => varint(rest).and(Some(0))?,
        1 => 8,
        2 => varint(rest)?,
        5 => 4,
        _ => return None,
    };
    // A run of zeros is no field.
    (number != 0).then_some((number, length))
}

fn varint(rest: &mut &[u8]) -> Option<usize> {
    let mut value = 0;
    for shift in (0..usize::BITS).step_by(7) {
        let byte = *rest.split_off_first()?;
        value |= usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}

/// A length-delimited field.
fn encode(number: usize, content: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for mut value in [(number << 3) | 2, content.len()] {
        while value >= 0x80 {
            bytes.push(value.to_le_bytes()[0] | 0x80);
            value >>= 7;
        }
        bytes.push(value.to_le_bytes()[0]);
    }
    bytes.extend_from_slice(content);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_random_nodes_are_replaced_and_a_truncated_model_is_rejected() {
        let name = "n".repeat(200);
        let nodes = ["RandomNormalLike", "Ceil"].map(|operator| node(operator, &["x"], &name));
        let version = [0x08, 0x07];
        let model = [version.to_vec(), encode(MODEL_GRAPH, &nodes.concat())].concat();
        let mut edited = model.clone();
        assert_eq!(take_noise_as_input(&mut edited), Some(1));
        assert_eq!(output_of(&edited, RANDOM), None);
        assert_eq!(
            output_of(&edited[model.len()..], "Reshape").as_ref(),
            Some(&name)
        );
        assert_eq!(output_of(&edited, "Ceil"), Some(name));
        assert!(
            (0..model.len())
                .all(|length| take_noise_as_input(&mut model[..length].to_vec()).is_none())
        );
    }
}
