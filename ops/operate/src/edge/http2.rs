//! What each stream of an HTTP/2 connection waits for, and the timeout of its upload.
//!
//! A stalled upload fails alone, because the other streams may belong to other clients of a proxy.
//! Lock order: a stream's state, and then its connection's activity.

use std::{
    pin::Pin,
    sync::{Arc, Mutex},
    task::Context,
    time::Duration,
};

use axum::{extract::Request, http::header};
use tokio::time::{Sleep, sleep};
use treewarden_base::sync::MutexExt;

use super::{
    clients::Client,
    limits::{Event, Wait},
};

/// The state that the request body and the response body of a stream share.
pub(super) struct Stream {
    client: Arc<Client>,
    /// `None` for gRPC, in which a client's stream may be quiet for any time.
    upload_timeout: Option<Duration>,
    state: Mutex<State>,
}

struct State {
    wait: Wait,
    /// From now on the request body may be quiet, because it belongs to a bidirectional stream.
    has_response: bool,
    deadline: Option<Pin<Box<Sleep>>>,
}

impl Stream {
    pub(super) fn new(client: Arc<Client>, request: &Request, timeout: Duration) -> Self {
        let is_grpc = (request.headers().get(header::CONTENT_TYPE))
            .is_some_and(|value| value.as_bytes().starts_with(b"application/grpc"));
        Self {
            client,
            upload_timeout: (!is_grpc).then_some(timeout),
            state: Mutex::new(State {
                wait: Wait::Handler,
                has_response: false,
                deadline: None,
            }),
        }
    }

    /// Records that the handler waits for the request body. Returns whether that has timed out.
    pub(super) fn awaits_upload(&self, cx: &mut Context<'_>) -> bool {
        let mut state = self.state.locked();
        if state.has_response {
            return false;
        }
        self.change(&mut state, Wait::Upload);
        self.upload_timeout.is_some_and(|timeout| {
            let deadline = state
                .deadline
                .get_or_insert_with(|| Box::pin(sleep(timeout)));
            deadline.as_mut().poll(cx).is_ready()
        })
    }

    /// Records that the handler no longer waits for the request body.
    pub(super) fn upload_continues(&self) {
        let mut state = self.state.locked();
        if state.wait == Wait::Upload {
            self.change(&mut state, Wait::Handler);
        }
    }

    /// Records what the response waits for.
    pub(super) fn response_awaits(&self, wait: Wait) {
        let mut state = self.state.locked();
        state.has_response = true;
        self.change(&mut state, wait);
    }

    fn change(&self, state: &mut State, now: Wait) {
        if state.wait != now {
            let before = std::mem::replace(&mut state.wait, now);
            state.deadline = None;
            self.client.record(Event::StreamWaits { before, now });
        }
    }
}
