use super::*;

/// One order of each kind, in its canonical text form.
const ALL: [&str; 24] = [
    "crash path=/app/mail last=true",
    "crash path=/app/payments/* share=0.5 every=10s for=1m",
    "hang path=/app/mail for=10s",
    "slow path=/app/payments/* share=0.34 by=200ms messages=0.1 for=1m seed=7",
    "slow path=/app/mail by=1s label=Charge trace=c4a05 for=1m",
    "fail path=/app/mail for=10s",
    "lose path=/app/mail for=10s run=a1",
    "panic path=/app/mail messages=0.01 for=10s",
    "cut member=b for=10s",
    "cut member=* way=out for=10s",
    "lag member=b by=100ms for=10s",
    "throttle member=b bytes_per_second=10000 for=10s",
    "disk-slow name=orders by=100ms for=10s",
    "disk-full name=orders for=10s",
    "disk-fails name=orders for=10s",
    "breaker name=\"card provider\" for=2m",
    "own name=peak for=10s",
    "clock ahead=1h for=1m",
    "clock behind=1day for=1m",
    "cpu threads=2 for=1m",
    "memory mebibytes=512 for=1m",
    "workers threads=1 for=5s",
    "pause for=20s last=true",
    "kill last=true",
];

#[test]
fn each_kind_of_order_round_trips_through_its_text() {
    let mut kinds: Vec<_> = KINDS.map(|(kind, _)| kind).to_vec();
    for line in ALL {
        let order: Order = line
            .parse()
            .unwrap_or_else(|error| panic!("{line}: {error}"));
        assert_eq!(order.to_string(), line);
        kinds.retain(|kind| *kind != order.fault.kind());
    }
    assert!(kinds.is_empty(), "not tried: {kinds:?}");
}

#[test]
fn invalid_order_is_rejected_with_the_field_and_a_remedy() {
    for (line, field, part) in [
        ("", "kind", "missing"),
        ("break path=/app", "kind", "one of crash, hang"),
        ("slow path=/app/mail for=10s", "by", "as 200ms"),
        ("slow path=mail by=1s for=10s", "path", "/app/payments/*"),
        ("hang path=/app/mail", "for", "set its duration"),
        ("hang path=/app/mail for=0s", "for", "set its duration"),
        ("crash path=/app/mail for=10s", "for", "every=10s"),
        ("crash path=/a/b every=1ms for=10s", "every", "100ms"),
        ("hang path=/app/mail for=10s by=1s", "by", "no such field"),
        ("hang path=/a path=/b for=10s", "path", "twice"),
        ("lose path=/a/b for=10s trace=xyz", "trace", "hexadecimal"),
        ("memory for=10s", "mebibytes", "how much"),
        ("breaker for=10s", "name", "missing"),
        ("cut for=10s", "member", "* for all others"),
        ("cut member=b way=up for=10s", "way", "both, in or out"),
        ("throttle member=b for=10s", "bytes_per_second", "10000"),
        ("disk-slow name=a for=10s", "by", "each write"),
        ("clock for=10s", "ahead", "ahead=1h or behind=10m"),
        ("clock ahead=25h for=10s", "ahead", "between 1ms and 24h"),
        ("clock ahead=1h behind=1h for=10s", "behind", "keep one"),
    ] {
        let error = line.parse::<Order>().expect_err(line);
        assert_eq!(error.field, field, "{line}: {error}");
        assert!(error.why.contains(part), "{line}: {error}");
    }
}
