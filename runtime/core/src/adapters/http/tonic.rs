//! Converts actor errors into a tonic `Status`, so that a handler can use `?`, and lets tonic
//! route to a server in a [`RequestLayer`](super::RequestLayer).

use tonic::{Code, Status, metadata::MetadataValue, server::NamedService};

use super::{
    Refusal, RequestService,
    refusal::{PUSHBACK, PUSHBACK_MS, TOO_LARGE},
};
use crate::{AskError, PushError, RouteError, RoutedAskError, TellError};

impl<S: NamedService> NamedService for RequestService<S> {
    const NAME: &'static str = S::NAME;
}

impl From<Refusal> for Status {
    fn from(refusal: Refusal) -> Self {
        let code = Code::from(i32::from(refusal.grpc_code()));
        let mut status = Status::new(code, refusal.text());
        if refusal.asks_for_retry() {
            let pushback = MetadataValue::from_static(PUSHBACK_MS);
            status.metadata_mut().insert(PUSHBACK, pushback);
        }
        if refusal == Refusal::TooLarge {
            let marker = MetadataValue::from_static("true");
            status.metadata_mut().insert(TOO_LARGE, marker);
        }
        status
    }
}

impl From<AskError> for Status {
    fn from(error: AskError) -> Self {
        Refusal::from(error).into()
    }
}

impl From<RoutedAskError> for Status {
    fn from(error: RoutedAskError) -> Self {
        Refusal::from(error).into()
    }
}

impl<M> From<TellError<M>> for Status {
    fn from(error: TellError<M>) -> Self {
        Refusal::from(error).into()
    }
}

impl<M> From<RouteError<M>> for Status {
    fn from(error: RouteError<M>) -> Self {
        Refusal::from(error).into()
    }
}

impl<T> From<PushError<T>> for Status {
    fn from(error: PushError<T>) -> Self {
        Refusal::from(error).into()
    }
}
