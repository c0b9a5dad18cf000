//! The actions through which operators and experiments control faults.

use treewarden_runtime::{Action, ActionOrder, System};
use treewarden_test_support::until;

use crate::common::Service;

fn action(system: &System, verb: &str) -> Action {
    let offered = system.actions_at("faults").into_iter();
    let mut meant = offered.filter(|action| action.verb == verb);
    meant
        .next()
        .unwrap_or_else(|| panic!("{verb} is not offered"))
}

async fn act(system: &System, verb: &str, value: &str) -> Result<String, String> {
    let order = ActionOrder::by("eve").value(value);
    let said = action(system, verb).act(order).await;
    said.map_err(|failure| failure.to_string())
}

fn figure(system: &System, name: &str, fault: &str) -> f64 {
    let families = system.metrics().read();
    let family = families.iter().find(|family| family.name == name);
    let samples = &family.expect("it is shown").samples;
    let sample = samples.iter().find(|sample| sample.labels[0].1 == fault);
    sample.expect("each kind is there from the beginning").value
}

#[tokio::test]
async fn operator_starts_a_fault_and_ends_all_with_one_action() {
    let service = Service::start().await;
    let system = &service.system;
    let said = act(system, "start", "hang path=/app/carts/* seed=3 for=1m").await;
    assert!(
        said.as_ref()
            .is_ok_and(|said| said.starts_with("hangs /app/carts/")),
        "{said:?}"
    );
    assert_eq!(figure(system, "faults_active", "hang"), 1.0);
    let stop = action(system, "stop");
    assert!(stop.effect.contains("hang path=/app/carts/*") && stop.effect.contains("by eve"));
    assert_eq!(act(system, "stop", "").await, Ok("ended 1".into()));
    assert_eq!(figure(system, "faults_active", "hang"), 0.0);
    let wrong = act(system, "start", "hang path=/app/mail").await;
    assert!(wrong.is_err_and(|why| why.contains("for: set its duration")));
}

/// This uses real time: the experiment does not renew its fault for five seconds.
#[tokio::test]
async fn fault_expires_when_its_experiment_is_gone() {
    let service = Service::start().await;
    let system = &service.system;
    let order = "hang path=/app/carts/* for=5m run=a1";
    assert!(
        act(system, "start", order).await.is_err(),
        "only experiments say `run`"
    );
    let planned = act(system, "plan", order).await;
    assert!(service.chaos.active().is_empty(), "a plan changes nothing");
    assert_eq!(act(system, "begin", order).await, planned);
    assert_eq!(act(system, "renew", "a1").await, Ok("1".into()));
    assert_eq!(act(system, "renew", "other").await, Ok("0".into()));
    let beside = act(system, "start", "cpu for=1m").await;
    assert!(beside.is_err_and(|why| why.contains("of eve is under way")));
    until("it is told", || !service.heard.of("fault.ended").is_empty()).await;
    assert!(service.chaos.active().is_empty());
    let ended = service.heard.of("fault.ended");
    assert!(ended[0].contains("it was not renewed"), "{ended:?}");
}
