//! The prelude beside the glob imports of other modules.

use std::any::TypeId;

#[test]
#[allow(
    unused_imports,
    reason = "the other globs must not make a name ambiguous"
)]
fn cluster_types_of_the_prelude_are_not_ambiguous() {
    use treewarden::app::prelude::*;
    use treewarden::prelude::*;
    use treewarden::resilience::keyed::*;
    use treewarden::{runtime::*, supervisor::*};

    assert_eq!(
        TypeId::of::<Node>(),
        TypeId::of::<treewarden::cluster::Node>()
    );
    assert_eq!(
        TypeId::of::<Keyed<u8>>(),
        TypeId::of::<treewarden::keyed::Keyed<u8>>()
    );
    assert_eq!(
        TypeId::of::<Singleton<u8>>(),
        TypeId::of::<treewarden::singleton::Singleton<u8>>()
    );
}
