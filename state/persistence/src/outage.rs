//! Recognizes an outage of the storage in the errors of all layers.

use std::error::Error;

use crate::common::error::{AppendError, OpenError, ReadError};
use crate::storage::StorageError;
use crate::store::Store;

#[doc(hidden)]
impl Store {
    /// Returns whether an error means that the storage is full or unavailable. Such an error is not
    /// the fault of the code that has met it, and ends with the outage.
    #[must_use]
    pub fn is_outage(error: &(dyn Error + 'static)) -> bool {
        use AppendError::{Closed, Failed, Fenced, Full, Unknown};
        #[cfg(feature = "actors")]
        if let Some(crate::actor::RecoveryError::Storage { error, .. }) = error.downcast_ref() {
            return Self::is_outage(error);
        }
        if let Some(crate::follow::FollowError::Read(error)) = error.downcast_ref() {
            return Self::is_outage(error);
        }
        error.is::<StorageError>()
            || matches!(error.downcast_ref(), Some(ReadError::Storage(_)))
            || matches!(
                error.downcast_ref(),
                Some(Full(_) | Fenced(_) | Unknown(_) | Failed(_) | Closed)
            )
            || matches!(
                error.downcast_ref(),
                Some(OpenError::Storage(_) | OpenError::Fenced { .. })
            )
    }
}
