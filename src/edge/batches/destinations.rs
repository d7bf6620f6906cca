//! The destinations of a stored batch. Its retry is a new request, whose rows are otherwise not validated again.

use std::sync::Arc;

use cluster::state::RenderBatch;

use super::CONCURRENT_ROWS;
use super::inputs::Reader;
use super::stored::Part;
use crate::context::Edge;
use crate::error::ApiError;
use crate::template::{Missing, Row};

impl Edge {
    /// A 422 if a row could replace another workspace's file. A placeholder can give each row its own bucket.
    pub(super) async fn ensure_rows_isolated(&self, batch: &RenderBatch) -> Result<(), ApiError> {
        if !self.has_contested_destination() {
            return Ok(());
        }
        let rows = Vec::from_iter((0..batch.new.rows).filter(|row| !batch.skips(*row)));
        for chunk in rows.chunks(CONCURRENT_ROWS) {
            let cached = self.inputs.template(&batch.new);
            let row_parts = Vec::from_iter(chunk.iter().copied().map(Part::Row));
            let mut parts = row_parts.clone();
            if cached.is_none() {
                parts.extend([Part::Document, Part::Values]);
            }
            let input = self.excerpt(batch.new.id, Reader::Request, parts).await?;
            let shared = self.clone();
            let new = Arc::clone(&batch.new);
            let check = move || {
                let template = match cached {
                    Some(template) => template,
                    None => shared.inputs.parse_template(&new, &input)?,
                };
                for part in row_parts {
                    if let Some(row) = input.parse::<Option<Row>>(part)?
                        && let Ok(expanded) =
                            shared.expand(&template, &[&row.values], Missing::Reject)
                        && let Some(bucket) =
                            expanded.json.value()["destination"]["s3"]["bucket"].as_str()
                    {
                        shared
                            .ensure_isolated(bucket)
                            .map_err(|violation| ApiError::validation(vec![violation]))?;
                    }
                }
                Ok::<_, ApiError>(())
            };
            self.pool
                .run_accepted(&batch.new.workspace, check)
                .await??;
        }
        Ok(())
    }
}
