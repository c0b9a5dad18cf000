//! What `treewarden_persistence` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f436(_0: treewarden_persistence::follow::Follow) -> treewarden_persistence::follow::Follow { <treewarden_persistence::follow::Follow>::with_times(_0) }
fn f454<E: >(it: treewarden_persistence::follow::Followed<E>) -> std::option::Option<std::time::SystemTime> { it.committed_at }
fn f456<E: >(_0: treewarden_persistence::follow::Followed<treewarden_persistence::follow::Change<E>>) -> std::option::Option<treewarden_persistence::follow::Followed<E>> { <treewarden_persistence::follow::Followed<treewarden_persistence::follow::Change<E>>>::into_event(_0) }
