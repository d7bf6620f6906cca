//! Photos from iOS 18 on have a `tmap` item, their HDR rendition (ISO 21496-1). libheif before 1.18 does not know it, and
//! rejects a file whose metadata or auxiliary images refer to it.

use std::collections::BTreeSet;
use std::ops::Range;

/// The kind and the content's range of each box in `range`.
pub(super) fn boxes(
    bytes: &[u8],
    mut range: Range<usize>,
) -> impl Iterator<Item = (&[u8], Range<usize>)> {
    std::iter::from_fn(move || {
        let (start, head) = (range.start, bytes.get(range.clone())?);
        let (size, header) = match number(head.get(..4)?) {
            1 => (number(head.get(8..16)?), 16),
            size => (size, 8),
        };
        let size = usize::try_from(size)
            .ok()
            .filter(|size| (header..=head.len()).contains(size))?;
        range.start += size;
        Some((&head[4..8], start + header..range.start))
    })
}

fn number(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .fold(0, |number, byte| number << 8 | u64::from(*byte))
}

fn header(kind: &[u8], content: usize) -> Option<Vec<u8>> {
    Some([&u32::try_from(content + 8).ok()?.to_be_bytes(), kind].concat())
}

/// Removes all references from and to `tmap` items. A `free` box takes their place, so no offset changes.
pub(super) fn unlink(bytes: &mut [u8]) {
    if let Some((range, replacement)) = without_tmap(bytes) {
        bytes[range].copy_from_slice(&replacement);
    }
}

/// The range of the `iref` box, and its replacement.
fn without_tmap(bytes: &[u8]) -> Option<(Range<usize>, Vec<u8>)> {
    let child = |range, name: &[u8]| Some(boxes(bytes, range).find(|(kind, _)| *kind == name)?.1);
    // Full boxes start with a version, which selects the width of counts and IDs.
    let width = |content: &Range<usize>, narrow: u8| {
        if bytes.get(content.start) == Some(&narrow) {
            2
        } else {
            4
        }
    };
    let meta = child(0..bytes.len(), b"meta")?;
    let [infos, references] = [b"iinf", b"iref"].map(|name| child(meta.start + 4..meta.end, name));
    let (infos, references) = (infos?, references?);
    let items =
        boxes(bytes, infos.start + 4 + width(&infos, 0)..infos.end).filter_map(|(_, info)| {
            let (id, rest) = bytes[info.clone()]
                .get(4..)?
                .split_at_checked(width(&info, 2))?;
            (rest.get(2..6)? == b"tmap").then(|| number(id))
        });
    let (tmaps, id_width): (BTreeSet<u64>, _) = (items.collect(), width(&references, 0));
    let mut kept = bytes[references.clone()].get(..4)?.to_vec();
    for (kind, content) in boxes(bytes, references.start + 4..references.end) {
        let (from, rest) = bytes[content].split_at_checked(id_width)?;
        let to: Vec<&[u8]> = rest
            .get(2..)?
            .chunks_exact(id_width)
            .filter(|id| !tmaps.contains(&number(id)))
            .collect();
        if !to.is_empty() && !tmaps.contains(&number(from)) {
            let content = [
                from,
                &u16::try_from(to.len()).ok()?.to_be_bytes(),
                &to.concat(),
            ]
            .concat();
            kept.extend(header(kind, content.len())?.into_iter().chain(content));
        }
    }
    let free = references
        .len()
        .checked_sub(kept.len() + 8)
        .filter(|_| !tmaps.is_empty())?;
    let replacement = [
        header(b"iref", kept.len())?,
        kept,
        header(b"free", free)?,
        vec![0; free],
    ]
    .concat();
    Some((references.start - 8..references.end, replacement))
}
