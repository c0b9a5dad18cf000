//! Async helpers that call the primary and then a fallback.

use super::{Answer, Source};

/// Returns the response of `primary`. If that fails with an error that `may_cover` accepts, returns
/// the response of `fallback`. In all other cases, returns the error of `primary`.
///
/// Cancel safety: the same as that of the two futures. This function needs no runtime.
pub async fn or_else<T, E, E2, F>(
    primary: impl Future<Output = Result<T, E>>,
    may_cover: impl FnOnce(&E) -> bool,
    fallback: impl FnOnce() -> F,
) -> Result<Answer<T>, E>
where
    F: Future<Output = Result<T, E2>>,
{
    let error = match primary.await {
        Ok(value) => {
            return Ok(Answer {
                value,
                source: Source::Primary,
            });
        }
        Err(error) if !may_cover(&error) => return Err(error),
        Err(error) => error,
    };
    match fallback().await {
        Ok(value) => Ok(Answer {
            value,
            source: Source::Fallback,
        }),
        Err(_) => Err(error),
    }
}

#[cfg(feature = "tokio")]
impl<T: Clone> super::LastGood<T> {
    /// Returns and caches the response of `primary`. If that fails with an error that `may_cover`
    /// accepts, returns the cached response if it is recent enough by tokio's clock. Otherwise
    /// returns the error.
    ///
    /// Cancel safety: the same as that of `primary`. A cancelled call caches nothing.
    pub async fn or_last_good<E>(
        &self,
        may_cover: impl FnOnce(&E) -> bool,
        primary: impl Future<Output = Result<T, E>>,
    ) -> Result<Answer<T>, E> {
        let outcome = primary.await;
        let now = tokio::time::Instant::now().into_std();
        match outcome {
            Ok(value) => {
                self.store(value.clone(), now);
                Ok(Answer {
                    value,
                    source: Source::Primary,
                })
            }
            Err(error) if may_cover(&error) => self.get(now).ok_or(error),
            Err(error) => Err(error),
        }
    }
}
