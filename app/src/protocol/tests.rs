//! The stored and transmitted formats, and their quirks.

use std::time::Duration;

use bytes::Bytes;
use serde::Deserialize;
use serde_json::json;
use treewarden_persistence::AppendError;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::{Failure, Reply};

use super::{
    ActivityStage, ActivityTimer, Awaited, CallAttempt, CallId, CauseId, Causes, Cron, DELETE,
    DISTANCE_MAX, Headers, Held, Message, Note, Origin, QueueKind, RangeError, RangeErrorKind,
    Received, Record, Refusal, Replied, Request, Sender, Sent, Started, Timer, TimerEnded,
    TimerSet, dead_letters, declared_name, declared_timer, encode_headers, envelope, fingerprint,
    key_window, name_of, names_in,
};
use crate::base::Range;

fn terms(origin: Option<Origin>) -> (bool, Option<u64>) {
    let request = Request {
        command: DELETE,
        headers: origin.as_ref().map(encode_headers).unwrap_or_default(),
        reply: Reply::from_fn(drop),
        has_joined: false,
    };
    (request.is_delivery(), request.id())
}

#[test]
fn host_recognizes_deliveries_and_the_attempts_of_one_request() {
    let call_until = |key: &str, deadline_ms: u64| {
        terms(Some(Origin::Call {
            key: key.into(),
            window: 1,
            operator: None,
            retrier: None,
            deadline_ms: Some(deadline_ms << 40),
        }))
    };
    let call = |key| call_until(key, 1);
    assert_eq!(call("a"), call_until("a", 2));
    let sent = |id, timeline| Sent {
        id,
        timeline: Some(timeline),
        ..Sent::default()
    };
    let message = |id, timeline| terms(Some(Origin::Message(sent(id, timeline))));
    assert_eq!(terms(None), (false, None));
    assert!(!call("a").0 && call("a") == call("a") && call("a") != call("b"));
    assert!(message(1, 1).0 && message(1, 1) == message(1, 2));
    assert_ne!(message(1, 1), message(2, 1));
    assert_eq!(terms(Some(Origin::Pipelined(sent(2, 1), 1))), message(2, 1));
}

#[test]
fn call_with_an_id_keeps_its_fixed_layout() {
    let id = CallId {
        caller: 7,
        number: 9,
    };
    let supersedes = true;
    let attempt = CallAttempt {
        id,
        supersedes,
        is_single: true,
        deadline_ms: Some(1 << 40),
        retrier: None,
    };
    let request = Request {
        command: DELETE,
        headers: attempt.headers(),
        reply: Reply::from_fn(drop),
        has_joined: false,
    };
    let expected = b"\xa1\x66origin\xa1\x64Call\x51\0\0\0\0\0\0\0\x07\0\0\0\0\0\0\0\x09\
                     \x01\x01\0\0\x01\0\0\0\0\0";
    assert_eq!(request.headers[..], *expected);
    assert_eq!(CallAttempt::of_headers(&request.headers), Some(attempt));
    assert!(!request.is_delivery());
    assert!(cbor::decode::<Headers<Origin>>(&request.headers).is_err());
}

#[test]
fn derived_keys_are_fixed_and_ignore_other_targets() {
    let keys = |targets: &[&str]| -> Vec<u128> {
        let mut causes = Causes::new(Some(CauseId::of_key(1)));
        let next = |target: &&str| causes.next(b"outbox/mail", target).unwrap().key();
        targets.iter().map(next).collect()
    };
    assert_eq!(
        keys(&["a", "a"]),
        [
            0x3598a8d674eab6151b8e1f279fc40607,
            0x6261530c95b9056650a75bb5673f4ba0
        ]
    );
    assert_eq!(keys(&["b", "a", "a"])[1..], keys(&["a", "a"]));
    assert_eq!(Causes::default().next(b"outbox/mail", "a"), None);
}

#[test]
fn expired_key_is_never_in_the_window_of_its_first_use() {
    let window = |now_ms| key_window("k", Duration::from_secs(1), now_ms);
    assert!((0..1000).all(|now_ms| window(now_ms) != window(now_ms + 1000)));
    let changes = (0..1000).filter(|&now_ms| window(now_ms) != window(now_ms + 1));
    assert_eq!(changes.count(), 1);
}

#[test]
fn schedule_stores_an_undecodable_command() {
    #[derive(Deserialize)]
    struct Stored {
        command: Bytes,
    }
    #[derive(Debug, Deserialize)]
    enum Command {
        Run,
    }
    let cron = Cron {
        expression: "@daily".into(),
        zone: "UTC".into(),
    };
    let timer = Timer {
        cron: Some(Box::new(cron)),
        command: "\x63Run".into(),
        ..Timer::default()
    };
    cbor::decode::<Command>(&timer.command).unwrap();
    let queued = timer.queued("t/1".into(), "n".into(), false, 0, true);
    let Stored { command } = cbor::decode(envelope(&queued).unwrap().payload).unwrap();
    let error = cbor::decode::<Command>(&command).unwrap_err().to_string();
    assert!(error.contains("a schedule needs release 0.1.3"), "{error}");
}

#[test]
fn reason_keeps_any_sender_apart_from_any_error() {
    for entity in ["orders/7", "a/\"} b", &"\u{1}".repeat(1000)] {
        let from = name_of(entity);
        let trace = None;
        let sender = Sender {
            from,
            trace,
            tenant: None,
        };
        assert!(Sender::reason(Some(&sender), "").len() < 900);
        for error in ["", "é", "400 Bad", r#"{"from":"x"}"#, r#"["x"] y"#] {
            let reason = Sender::reason(Some(&sender), error);
            assert_eq!(Sender::of_reason(&reason), (Some(sender.clone()), error));
            assert_eq!(Sender::of_reason(error), (None, error));
        }
    }
    for error in ["", "400 Bad", r#"{"from":"x"} y"#, "{} y"] {
        let reason = Sender::reason(None, error);
        assert_eq!(Sender::of_reason(&reason), (None, error));
    }
    assert_ne!(name_of(&"a".repeat(200)), name_of(&"a".repeat(201)));
}

#[test]
fn compact_records_keep_their_format_and_equal_the_long_ones() {
    let name = ActivityTimer {
        stage: ActivityStage::Running,
        function: "f",
        key: 7,
        name: "a/b",
    };
    let queued = Started::compact("t/1", name, b"in", 9);
    assert_eq!(queued[16..], *b"\0\x09\0\0\0\x02\x03t/1\x01f\x03a/b\x02in");
    let started = Started::of_envelope(&envelope(&queued).unwrap()).unwrap();
    assert_eq!(started.timer, name.to_string());
    assert_eq!(started.input, "in");

    let timer = Timer {
        activity: Awaited::find(b"cmd", b"m"),
        ..Timer::after(Duration::from_millis(4), "cmd".into())
    };
    let [long, compact] = [false, true].map(|is_compact| {
        timer
            .clone()
            .queued("t/1".into(), started.timer.clone(), true, 4, is_compact)
    });
    let expected =
        b"\0\x09\0\0\0\x02\x03t/1\x01f\x03a/b\x0e\x88\x04\x05\x43cmd\x82\x01\x02\xf6\x80\xf6\xf5";
    assert_eq!(compact[16..], *expected);
    let decode = |queued| TimerSet::of_envelope(&envelope(queued)?).map(|set| set.encode());
    assert_eq!(decode(&compact).unwrap(), decode(&long).unwrap());
    assert!((0..compact.len()).all(|cut| decode(&compact[..cut]).is_err()));
}

#[test]
fn stored_records_keep_their_format() {
    fn check<R: Record>(name: &str, bytes: &[u8]) {
        assert_eq!(R::decode(name, 1, bytes).unwrap().encode(), bytes);
        assert!(R::decode(name, 2, bytes).is_err());
        assert!((0..bytes.len()).all(|cut| R::decode(name, 1, &bytes[..cut]).is_err()));
    }
    check::<Message>("message", b"\xa2\x64from\x63t/1\x67command\x41\xf6");
    check::<TimerSet>(
        "timer",
        b"\xa4\x66entity\x63t/1\x64name\x61n\x69period_ms\x05\x67command\x41\xf6",
    );
    check::<TimerEnded>("timer-ended", b"\xa2\x66entity\x63t/1\x64name\x61n");
    check::<Received>(
        "received",
        b"\xa2\x64from\x07\x68progress\xa2\x65below\x09\x66except\xa1\x63t/1\x03",
    );
    check::<Replied>(
        "replied",
        b"\xa5\x66entity\x63t/1\x63key\x61k\x65at_ms\x01\x67command\x41\x00\x65reply\x41\xf6",
    );
    let digest = fingerprint(b"\xa2\x61b\x02\x61a\x01");
    assert_eq!(format!("{digest:x}"), "7be58f31f65acb9a19f52444f43af6d5");
}

#[test]
fn refusals_keep_their_codes() {
    let text = String::new;
    let held = |is_quarantined| Held {
        is_quarantined,
        cause: "".into(),
    };
    let refusals = [
        Refusal::rejected(text()),
        Refusal::unknown_command(text()),
        Refusal::key_reused(),
        Refusal::overload(text()),
        Refusal::failed(text()),
        Refusal::cancelled(text()),
        Refusal::unreadable(text()),
        Refusal::late(),
        Refusal::paused(),
        Refusal::held(&held(false)),
        Refusal::held(&held(true)),
        Refusal::looping(text()),
        Refusal::declined(),
        Refusal::blocked(DISTANCE_MAX, text()),
    ];
    let codes = refusals.map(|refusal| json!(refusal)["code"].as_u64().unwrap());
    assert_eq!(
        codes,
        [0, 1, 2, 3, 4, 5, 6, 7, 100, 101, 102, 103, 104, 116]
    );
    let interrupted = json!({ "code": 4, "cause": "a stop has interrupted the handler" });
    assert_eq!(json!(Refusal::interrupted()), interrupted);
}

#[test]
fn kind_of_a_range_error_does_not_depend_on_its_text() {
    let closed = "the store is closed; nothing was written";
    let read = |reply| Failure::from(RangeError::new(Range(7), reply));
    for text in [closed, "the owner's version does not have", "#1 x"] {
        let error = read(RangeError::failed(&Failure::msg(text), false));
        assert!(RangeErrorKind::Other.matches(&error));
        assert_eq!(error.to_string(), format!("range 7: {text}"));
    }
    for reply in [
        RangeError::failed(&AppendError::Closed.into(), false),
        RangeError::failed(&Failure::msg("other"), true),
    ] {
        assert!(reply.starts_with(&format!("#2 {closed}")), "{reply}");
        assert!(RangeErrorKind::StoreClosed.matches(&read(reply)));
    }
    assert!(RangeErrorKind::UnknownService.matches(&read(RangeError::unknown_service("x"))));
}

#[test]
fn queues_timers_and_notes_keep_their_names() {
    use QueueKind::{Activity, Messages, Outbox, Timers};
    let names = [Messages, Timers, Outbox, Activity].map(|kind| kind.queue(""));
    assert_eq!(names.join(" "), "messages timers outbox/ activity/");
    assert_eq!(dead_letters("outbox/mail"), "dead-letters/mail");
    assert_eq!(declared_timer("a"), format!("{:256}", "$schedule/a/"));
    assert_eq!(declared_name("$schedule/a/"), None);
    let from = "t/1".into();
    let trace = None;
    let note = Note(vec![(
        Sender {
            from,
            trace,
            tenant: None,
        },
        vec![7],
    )])
    .encode();
    assert_eq!(note.unwrap(), b"\0\0\x81\x82\xa1\x64from\x63t/1\x81\x07");
}

#[test]
fn short_names_are_read_without_decoding_their_record() {
    for length in [1, 23, 24, 255, 256] {
        let [command, reply, outline] = Default::default();
        let entity = "e".repeat(length);
        let key = "k".repeat(length);
        let replied = Replied {
            entity,
            key,
            at_ms: 7,
            command,
            reply,
            outline,
            retrier: None,
        };
        let expected = (length < 256).then_some((&*replied.entity, &*replied.key));
        assert_eq!(names_in(&replied.encode()), expected);
    }
}
