//! What `treewarden_runtime` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f40<'this, M: std::marker::Send + 'static>(_0: &'this treewarden_runtime::ActorRef<M>, _1: M, _2: std::time::Duration) -> std::result::Result<(), treewarden_runtime::BlockingTellError<M>> where M:  { <treewarden_runtime::ActorRef<M>>::blocking_tell(_0, _1, _2) }
fn f41<'this, M: std::marker::Send + 'static, T: , F: >(_0: &'this treewarden_runtime::ActorRef<M>, _1: F, _2: std::time::Duration) -> std::result::Result<T, treewarden_runtime::BlockingAskError> where M: , T: std::marker::Send + 'static, F: std::ops::FnOnce(treewarden_runtime::Reply<T>) -> M { <treewarden_runtime::ActorRef<M>>::blocking_ask::<T, F>(_0, _1, _2) }
use treewarden_runtime::BlockingAskError as _;
fn f110() -> treewarden_runtime::BlockingAskError { treewarden_runtime::BlockingAskError::InAsyncContext {  } }
fn f111(_0: treewarden_runtime::AskError) -> treewarden_runtime::BlockingAskError { treewarden_runtime::BlockingAskError::Failed { 0: _0 } }
fn f112(it: treewarden_runtime::BlockingAskError) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::marker::Copy + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display + std::error::Error { it }
use treewarden_runtime::BlockingTellError as _;
fn f113<M: >(_0: M) -> treewarden_runtime::BlockingTellError<M> { treewarden_runtime::BlockingTellError::InAsyncContext { 0: _0 } }
fn f114<M: >(_0: M) -> treewarden_runtime::BlockingTellError<M> { treewarden_runtime::BlockingTellError::Timeout { 0: _0 } }
fn f115<M: >(_0: treewarden_runtime::TellError<M>) -> treewarden_runtime::BlockingTellError<M> { treewarden_runtime::BlockingTellError::Rejected { 0: _0 } }
fn f116<M: >(_0: treewarden_runtime::BlockingTellError<M>) -> M where M:  { <treewarden_runtime::BlockingTellError<M>>::into_message(_0) }
fn f117<M: >(it: treewarden_runtime::BlockingTellError<M>) -> impl std::marker::Send where M: std::marker::Send, M:  { it }
fn f118<M: >(it: treewarden_runtime::BlockingTellError<M>) -> impl std::marker::Sync where M: std::marker::Sync, M:  { it }
fn f119<M: >(it: treewarden_runtime::BlockingTellError<M>) -> impl std::marker::Unpin where M: std::marker::Unpin, M:  { it }
fn f120<M: std::clone::Clone>(it: treewarden_runtime::BlockingTellError<M>) -> impl std::clone::Clone where M:  { it }
fn f121<M: std::marker::Copy>(it: treewarden_runtime::BlockingTellError<M>) -> impl std::marker::Copy where M:  { it }
fn f122<M: std::cmp::PartialEq>(it: treewarden_runtime::BlockingTellError<M>) -> impl std::cmp::PartialEq where M:  { it }
fn f123<M: std::cmp::Eq>(it: treewarden_runtime::BlockingTellError<M>) -> impl std::cmp::Eq where M:  { it }
fn f124<M: >(it: treewarden_runtime::BlockingTellError<M>) -> impl std::fmt::Display + std::fmt::Debug + std::error::Error where M:  { it }
