//! Checks and edits of a serialised model. Field numbers are those of <https://github.com/onnx/onnx/blob/main/onnx/onnx.proto>.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use anyhow::{Context as _, ensure};

const MODEL_GRAPH: usize = 7;
const GRAPH_NODE: usize = 1;
const GRAPH_OUTPUT: usize = 12;
const NODE_OUTPUT: usize = 2;
const NODE_OPERATOR: usize = 4;
const NODE_ATTRIBUTE: usize = 5;
const NAME: usize = 1;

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

/// Makes a tensor an output. Protobuf merges a repeated message into the first.
pub(super) fn add_output(model: &mut Vec<u8>, tensor: &str) {
    let output = encode(GRAPH_OUTPUT, &encode(NAME, tensor.as_bytes()));
    let graph = encode(MODEL_GRAPH, &output);
    model.reserve_exact(graph.len());
    model.extend(graph);
}

/// The output of the first node with this operator.
pub(super) fn output_of(model: &[u8], operator: &str) -> Option<String> {
    let graph = fields(find(model, MODEL_GRAPH)?)?;
    let node = graph.iter().find(|field| is_node(field, operator))?;
    String::from_utf8(find(node.content, NODE_OUTPUT)?.to_vec()).ok()
}

/// The model with a seed on every `RandomNormalLike` node.
pub(super) fn seeded(model: &[u8]) -> Option<Vec<u8>> {
    let mut graph = Vec::new();
    let mut seed = 0_f32;
    for field in fields(find(model, MODEL_GRAPH)?)? {
        if is_node(&field, "RandomNormalLike") {
            seed += 1.0;
            let mut attribute = encode(NAME, b"seed");
            // `type: FLOAT`, and the tag of `f`.
            attribute.extend([0xa0, 0x01, 0x01, 0x15]);
            attribute.extend(seed.to_le_bytes());
            let node = [field.content, &encode(NODE_ATTRIBUTE, &attribute)].concat();
            graph.extend(encode(GRAPH_NODE, &node));
        } else {
            graph.extend_from_slice(field.encoded);
        }
    }
    let mut edited = encode(MODEL_GRAPH, &graph);
    for field in fields(model)?
        .iter()
        .filter(|field| field.number != MODEL_GRAPH)
    {
        edited.extend_from_slice(field.encoded);
    }
    Some(edited)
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
    fn only_random_nodes_get_a_seed_and_a_truncated_model_is_rejected() {
        let name = "n".repeat(200);
        let nodes = ["RandomNormalLike", "Ceil"].map(|operator| {
            let node = [
                encode(NODE_OUTPUT, name.as_bytes()),
                encode(NODE_OPERATOR, operator.as_bytes()),
            ];
            encode(GRAPH_NODE, &node.concat())
        });
        let version = [0x08, 0x07];
        let model = [version.to_vec(), encode(MODEL_GRAPH, &nodes.concat())].concat();
        let edited = seeded(&model).unwrap();
        let graph = fields(find(&edited, MODEL_GRAPH).unwrap()).unwrap();
        assert_eq!(
            find(graph[0].content, NODE_ATTRIBUTE).unwrap(),
            b"\x0a\x04seed\xa0\x01\x01\x15\0\0\x80\x3f"
        );
        assert_eq!(graph[1].encoded, nodes[1]);
        assert!(edited.ends_with(&version));
        assert_eq!(output_of(&edited, "Ceil"), Some(name));
        assert!((0..model.len()).all(|length| seeded(&model[..length]).is_none()));
    }
}
