//! The results of calls to an entity that uses no macro.

use crate::app::simulate_small;
use std::time::Duration;

use crate::app::fixtures::counter::*;
use treewarden::app::CallError;
use treewarden::runtime::AskError;
use treewarden::testkit::TestCluster;

#[test]
fn handler_gets_its_key_and_the_resources_of_the_app() {
    simulate_small(async || {
        let app = TestCluster::start(1, build).await.unwrap();
        let greeting = app.node(0).of(7).call::<String>(Command::Greet).await;
        assert_eq!(greeting.unwrap(), "hello 7");
    });
}

#[test]
fn failed_command_stores_nothing() {
    simulate_small(async || {
        let app = TestCluster::start(1, build).await.unwrap();
        add(app.node(0), 1, 5).await.unwrap();
        let failed = app.node(0).of(1).call::<()>(Command::AddAndFail(9)).await;
        assert_eq!(failed, Err(AskError::CrashedWhileHandling.into()));
        assert_eq!(total(app.node(0), 1).await, 5);
    });
}

#[test]
fn commands_are_serialized_in_a_single_process_too() {
    simulate_small(async || {
        let app = TestCluster::start(1, build).await.unwrap();
        let counter = app.node(0).of(1);

        let unknown = counter.call::<u64>(Command::OfTheNextVersion).await;
        let unknown = unknown.unwrap_err();
        assert!(
            unknown.to_string().contains("OfTheNextVersion"),
            "{unknown}"
        );
        assert!(unknown.is_safe_to_retry());

        let unencodable = counter.call::<u64>(Command::Unencodable).await;
        assert!(!unencodable.unwrap_err().is_safe_to_retry());

        let misread = counter.call::<String>(Command::Add(1)).await;
        assert!(matches!(misread, Err(CallError::BadReply(_))));
        assert_eq!(total(app.node(0), 1).await, 1);
    });
}

#[test]
fn call_without_a_deadline_ends_after_the_apps_timeout() {
    simulate_small(async || {
        let app = treewarden::testkit::TestClusterBuilder::new(1)
            .configure(|config| config.call_timeout(Duration::from_millis(50)));
        let app = app.start(build).await.unwrap();
        let hung = app.node(0).of(1).call::<()>(Command::Hang).await;
        assert_eq!(hung, Err(AskError::Timeout.into()));
    });
}
