//! What `treewarden_cluster` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f31(_0: treewarden_cluster::NodeConfig, _1: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::NodeConfig, treewarden_cluster::datagram::KeyFileError> { <treewarden_cluster::NodeConfig>::key_file(_0, _1) }
fn f157(_0: (impl std::convert::AsRef<std::path::Path>)) -> std::result::Result<treewarden_cluster::datagram::Keyring, treewarden_cluster::datagram::KeyFileError> { <treewarden_cluster::datagram::Keyring>::from_file(_0) }
fn f158(_0: & str) -> std::result::Result<treewarden_cluster::datagram::Keyring, treewarden_cluster::datagram::KeyError> { <treewarden_cluster::datagram::Keyring>::from_lines(_0) }
fn f670<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> bool { <treewarden_cluster::transport::Credentials>::has_files(_0) }
fn f671<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> std::result::Result<bool, treewarden_cluster::transport::CredentialsError> { <treewarden_cluster::transport::Credentials>::reload(_0) }
fn f676<'this>(_0: &'this treewarden_cluster::transport::Credentials) -> std::option::Option<std::time::Duration> { <treewarden_cluster::transport::Credentials>::starts_at(_0) }
