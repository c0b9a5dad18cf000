//! What `treewarden_base` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_base::lease as _;
use treewarden_base::lease::Lease as _;
use treewarden_base::lease::LeaseError as _;
use treewarden_base::lease::LeaseFuture as _;
use treewarden_base::lease::Token as _;
