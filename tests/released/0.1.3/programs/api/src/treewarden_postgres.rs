//! What `treewarden_postgres` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f2<'this>(_0: &'this treewarden_postgres::Address) -> bool { <treewarden_postgres::Address>::allows_fsync_off(_0) }
