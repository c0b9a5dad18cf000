//! The prelude, and code that imports a similar name from elsewhere.

#![deny(unused_imports)]

use std::error::Error;

use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;
use treewarden::testkit::TestCluster;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "echo", version = 1)]
struct Echo;

mod beside_actors {
    use treewarden::prelude::Context;

    use super::Echo;

    #[treewarden::entity(name = "echoes", key = u64)]
    impl Echo {
        pub fn key(&self, cx: &mut Context<Self>) -> u64 {
            *cx.key()
        }
    }
}

#[test]
fn command_gets_its_context_despite_an_import_of_the_actors() {
    super::simulate_small(async || {
        let cluster = TestCluster::start(1, |app| Ok(app.entities::<Echo>()?));
        let cluster = cluster.await.unwrap();
        assert_eq!(cluster.node(0).of(7_u64).key().await, Ok(7));
    });
}

#[test]
fn converted_error_keeps_its_message_and_its_cause() {
    fn load() -> Result<(), Box<dyn Error + Send + Sync>> {
        std::ffi::CString::new([0xff])?.into_string()?;
        Ok(())
    }
    let set_up = || -> Result<(), Failure> { Ok(load().std_err()?) };
    let deliver = || -> Result<(), NotDelivered> { Ok(load().std_err()?) };

    let error = load().unwrap_err();
    let chain = format!("{error}: {}", error.source().unwrap());
    assert_eq!(format!("{:#}", set_up().unwrap_err()), chain);
    assert!(format!("{:?}", deliver()).contains(&error.to_string()));
}
