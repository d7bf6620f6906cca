//! `files`: the URLs of the local files that the cells of `url` columns name.

use std::collections::BTreeSet;

use serde::Serialize;
use utoipa::ToSchema;

use super::RowOptions;
use super::cells::Column;
use super::variables::Kind;

/// A cell of a `url` column that is no URL.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[schema(as = BatchLocalFile)]
pub struct LocalFile {
    /// The cell's text.
    path: String,
    /// The target of its link in a workbook, which is read unless `files` has the text.
    link: Option<String>,
}

/// The distinct local files of a table, in order of first appearance.
#[derive(Default)]
pub(super) struct LocalFiles {
    pub(super) listed: Vec<LocalFile>,
    seen: BTreeSet<LocalFile>,
}

fn is_url(cell: &str) -> bool {
    let cell = cell.to_ascii_lowercase();
    cell.starts_with("data:") || cell.contains("http://") || cell.contains("https://")
}

impl LocalFiles {
    /// Presents each of a record's `cells` that `files` has as an attachment, `name.png (URL)`, which keeps its path in the manifest.
    pub(super) fn attach(
        &mut self,
        options: &RowOptions,
        targets: &[Column<'_>],
        cells: &[String],
        presented: &mut Vec<Option<String>>,
    ) {
        if options.files.is_empty() && !options.lists_local_files {
            return;
        }
        presented.resize(targets.len(), None);
        for (column, presented) in targets.iter().zip(presented) {
            let path = cells.get(column.index).map_or("", |cell| cell.trim());
            let is_blank = path.is_empty() && presented.is_none();
            if !matches!(column.target.variable.kind, Kind::Url) || is_blank || is_url(path) {
                continue;
            }
            let file = LocalFile {
                path: path.to_owned(),
                link: presented.clone(),
            };
            let attached = |name: &String| Some(format!("{name} ({})", options.files.get(name)?));
            if let Some(cell) = attached(&file.path).or_else(|| attached(file.link.as_ref()?)) {
                *presented = Some(cell);
            }
            if options.lists_local_files && self.seen.insert(file.clone()) {
                self.listed.push(file);
            }
        }
    }
}
