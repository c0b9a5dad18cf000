//! Finds the indexes whose functions have changed, and the rows that an index has set aside.

use std::collections::BTreeSet;

use futures_util::TryStreamExt;
use treewarden_runtime::{Failure, HealthProblem};

use super::journals::Journals;
use crate::protocol::{ASIDE, Definition, RowData, Span, entries};

/// How many rows and entries of an index are compared for each range of a store.
const SAMPLE_PER_RANGE: usize = 4;
/// The most rows and entries of an index that are compared for a store.
const SAMPLE_MAX: usize = 512;

pub(super) fn problem(view: &str, aside: &str) -> HealthProblem {
    HealthProblem::degraded(format!("read-model/{view}"), "an index lacks rows").with_detail(
        format_args!("{aside}; correct the entity, or the function of the index"),
    )
}

impl Journals {
    /// Returns the places of a span, each with its row.
    async fn rows_at(
        &self,
        generation: u64,
        span: Span,
    ) -> Result<Vec<(String, Option<RowData>)>, Failure> {
        let (places, ids): (Vec<_>, _) = self.entries(&span).await?.into_iter().unzip();
        let rows: Vec<_> = self.read_rows(generation, ids).try_collect().await?;
        Ok(places.into_iter().zip(rows).collect())
    }

    /// Returns whether a sample of the stored entries and rows agrees with the function of an index.
    pub(super) async fn agrees_with(
        &self,
        generation: u64,
        index: &Definition,
    ) -> Result<bool, Failure> {
        let limit = (SAMPLE_PER_RANGE * self.ranges.iter().count()).min(SAMPLE_MAX);
        for above in ["", ASIDE] {
            for (place, row) in self
                .rows_at(generation, Span::starting_at(&index.name, above, limit))
                .await?
            {
                let places = row.map(|row| index.places(&row, |_| true)).transpose()?;
                if !places.is_some_and(|places| places.contains(&place)) {
                    return Ok(false);
                }
            }
        }
        let mut rows = std::pin::pin!(self.read_rows(generation, self.ids(None, limit).await?));
        let mut expected = BTreeSet::new();
        while expected.len() < SAMPLE_MAX
            && let Some(row) = rows.try_next().await?
        {
            expected.extend(entries(std::slice::from_ref(index), row.as_ref())?);
        }
        let expected = Vec::from_iter(expected);
        Ok(self.missing_entries(&expected).await?.is_empty())
    }

    /// Describes the first row that an index has set aside.
    pub(super) async fn aside(
        &self,
        generation: u64,
        indexes: &[Definition],
    ) -> Result<Option<String>, Failure> {
        for index in indexes {
            let mut rows = self
                .rows_at(generation, Span::starting_at(&index.name, ASIDE, 1))
                .await?;
            if let Some((_, Some(row))) = rows.pop() {
                let cause = index
                    .keys_of(&row)?
                    .err()
                    .unwrap_or_else(|| "its function has changed".into());
                return Ok(Some(format!(
                    "the index {} has set the row of {:?} aside: {cause}",
                    index.name,
                    row.key()
                )));
            }
        }
        Ok(None)
    }
}
