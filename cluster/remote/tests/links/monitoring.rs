use std::time::Duration;

use treewarden_remote::{Lane, Location, Refusal, RemoteMonitor, UnknownTarget};
use treewarden_runtime::{ExitReason, MonitorEvent};

use super::support::*;

/// Returns the type and the reason of the next event.
async fn next(monitor: &mut RemoteMonitor) -> (&'static str, String) {
    match soon(monitor.next()).await {
        Some(MonitorEvent::Down { reason, .. }) => ("down", reason.to_string()),
        Some(MonitorEvent::Gone { reason, .. }) => ("gone", reason.to_string()),
        Some(_) => ("?", String::new()),
        None => ("end", String::new()),
    }
}

#[tokio::test]
async fn monitor_reports_the_exit_reason_of_a_remote_actor() {
    let (a, b, _) = pair().await;
    let check = |name: &'static str, message: Msg, why: &'static str| {
        b.expose(name, Recorder::default());
        // Use the monitor's lane, because a message on another lane could overtake the monitor.
        let r = a.remote(&b, name).on(Lane::Control);
        async move {
            let mut monitor = r.monitor();
            soon(r.tell(message)).await.unwrap();
            assert_eq!(next(&mut monitor).await, ("gone", why.into()));
            assert_eq!(next(&mut monitor).await.0, "end");
        }
    };
    check("stops", Msg::Stop, "normal").await;
    check("fails", Msg::Fail, "failed: asked to fail").await;
    check(
        "panics",
        Msg::Crash(treewarden_runtime::Reply::from_fn(drop)),
        "panicked: asked to crash",
    )
    .await;
}

#[tokio::test]
async fn monitor_of_an_unknown_name_reports_unknown_target() {
    let (a, b, _) = pair().await;
    let mut monitor = a.remote(&b, "nobody").monitor();
    let Some(MonitorEvent::Gone {
        reason: ExitReason::Failed(failure),
        ..
    }) = soon(monitor.next()).await
    else {
        panic!("it is not gone");
    };
    let unknown = failure.downcast_ref::<UnknownTarget>().unwrap();
    assert_eq!(&*unknown.target, "nobody");
    assert_eq!(unknown.node, b.id);
}

#[tokio::test]
async fn monitor_reports_link_loss_once_and_resumes() {
    let (_a, b, r) = pair().await;
    let wire = Wire::to(&b).await;
    let mut monitor = r.monitor();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    wire.cut();
    assert_eq!(next(&mut monitor).await, ("down", "unreachable".into()));
    let told_again = tokio::time::timeout(Duration::from_millis(200), monitor.next()).await;
    assert!(told_again.is_err(), "{told_again:?}");
    wire.mend();
    let stopping = tokio::spawn(async move {
        // Delivery is at most once, so wait for a working link before sending the stop.
        while soon(r.ask(Msg::Noted)).await.is_err() {}
        soon(r.tell(Msg::Stop)).await.unwrap();
    });
    let end = next(&mut monitor).await;
    soon(stopping).await.unwrap();
    // Either the renewed monitor or the stop may arrive first.
    assert!(
        end == ("gone", "normal".into()) || end.1.contains("nothing is exposed"),
        "{end:?}"
    );
}

#[tokio::test]
async fn monitor_reports_that_the_node_is_down() {
    let (a, b, r) = pair().await;
    let mut monitor = r.monitor();
    let mut idle = r.monitor();
    assert_eq!(soon(r.ask(Msg::Noted)).await, Ok(vec![]));
    a.links.node_unreachable(&b.id);
    assert_eq!(next(&mut monitor).await, ("down", "unreachable".into()));
    a.world.place(&b.id, Location::Down);
    a.links.node_down(&b.id);
    assert_eq!(next(&mut monitor).await, ("gone", "node down".into()));
    assert_eq!(next(&mut monitor).await.0, "end");
    // A monitor that did not read the first event reports it as missed.
    assert!(matches!(
        soon(idle.next()).await,
        Some(MonitorEvent::Gone {
            reason: ExitReason::NodeDown,
            missed: 1,
        })
    ));
    let mut late = r.monitor();
    assert_eq!(next(&mut late).await, ("gone", "node down".into()));
}

#[tokio::test]
async fn monitor_reports_one_outage_although_links_are_refused() {
    let (a, b, r) = pair().await;
    let mut monitor = r.monitor();
    let control = r.on(Lane::Control);
    assert_eq!(soon(control.ask(Msg::Noted)).await, Ok(vec![]));

    // The other node completes each handshake, and refuses the link only after it.
    b.world.place(&a.id, Location::Down);
    b.links.node_down(&a.id);
    assert_eq!(next(&mut monitor).await, ("down", "unreachable".into()));
    tokio::select! {
        event = monitor.next() => panic!("{event:?}"),
        () = until(|| a.links.counters().was_refused(Refusal::DialerDown) >= 3) => {}
    }

    // The loss of a link that has worked is a new outage.
    b.world.place(&a.id, Location::At(a.links.local_addr()));
    tokio::select! {
        biased;
        event = monitor.next() => panic!("{event:?}"),
        () = soon(async { while control.ask(Msg::Noted).await.is_err() {} }) => {}
    }
    b.links.break_all();
    assert_eq!(next(&mut monitor).await, ("down", "unreachable".into()));
}
