//! What `treewarden_chaos` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f22<'this>(_0: &'this treewarden_chaos::Experiment) -> std::result::Result<treewarden_chaos::experiment::Preview, treewarden_chaos::experiment::RunError> { <treewarden_chaos::Experiment>::preview(_0) }
use treewarden_chaos::experiment::Preview as _;
fn f85(it: treewarden_chaos::experiment::Preview) -> std::string::String { it.text }
fn f86(it: treewarden_chaos::experiment::Preview) -> bool { it.would_start }
fn f87(it: treewarden_chaos::experiment::Preview) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::cmp::PartialEq + std::cmp::Eq { it }
