//! What `treewarden_supervisor` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f385<M: std::marker::Send + 'static>(_0: treewarden_supervisor::Workers<M>) -> treewarden_supervisor::Workers<M> where M:  { <treewarden_supervisor::Workers<M>>::register(_0) }
