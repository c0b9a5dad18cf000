//! What `treewarden_volumes` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
use treewarden_volumes::Report as _;
fn f1(it: treewarden_volumes::Report) -> std::collections::btree_map::BTreeMap<u16, treewarden_volumes::VolumeReport> { it.volumes }
fn f2(it: treewarden_volumes::Report) -> u16 { it.expected }
fn f3(it: treewarden_volumes::Report) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq + std::fmt::Display { it }
use treewarden_volumes::VolumeReport as _;
fn f4(it: treewarden_volumes::VolumeReport) -> std::option::Option<std::string::String> { it.leader }
fn f5(it: treewarden_volumes::VolumeReport) -> std::collections::btree_map::BTreeMap<std::string::String, std::option::Option<u64>> { it.copies }
fn f6(it: treewarden_volumes::VolumeReport) -> bool { it.is_changing }
fn f7(it: treewarden_volumes::VolumeReport) -> u64 { it.bytes }
fn f8<'this>(_0: &'this treewarden_volumes::VolumeReport) -> usize { <treewarden_volumes::VolumeReport>::missing(_0) }
fn f9(it: treewarden_volumes::VolumeReport) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug + std::default::Default + std::cmp::PartialEq + std::cmp::Eq { it }
use treewarden_volumes::VolumeStorage as _;
fn f10(it: treewarden_volumes::VolumeStorage) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + treewarden_persistence::storage::Storage + std::fmt::Debug { it }
use treewarden_volumes::Volumes as _;
fn f11(_0: std::sync::Arc<treewarden_cluster::Node>, _1: treewarden_volumes::VolumesConfig) -> treewarden_volumes::Volumes { <treewarden_volumes::Volumes>::new(_0, _1) }
fn f12<'this>(_0: &'this treewarden_volumes::Volumes) -> treewarden_supervisor::Child { <treewarden_volumes::Volumes>::child(_0) }
fn f13<'this>(_0: &'this treewarden_volumes::Volumes, _1: (impl std::convert::Into<std::string::String>)) -> treewarden_volumes::VolumeStorage { <treewarden_volumes::Volumes>::storage(_0, _1) }
async fn f14<'this>(_0: &'this treewarden_volumes::Volumes) -> treewarden_volumes::Report { <treewarden_volumes::Volumes>::report(_0).await }
fn f15(it: treewarden_volumes::Volumes) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
use treewarden_volumes::VolumesConfig as _;
fn f16(_0: (impl std::convert::Into<std::string::String>), _1: & treewarden_consensus::Consensus, _2: (impl std::convert::Into<std::path::PathBuf>)) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::new(_0, _1, _2) }
fn f17(_0: treewarden_volumes::VolumesConfig, _1: usize) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::copies(_0, _1) }
fn f18(_0: treewarden_volumes::VolumesConfig, _1: u16) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::volumes(_0, _1) }
fn f19(_0: treewarden_volumes::VolumesConfig, _1: std::time::Duration) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::replace_after(_0, _1) }
fn f20(_0: treewarden_volumes::VolumesConfig, _1: u64) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::rate(_0, _1) }
fn f21(_0: treewarden_volumes::VolumesConfig, _1: treewarden_consensus::Timing) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::timing(_0, _1) }
fn f22(it: treewarden_volumes::VolumesConfig) -> impl std::marker::Send + std::marker::Sync + std::marker::Unpin + std::clone::Clone + std::fmt::Debug { it }
