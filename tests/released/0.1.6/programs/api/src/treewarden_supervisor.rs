//! What `treewarden_supervisor` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f75(_0: treewarden_supervisor::Child) -> treewarden_supervisor::Child { <treewarden_supervisor::Child>::intake(_0) }
fn f90<L: , F: , Fut: >(_0: (impl std::convert::Into<std::sync::Arc<str>>), _1: L, _2: F) -> treewarden_supervisor::Child where L: treewarden_supervisor::Listener, F: std::ops::FnMut(L::Connection, tokio_util::sync::CancellationToken) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output: treewarden_supervisor::Outcome> + std::marker::Send + 'static { <treewarden_supervisor::Child>::server::<L, F, Fut>(_0, _1, _2) }
fn f126<'this, This: treewarden_supervisor::ChildKind>(_0: &'this mut This) { <This as treewarden_supervisor::ChildKind>::release(_0) }
use treewarden_supervisor::Listener as _;
fn f167<'this, This: treewarden_supervisor::Listener>(_0: &'this mut This) -> (impl std::future::Future<Output = std::io::Result<std::option::Option<This::Connection>>> + std::marker::Send) { <This as treewarden_supervisor::Listener>::accept(_0) }
fn f277(it: treewarden_supervisor::ShutdownReport) -> std::vec::Vec<std::sync::Arc<str>> { it.unfinished }
fn f290(_0: treewarden_supervisor::Spawned) -> treewarden_supervisor::Spawned { <treewarden_supervisor::Spawned>::intake(_0) }
fn f355<'this, L: , F: , Fut: >(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<std::sync::Arc<str>>), _2: L, _3: F) -> treewarden_supervisor::Spawned where L: treewarden_supervisor::Listener, F: std::ops::FnMut(L::Connection, tokio_util::sync::CancellationToken) -> Fut + std::marker::Send + 'static, Fut: std::future::Future<Output: treewarden_supervisor::Outcome> + std::marker::Send + 'static { <treewarden_supervisor::Tree>::serve::<L, F, Fut>(_0, _1, _2, _3) }
fn f359<'this>(_0: &'this treewarden_supervisor::Tree, _1: tokio_util::sync::CancellationToken) { <treewarden_supervisor::Tree>::cancel_on_stop(_0, _1) }
async fn f376<'this>(_0: &'this treewarden_supervisor::Tree, _1: (impl std::future::Future)) -> std::result::Result<treewarden_supervisor::ShutdownReport, treewarden_supervisor::TreeFailed> { <treewarden_supervisor::Tree>::run_until(_0, _1).await }
use treewarden_supervisor::TreeFailed as _;
fn f388(it: treewarden_supervisor::TreeFailed) -> std::sync::Arc<str> { it.path }
fn f389(it: treewarden_supervisor::TreeFailed) -> std::boxed::Box<treewarden_supervisor::ShutdownReport> { it.report }
fn f390(it: treewarden_supervisor::TreeFailed) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Display + std::fmt::Debug + std::error::Error { it }
