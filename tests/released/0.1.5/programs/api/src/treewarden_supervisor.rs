//! What `treewarden_supervisor` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f272(it: treewarden_supervisor::ShutdownReport) -> std::vec::Vec<std::sync::Arc<str>> { it.dropped }
fn f284(_0: treewarden_supervisor::Spawned, _1: treewarden_supervisor::Shutdown) -> treewarden_supervisor::Spawned { <treewarden_supervisor::Spawned>::shutdown(_0, _1) }
fn f351<'this, Fut: >(_0: &'this treewarden_supervisor::Tree, _1: (impl std::convert::Into<std::borrow::Cow<'static, str>>), _2: Fut) -> treewarden_supervisor::Spawned where Fut: std::future::Future<Output: treewarden_supervisor::Outcome> + std::marker::Send + 'static { <treewarden_supervisor::Tree>::spawn_once::<Fut>(_0, _1, _2) }
