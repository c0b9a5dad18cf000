use treewarden_base::random::Random;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

fn leases() -> Leases {
    Leases::new(3, 600 * SECOND)
}

fn begin(
    leases: &mut Leases,
    run: Option<&str>,
    seconds: u32,
    now: Instant,
) -> Result<FaultId, Refused> {
    let run = run.map(Arc::from);
    leases.begin(run, "eve".into(), seconds * SECOND, now)
}

#[test]
fn manual_fault_ends_at_its_deadline() {
    let mut leases = leases();
    let now = Instant::now();
    let id = begin(&mut leases, None, 60, now).unwrap();
    assert_eq!(leases.next_end(), Some(now + 60 * SECOND));
    assert_eq!(leases.over(now + 59 * SECOND), []);
    assert_eq!(leases.over(now + 60 * SECOND), [(id, End::Over)]);
    assert_eq!(leases.next_end(), None);
}

#[test]
fn run_fault_ends_without_renewal_and_at_its_deadline() {
    let mut leases = leases();
    let now = Instant::now();
    let id = begin(&mut leases, Some("a"), 20, now).unwrap();
    for second in 1..=10 {
        assert_eq!(leases.renew("a", now + second * SECOND), 1);
        assert_eq!(leases.renew("b", now + second * SECOND), 0);
    }
    assert_eq!(leases.over(now + 14 * SECOND), []);
    assert_eq!(leases.over(now + 15 * SECOND), [(id, End::Abandoned)]);

    let id = begin(&mut leases, Some("a"), 3, now).unwrap();
    leases.renew("a", now + 2 * SECOND);
    assert_eq!(leases.over(now + 3 * SECOND), [(id, End::Over)]);
}

#[test]
fn expired_fault_cannot_be_renewed() {
    let mut leases = leases();
    let now = Instant::now();
    let id = begin(&mut leases, Some("a"), 60, now).unwrap();
    let late = now + RENEWED_WITHIN;
    assert_eq!(leases.renew("a", late), 0);
    assert_eq!(leases.over(late), [(id, End::Abandoned)]);
}

#[test]
fn runs_are_exclusive_and_the_fault_count_is_limited() {
    let mut leases = leases();
    let now = Instant::now();
    for _ in 0..3 {
        begin(&mut leases, Some("a"), 60, now).unwrap();
    }
    assert_eq!(
        begin(&mut leases, Some("a"), 60, now),
        Err(Refused::TooMany { max: 3 })
    );
    for other in [Some("b"), None] {
        let busy = Refused::Busy { by: "eve".into() };
        assert_eq!(begin(&mut leases, other, 60, now), Err(busy));
    }
    assert_eq!(leases.end_all(Some("b")), []);
    assert_eq!(leases.end_all(None).len(), 3);
    assert!(begin(&mut leases, Some("b"), 60, now).is_ok());
    assert_eq!(
        begin(&mut leases, Some("b"), 601, now),
        Err(Refused::TooLong { max: 600 * SECOND })
    );
}

/// In any sequence of starts and renewals, no fault outlives its deadline or its renewal timeout.
#[test]
fn no_history_leaves_a_fault_behind() {
    for seed in 0..500 {
        let mut random = Random::new(seed);
        let mut leases = leases();
        let begun = Instant::now();
        let mut now = begun;
        let mut known = BTreeMap::new();
        let mut renewed = BTreeMap::new();
        for _ in 0..60 {
            now += random.duration_below(4 * SECOND);
            let run = ["a", "b"][random.below(2)];
            match random.below(4) {
                0 => {
                    let lasts = 1 + random.below(40) as u32;
                    if let Ok(id) = begin(&mut leases, Some(run), lasts, now) {
                        known.insert(id, (run, now + lasts * SECOND));
                        renewed.insert(run, now);
                    }
                }
                1 if leases.renew(run, now) > 0 => {
                    renewed.insert(run, now);
                }
                _ => {}
            }
            leases.over(now);
            for (id, (run, latest)) in &known {
                let is_alive = *latest > now && renewed[run] + RENEWED_WITHIN > now;
                assert!(is_alive || !leases.is_active(*id), "seed {seed}, {id}");
            }
        }
        leases.over(now + RENEWED_WITHIN);
        assert_eq!(leases.next_end(), None, "seed {seed}");
    }
}
