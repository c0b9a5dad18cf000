//! What `treewarden_cluster` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f37(_0: treewarden_cluster::NodeConfig) -> treewarden_cluster::NodeConfig { <treewarden_cluster::NodeConfig>::relay_links(_0) }
