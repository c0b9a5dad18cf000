//! The effect of each fault, and how it ends.

use std::time::{Duration, SystemTime};

use treewarden_chaos::{BeginError, Chaos, Settings};
use treewarden_operate::{
    Operate,
    alerts::{Evaluator, Needs, rules},
    metrics,
};
use treewarden_runtime::{AskError, MessageContext, System};
use treewarden_test_support::until;

use crate::common::Service;

/// How long a test waits to conclude that no reply comes. Expected replies do not depend on it.
const SOON: Duration = Duration::from_millis(100);

#[tokio::test]
async fn when_faults_are_off_nothing_is_installed() {
    let system = System::new("test");
    let chaos = Chaos::attach(&system, Settings::off());
    let order = "hang path=/x for=1s".parse().expect("it is an order");
    assert_eq!(chaos.begin(&order, "eve"), Err(BeginError::Off));
    assert!(system.actions().all().is_empty() && system.metrics().read().is_empty());
}

#[tokio::test]
async fn crashed_child_restarts_and_its_siblings_keep_running() {
    let service = Service::start().await;
    service
        .begin("crash path=/app/carts/* seed=1")
        .expect("it begins");
    until("one of them was restarted", || {
        service.carts().iter().sum::<u64>() == 4
    })
    .await;
    until("it is told", || !service.heard.of("fault.ended").is_empty()).await;
    assert!(service.chaos.active().is_empty());
    assert_eq!(service.heard.of("child.exited").len(), 1);
}

#[tokio::test]
async fn children_crash_repeatedly_until_the_fault_ends() {
    let service = Service::start().await;
    let fault = service.begin("crash path=/app/carts/* every=100ms for=5m");
    until("it goes on", || service.carts().iter().sum::<u64>() > 6).await;
    assert!(service.chaos.end(fault.expect("it begins").id));
    // If a crash is in progress, the fault ends only after it.
    until("it is told", || !service.heard.of("fault.ended").is_empty()).await;
    let ended = service.heard.of("fault.ended");
    assert!(
        ended[0].contains("it was ended on request; had an effect "),
        "{ended:?}"
    );
}

#[tokio::test]
async fn a_handler_hangs_until_the_fault_ends_and_then_answers() {
    let service = Service::start().await;
    let fault = service.begin("hang path=/app/mail for=5m last=true");
    let mail = service.actor("mail");
    let mut asked = tokio::spawn(async move { mail.ask(|reply| reply).await });
    let early = tokio::time::timeout(SOON, &mut asked).await;
    assert!(early.is_err(), "it hangs");
    service.chaos.end(fault.expect("it begins").id);
    assert_eq!(asked.await.expect("no panic"), Ok(1));
    let ended = service.heard.of("fault.ended");
    assert!(ended[0].ends_with("had an effect 1 time"), "{ended:?}");
}

#[tokio::test]
async fn fault_expires_after_its_duration() {
    let service = Service::start().await;
    service
        .begin("hang path=/app/mail for=200ms last=true")
        .expect("it begins");
    let mail = service.actor("mail");
    assert_eq!(mail.ask(|reply| reply).await, Ok(1));
    until("it is told", || !service.heard.of("fault.ended").is_empty()).await;
    let told = service.heard.of("fault");
    assert!(
        told[0].starts_with("fault.began /app/mail: hang path=/app/mail"),
        "{told:?}"
    );
    assert!(
        told[0].contains("by eve") && told[1].contains("it has expired"),
        "{told:?}"
    );
}

#[tokio::test]
async fn refused_asks_fail_at_once_and_lost_asks_when_the_fault_ends() {
    let service = Service::start().await;
    let mail = service.actor("mail");
    let fault = service
        .begin("fail path=/app/mail for=5m last=true")
        .expect("it begins");
    assert_eq!(mail.ask(|reply| reply).await, Err(AskError::NoReply));
    service.chaos.end(fault.id);
    assert_eq!(mail.ask(|reply| reply).await, Ok(1));

    service
        .begin("lose path=/app/mail for=5m last=true")
        .expect("it begins");
    let mut asked = tokio::spawn(async move { mail.ask(|reply| reply).await });
    let early = tokio::time::timeout(SOON, &mut asked).await;
    assert!(early.is_err(), "nobody tells the asker");
    assert_eq!(service.chaos.end_all(), 1);
    assert_eq!(asked.await.expect("no panic"), Err(AskError::NoReply));
}

#[tokio::test]
async fn an_actor_panics_at_a_message_and_its_supervisor_restarts_it() {
    let service = Service::start().await;
    service
        .begin("panic path=/app/mail label=Which for=5m last=true")
        .expect("it begins");
    let mail = service.actor("mail");
    let crashed = mail.ask(|reply| reply).await;
    assert_eq!(crashed, Err(AskError::CrashedWhileHandling));
    service.chaos.end_all();
    assert_eq!(mail.ask(|reply| reply).await, Ok(2));
}

#[tokio::test]
async fn only_requests_with_the_trace_prefix_are_affected() {
    let service = Service::start().await;
    service
        .begin("fail path=/app/mail trace=c4a05 for=5m last=true")
        .expect("it begins");
    let mail = service.actor("mail");
    let of_trace =
        |id: &str| MessageContext::new().with_trace_parent(format!("00-{id}-00f067aa0ba902b7-01"));
    let marked = of_trace("c4a05bf92f3577b34da6a3ce929d0e0e");
    let asked = mail.ask(|reply| reply).context(marked).await;
    assert_eq!(asked, Err(AskError::NoReply));
    let other = of_trace("4bf92f3577b34da6a3ce929d0e0ec4a0");
    assert_eq!(mail.ask(|reply| reply).context(other).await, Ok(1));
    assert_eq!(mail.ask(|reply| reply).await, Ok(1));
}

#[tokio::test]
async fn last_healthy_child_and_excessive_shares_are_protected() {
    let service = Service::start().await;
    let refused = |order| match service.begin(order) {
        Err(BeginError::Refused(why)) => why,
        other => panic!("{order}: {other:?}"),
    };
    assert!(refused("hang path=/app/mail for=1m").contains("last=true"));
    assert!(refused("hang path=/app/carts/* share=1 for=1m").contains("all 3"));
    assert!(refused("hang path=/app/nobody for=1m").contains("--search"));
    assert!(refused("hang path=/app/carts/* for=11m").contains("10m at most"));
    service
        .begin("hang path=/app/carts/* share=0.6 for=1m")
        .expect("two of three");
    // Only one healthy child is left.
    assert!(refused("hang path=/app/carts/* for=1m").contains("last healthy one"));
    assert_eq!(service.chaos.end_all(), 1);
}

/// The fault blocks the only worker thread, so a task could not end it.
#[test]
fn a_fault_ends_though_it_blocks_the_whole_runtime() {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .expect("it starts");
    let service = runtime.block_on(async { tokio::spawn(Service::start()).await });
    let service = service.expect("no panic");
    service
        .begin("workers threads=1 for=500ms")
        .expect("it begins");
    let mail = service.actor("mail");
    let answer = runtime.block_on(async { mail.ask(|reply| reply).await });
    assert_eq!(answer, Ok(1));
    let told = until("it is told", || service.heard.of("fault.ended").len() == 1);
    runtime.block_on(told);
}

#[tokio::test]
async fn cpu_and_memory_are_released_when_the_fault_ends() {
    let service = Service::start().await;
    service.begin("cpu threads=1 for=5m").expect("it begins");
    if cfg!(target_os = "linux") {
        service
            .begin("memory mebibytes=1 for=5m")
            .expect("there is one");
        let refused = service.begin("memory mebibytes=1000000 for=5m");
        assert!(matches!(refused, Err(BeginError::Refused(why)) if why.contains("a fifth")));
    }
    let active = service.chaos.active().len();
    assert_eq!(service.chaos.end_all(), active);
    assert!(service.chaos.active().is_empty());
}

/// Returns whether the text of `/metrics` shows an active fault.
fn has_fault(text: &str) -> bool {
    let mut faults = text
        .lines()
        .filter(|line| line.starts_with("treewarden_faults_active"));
    faults.any(|line| !line.ends_with(" 0"))
}

#[tokio::test]
async fn leftover_fault_raises_an_alert_until_all_faults_end() {
    let service = Service::start().await;
    // Another sink takes the events, so each `attach` takes a fresh reading.
    let figures = async || metrics::text(&*Operate::attach(&service.system).reading().await);
    service
        .begin("slow path=/app/mail by=1ms for=5m last=true")
        .expect("it begins");
    let text = figures().await;
    assert!(has_fault(&text), "{text}");
    let mut evaluator = Evaluator::new(rules(), Needs::Prometheus);
    let mut now = SystemTime::now();
    let mut fires_after = |text: &str, minutes: u32| {
        for _ in 0..4 * minutes {
            now += Duration::from_secs(15);
            evaluator.read(now, None, text);
            evaluator.evaluate(now);
        }
        evaluator.firing().any(|(name, _)| name == "FaultLeft")
    };
    assert!(!fires_after(&text, 14));
    assert!(fires_after(&text, 3));

    service.chaos.end_all();
    let text = figures().await;
    assert!(!has_fault(&text), "{text}");
    assert!(!fires_after(&text, 6));
}
