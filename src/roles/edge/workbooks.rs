//! Gives the edge the child process that converts workbooks.

use framelane_model::template::{SheetCsv, SheetOptions, WorkbookError};
use futures::future::BoxFuture;

use crate::edge::WorkbookConverter;
use crate::worker::workbook::Converter;

/// Converts each workbook in a child process.
#[derive(Debug)]
pub struct ChildConverter(pub Converter);

impl WorkbookConverter for ChildConverter {
    fn to_csv<'a>(
        &'a self,
        file: &'a [u8],
        options: &'a SheetOptions,
    ) -> BoxFuture<'a, Result<SheetCsv, WorkbookError>> {
        Box::pin(self.0.to_csv(file, options))
    }
}
