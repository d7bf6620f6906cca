//! Tiny ONNX models with the signatures of the real ones. The field numbers are those of `onnx.proto`.

fn field(number: u8, content: &[u8]) -> Vec<u8> {
    let length = content.len();
    let varint = [length % 128 + 128, length / 128].map(|part| part.to_le_bytes()[0]);
    [&[number << 3 | 2], &varint[..], content].concat()
}

fn float_tensor(name: &str) -> Vec<u8> {
    [field(1, name.as_bytes()), field(2, &field(1, b"\x08\x01"))].concat()
}

fn constant(name: &str, dimensions: &[u8], values: &[f32]) -> Vec<u8> {
    let shape = dimensions.iter().flat_map(|length| [0x08, *length]);
    let data: Vec<u8> = values
        .iter()
        .flat_map(|value| value.to_le_bytes())
        .collect();
    let parts = [
        shape.collect(),
        b"\x10\x01".to_vec(),
        field(8, name.as_bytes()),
        field(9, &data),
    ];
    field(5, &parts.concat())
}

fn operator(kind: &str, inputs: &[&str], output: &str) -> Vec<u8> {
    let mut parts: Vec<_> = inputs
        .iter()
        .map(|input| field(1, input.as_bytes()))
        .collect();
    parts.extend([field(2, output.as_bytes()), field(4, kind.as_bytes())]);
    field(1, &parts.concat())
}

/// A model whose `graph` reads the tensor `input`.
fn model(graph: &[Vec<u8>]) -> Vec<u8> {
    let graph = [
        field(2, b"stand-in"),
        field(11, &float_tensor("input")),
        graph.concat(),
    ];
    [
        b"\x08\x07".to_vec(),
        field(7, &graph.concat()),
        field(8, b"\x10\x0d"),
    ]
    .concat()
}

/// The outputs of `YuNet`, without any face.
pub(super) fn faceless_model() -> Vec<u8> {
    let mut graph = vec![constant("zeros", &[4], &[0.0; 4])];
    for output in ["cls", "obj", "bbox"] {
        for stride in [8, 16, 32] {
            let name = format!("{output}_{stride}");
            graph.extend([
                operator("Identity", &["zeros"], &name),
                field(12, &float_tensor(&name)),
            ]);
        }
    }
    model(&graph)
}

/// A segmenter for which a person is what has more red than blue, by a `margin` from 0 to 1.
pub(super) fn red_people_model(margin: f32) -> Vec<u8> {
    model(&[
        constant("weights", &[1, 3, 1, 1], &[60.0, 0.0, -60.0]),
        constant("bias", &[1], &[-60.0 * margin]),
        operator("Conv", &["input", "weights", "bias"], "logits"),
        operator("Sigmoid", &["logits"], "alphas"),
        field(12, &float_tensor("alphas")),
    ])
}
