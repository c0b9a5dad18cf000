//! What `treewarden_resilience` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
