//! What `treewarden_volumes` offered, used with the types of then. Written by `tests/released/record`, and never by hand.
fn f15<'this>(_0: &'this treewarden_volumes::Volumes) { <treewarden_volumes::Volumes>::use_batched_entries(_0) }
fn f28(_0: treewarden_volumes::VolumesConfig, _1: u64) -> treewarden_volumes::VolumesConfig { <treewarden_volumes::VolumesConfig>::log_file_length(_0, _1) }
