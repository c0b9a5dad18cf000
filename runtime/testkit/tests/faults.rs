//! Tests of fault injection.

use std::time::Duration;

use tokio::time::Instant;
use treewarden_runtime::{
    Actor, ActorRef, AskError, Context, ExitReason, Failure, Recipient, Reply, System,
};
use treewarden_supervisor::{Child, Supervisor, Tree};
use treewarden_testkit::{Crash, Fault, FaultPlan, Probe, When, expect_end, settle};

const SECOND: Duration = Duration::from_secs(1);

/// Reports its starts, messages and stops to a probe.
struct Talker(Recipient<String>);

#[derive(Debug)]
enum Msg {
    Say(u32),
    Ask(Reply<u32>),
    Stop,
}

impl Clone for Msg {
    fn clone(&self) -> Self {
        match self {
            Msg::Say(n) => Msg::Say(*n),
            Msg::Ask(_) | Msg::Stop => Msg::Stop,
        }
    }
}

impl Actor for Talker {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.0.tell(format!("+{}", cx.incarnation())).await?;
        Ok(())
    }

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Say(n) => self.0.tell(n.to_string()).await?,
            Msg::Ask(reply) => reply.send(7),
            Msg::Stop => cx.stop(),
        }
        Ok(())
    }

    async fn stopped(&mut self, reason: &ExitReason, _: &mut Context<Self>) {
        let _ = self.0.tell(format!("-{}", reason.kind())).await;
    }

    fn label(msg: &Msg) -> &'static str {
        match msg {
            Msg::Say(_) => "say",
            Msg::Ask(_) => "ask",
            Msg::Stop => "stop",
        }
    }
}

/// Starts a tree with one talker whose messages pass through `plan`. The probe receives the
/// talker's reports after its start.
async fn tree(plan: &FaultPlan<Msg>) -> (Tree, ActorRef<Msg>, Probe<String>) {
    let system = System::new("test");
    let mut probe = Probe::<String>::spawn(&system, "probe");
    let ear = probe.recipient();
    let factory = plan.factory(move |_| {
        let ear = ear.clone();
        async move { Ok(Talker(ear)) }
    });
    let tree = Supervisor::one_for_one("app")
        .intensity(10, SECOND)
        .child(Child::actor("talker", factory))
        .start(&system)
        .await
        .expect("the tree starts");
    let talker = tree.actor("talker").expect("it is there");
    probe
        .expect_where(SECOND, |line| line.starts_with('+'))
        .await;
    (tree, talker, probe)
}

async fn say(talker: &ActorRef<Msg>, numbers: impl IntoIterator<Item = u32>) {
    for n in numbers {
        talker.tell(Msg::Say(n)).await.expect("it is there");
    }
    settle().await;
}

fn said(probe: &mut Probe<String>) -> String {
    let lines: Vec<_> = std::iter::from_fn(|| probe.take()).collect();
    lines.join(" ")
}

/// Sends the messages 1 to 6, and checks the talker's reports and the injected faults.
async fn check(plan: FaultPlan<Msg>, expected: &str, faults: &[(u64, Fault)]) {
    let (_tree, talker, mut probe) = tree(&plan).await;
    say(&talker, 1..=6).await;
    assert_eq!(said(&mut probe), expected);
    let injected: Vec<_> = plan
        .injected()
        .iter()
        .map(|injected| (injected.nth, injected.fault))
        .collect();
    assert_eq!(injected, faults);
    assert_eq!(plan.messages(), 6);
}

fn plan() -> FaultPlan<Msg> {
    FaultPlan::seeded(7)
}

#[tokio::test(start_paused = true)]
async fn a_plan_without_faults_changes_nothing() {
    check(plan(), "1 2 3 4 5 6", &[]).await;
}

#[tokio::test(start_paused = true)]
async fn each_fault_affects_the_selected_message() {
    use Fault::{Crashed, CrashedAfter, Dropped, Duplicated, Lost};
    let third = || When::nth(3);
    check(plan().drop(third()), "1 2 4 5 6", &[(3, Dropped)]).await;
    check(plan().lose(third()), "1 2 4 5 6", &[(3, Lost)]).await;
    check(
        plan().duplicate(third()),
        "1 2 3 3 4 5 6",
        &[(3, Duplicated)],
    )
    .await;
    // The restarted actor does not crash again, and keeps its mailbox.
    let panics = plan().crash(third(), Crash::Panic);
    check(panics, "1 2 +2 4 5 6", &[(3, Crashed(Crash::Panic))]).await;
    let fails = plan().crash(third(), Crash::Error);
    check(fails, "1 2 -failed +2 4 5 6", &[(3, Crashed(Crash::Error))]).await;
    let after = plan().crash_after(third(), Crash::Panic);
    check(after, "1 2 3 +2 4 5 6", &[(3, CrashedAfter(Crash::Panic))]).await;
}

#[tokio::test(start_paused = true)]
async fn faults_can_filter_messages_and_be_combined() {
    let even = || When::every(2).of(|msg| matches!(msg, Msg::Say(n) if n % 2 == 0));
    check(plan().drop(even()), "1 2 3 5 6", &[(4, Fault::Dropped)]).await;
    let both = plan().drop(even()).duplicate(When::every(3));
    let faults = [
        (3, Fault::Duplicated),
        (4, Fault::Dropped),
        (6, Fault::Duplicated),
    ];
    check(both, "1 2 3 3 5 6 6", &faults).await;
}

#[tokio::test(start_paused = true)]
async fn delay_blocks_later_messages_and_keeps_the_order() {
    let plan = plan().delay(When::nth(2), SECOND);
    let (_tree, talker, mut probe) = tree(&plan).await;
    let began = Instant::now();
    say(&talker, 1..=3).await;
    assert_eq!(said(&mut probe), "1");
    probe
        .expect_in_order(2 * SECOND, ["2".into(), "3".into()])
        .await;
    assert_eq!(began.elapsed(), SECOND);
    assert_eq!(plan.injected()[0].fault, Fault::Delayed(SECOND));
}

#[tokio::test(start_paused = true)]
async fn seed_determines_the_random_faults() {
    async fn faults(seed: u64) -> Vec<(u64, Fault)> {
        let plan = FaultPlan::seeded(seed)
            .drop(When::chance(0.3))
            .jitter(When::chance(0.5), SECOND)
            .crash(When::chance(0.02), Crash::Error);
        let (_tree, talker, _probe) = tree(&plan).await;
        say(&talker, 0..200).await;
        tokio::time::sleep(200 * SECOND).await;
        assert_eq!(plan.messages(), 200);
        let dropped = plan.count(|fault| *fault == Fault::Dropped);
        assert!((30..90).contains(&dropped), "{dropped}");
        let injected = plan.injected();
        injected.iter().map(|one| (one.nth, one.fault)).collect()
    }
    assert_eq!(faults(1).await, faults(1).await);
    assert_ne!(faults(1).await, faults(2).await);
}

#[tokio::test(start_paused = true)]
async fn dropped_ask_fails_and_lost_ask_times_out() {
    let plan = plan().drop(When::nth(1)).lose(When::nth(2));
    let (_tree, talker, _probe) = tree(&plan).await;
    assert_eq!(talker.ask(Msg::Ask).await, Err(AskError::NoReply));
    let began = Instant::now();
    let lost = talker.ask(Msg::Ask).timeout(SECOND).await;
    assert_eq!((lost, began.elapsed()), (Err(AskError::Timeout), SECOND));
    // The lost message can still be delivered late.
    let [late] = &mut plan.take_lost()[..] else {
        panic!("one was lost")
    };
    assert!(matches!(late, Msg::Ask(reply) if reply.is_abandoned()));
    assert_eq!(talker.ask(Msg::Ask).await, Ok(7));
}

#[tokio::test(start_paused = true)]
async fn injected_crash_fails_the_ask_and_names_the_message() {
    let plan = plan().crash(When::nth(1), Crash::Panic);
    let (tree, talker, _probe) = tree(&plan).await;
    let mut events = tree.events();
    let end = expect_end(&talker, SECOND);
    let error = talker.ask(Msg::Ask).await.expect_err("it crashed");
    assert_eq!(error, AskError::CrashedWhileHandling);
    assert_eq!(end.await.to_string(), "panicked: injected at message 1");
    let suspect = loop {
        if let Some(suspect) = events.recv().await.expect("it runs").suspect {
            break suspect;
        }
    };
    assert_eq!((suspect.sequence, suspect.label), (1, "ask"));
    let [injected] = &plan.injected()[..] else {
        panic!("one fault")
    };
    assert_eq!(
        (&*injected.path, injected.incarnation, injected.label),
        ("/app/talker", 1, "ask")
    );
}

#[tokio::test(start_paused = true)]
async fn a_start_can_fail() {
    let plan = plan().crash(When::nth(1), Crash::Panic).fail_starts(2..3);
    let (_tree, talker, mut probe) = tree(&plan).await;
    say(&talker, 1..=2).await;
    assert_eq!(said(&mut probe), "+3 2");
    assert_eq!(plan.count(|fault| *fault == Fault::StartFailed), 1);
}

#[tokio::test(start_paused = true)]
async fn wrapped_actor_can_stop_through_its_context() {
    let (_tree, talker, mut probe) = tree(&plan()).await;
    let end = expect_end(&talker, SECOND);
    talker.tell(Msg::Stop).await.expect("it is there");
    assert!(matches!(end.await, ExitReason::Normal));
    settle().await;
    assert_eq!(said(&mut probe), "-normal +2");
}

#[tokio::test(start_paused = true)]
async fn stopped_actor_does_not_handle_a_duplicate() {
    struct Once(Recipient<u32>);

    impl Actor for Once {
        type Msg = u32;
        type Error = Failure;

        async fn handle(&mut self, n: u32, cx: &mut Context<Self>) -> Result<(), Failure> {
            cx.stop();
            Ok(self.0.tell(n).await?)
        }
    }

    let system = System::new("test");
    let mut probe = Probe::<u32>::spawn(&system, "probe");
    let plan = FaultPlan::seeded(7).duplicate(When::nth(1));
    let once = system.spawn(plan.wrap(Once(probe.recipient())));
    once.tell(1).await.expect("it is there");
    settle().await;
    assert_eq!([probe.take(), probe.take()], [Some(1), None]);
    assert_eq!(plan.count(|fault| *fault == Fault::Duplicated), 0);
}

#[tokio::test(start_paused = true)]
async fn relay_injects_faults_in_front_of_an_actor() {
    let system = System::new("test");
    let mut probe = Probe::spawn(&system, "probe");
    let plan = FaultPlan::seeded(7)
        .drop(When::nth(2))
        .duplicate(When::nth(3));
    let way = plan.between(&system, &probe.actor_ref());
    way.tell_all(1..=4).await.expect("it is there");
    probe.expect_in_order(SECOND, [1, 3, 3, 4]).await;
    probe.actor_ref().stop();
    settle().await;
    way.tell(5).await.expect("the way is still there");
    settle().await;
    assert_eq!(plan.count(|fault| *fault == Fault::NotAccepted), 1);
}

#[tokio::test(start_paused = true)]
async fn every_filter_of_a_fault_restricts_it() {
    let is_even = |msg: &Msg| matches!(msg, Msg::Say(n) if n.is_multiple_of(2));
    let is_large = |msg: &Msg| matches!(msg, Msg::Say(3..));
    let plan = FaultPlan::seeded(1).drop(When::every(1).of(is_even).of(is_large));
    let (_tree, talker, mut probe) = tree(&plan).await;
    say(&talker, 1..=5).await;
    let expected = ["1", "2", "3", "5"].map(String::from);
    probe.expect_in_order(SECOND, expected).await;
}

#[tokio::test(start_paused = true)]
async fn endless_delay_can_be_combined_with_other_delays() {
    let plan = FaultPlan::seeded(1)
        .delay(When::nth(1), Duration::MAX)
        .delay(When::every(1), SECOND)
        .jitter(When::every(1), SECOND);
    let (_tree, talker, mut probe) = tree(&plan).await;
    say(&talker, [1]).await;
    probe.expect_nothing(60 * SECOND).await;
    assert_eq!(plan.injected()[0].fault, Fault::Delayed(Duration::MAX));
}

#[tokio::test(start_paused = true)]
async fn filter_can_read_its_own_plan() {
    let system = System::new("test");
    let plan = FaultPlan::<u32>::seeded(1);
    let record = plan.clone();
    let is_early = move |_: &u32| record.count(|_| record.messages() > 0) < 2;
    let plan = plan.drop(When::every(1).of(is_early));

    let mut probe = Probe::<u32>::nameless(&system);
    let relay = plan.between(&system, &probe.actor_ref());
    for n in 1..=3 {
        relay.tell(n).await.unwrap();
    }
    assert_eq!(probe.expect(SECOND).await, 3);
}
