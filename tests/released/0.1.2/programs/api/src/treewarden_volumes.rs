//! What `treewarden_volumes` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f6(it: treewarden_volumes::VolumeReport) -> std::collections::btree_map::BTreeMap<std::string::String, std::string::String> { it.problems }
fn f11(it: treewarden_volumes::VolumeStorage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + treewarden_persistence::storage::AsyncStorage + treewarden_persistence::storage::Storage + std::fmt::Debug { it }
async fn f16<'this>(_0: &'this treewarden_volumes::Volumes) -> u64 { <treewarden_volumes::Volumes>::scrub(_0).await }
async fn f17<'this>(_0: &'this treewarden_volumes::Volumes, _1: std::time::Duration) -> std::result::Result<(), treewarden_runtime::Failure> { <treewarden_volumes::Volumes>::purge(_0, _1).await }
fn f20(_0: treewarden_volumes::VolumesConfig, _1: usize) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::replicas(_0, _1) }
fn f24(_0: treewarden_volumes::VolumesConfig, _1: u64) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::transfer_rate(_0, _1) }
fn f26(_0: treewarden_volumes::VolumesConfig, _1: u64) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::scrub_rate(_0, _1) }
