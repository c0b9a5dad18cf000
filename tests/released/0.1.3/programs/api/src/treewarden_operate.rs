//! What `treewarden_operate` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f296(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::header_timeout(_0, _1) }
fn f297(_0: treewarden_operate::edge::Edge, _1: std::time::Duration) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::idle_timeout(_0, _1) }
fn f298(_0: treewarden_operate::edge::Edge, _1: usize) -> treewarden_operate::edge::Edge { <treewarden_operate::edge::Edge>::connections_max(_0, _1) }
use treewarden_operate::edge::ShutdownSignal as _;
