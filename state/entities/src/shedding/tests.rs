use super::*;

const CALL: Option<Criticality> = Some(Criticality::Default);

/// One entity, in steps of a millisecond. A request is its class and the time of its arrival.
struct Model {
    start: Instant,
    now: u64,
    busy_until: u64,
    handler: u64,
    timeout: u64,
    bytes: usize,
    backlog: Backlog<(Option<Criticality>, u64)>,
    /// Each has the class, the arrival and the latency.
    served: Vec<(Option<Criticality>, u64, u64)>,
    refused: Vec<(Option<Criticality>, u64, u64)>,
}

impl Model {
    fn new(handler: u64, timeout: u64) -> Self {
        let start = Instant::now();
        Self {
            start,
            now: 0,
            busy_until: 0,
            bytes: 100,
            handler,
            timeout,
            backlog: Backlog::new(start, 256),
            served: Vec::new(),
            refused: Vec::new(),
        }
    }

    /// Runs for `millis`. Each class of `load` has one arrival per period.
    fn run(&mut self, millis: u64, load: &[(Option<Criticality>, u64)]) {
        for _ in 0..millis {
            let now = self.start + Duration::from_millis(self.now);
            let mut shed = Vec::new();
            for &(criticality, _) in load
                .iter()
                .filter(|source| self.now.is_multiple_of(source.1))
            {
                let deadline = Some(now + Duration::from_millis(self.timeout));
                let terms = Terms {
                    criticality,
                    deadline,
                    id: None,
                    bytes: self.bytes,
                };
                self.backlog
                    .push(now, (criticality, self.now), terms, &mut shed);
            }
            if self.now.is_multiple_of(50) {
                self.backlog.shed(now, false, &mut shed);
            }
            if self.now >= self.busy_until
                && let Some(((class, at), _)) = self.backlog.pop(now, &mut shed)
            {
                self.busy_until = self.now + self.handler;
                self.served.push((class, at, self.busy_until - at));
            }
            self.refused
                .extend(shed.iter().map(|&(class, at)| (class, at, self.now - at)));
            self.now += 1;
        }
    }
}

#[test]
fn overload_keeps_goodput_refuses_early_and_ends_with_the_load() {
    for (handler, timeout) in [(10, 30_000), (50, 3000), (100, 300), (500, 30_000)] {
        for factor in [2, 10] {
            let case = format!("{handler} ms of {timeout} ms at {factor} times the capacity");
            let mut model = Model::new(handler, timeout);
            model.run(30_000, &[(CALL, handler / factor)]);
            let good = model
                .served
                .iter()
                .filter(|request| request.2 <= timeout)
                .count() as u64;
            assert!(good * handler >= 28_500, "{case}: {good}");
            model.run(10_000, &[(CALL, 2 * handler)]);
            for &(_, at, latency) in &model.refused {
                assert!(latency < timeout && at < 32_000, "{case}");
                assert!(at < 10_000 || latency <= 1500, "{case}: {latency}");
            }
            let mut later = model.served.iter().filter(|request| request.1 >= 33_000);
            assert!(later.all(|request| request.2 == handler), "{case}");
        }
    }
}

#[test]
fn burst_is_served_in_order_and_does_not_delay_later_calls() {
    let mut model = Model::new(20, 30_000);
    model.run(1000, &[(CALL, 1)]);
    model.run(2000, &[]);
    model.run(25_000, &[(CALL, 200)]);
    assert_eq!(model.refused, []);
    let (burst, later): (Vec<_>, Vec<_>) = model
        .served
        .into_iter()
        .partition(|request| request.1 < 1000);
    assert!(burst.iter().map(|request| request.1).eq(0..1000));
    assert!(later.iter().all(|request| request.2 <= 40));
}

#[test]
fn fixed_number_of_callers_is_never_refused() {
    let mut model = Model::new(50, 30_000);
    model.run(100, &[(CALL, 1)]);
    model.run(30_000, &[(CALL, 50)]);
    // More callers join.
    model.run(30, &[(CALL, 1)]);
    model.run(30_000, &[(CALL, 50)]);
    assert_eq!(model.refused, []);
    assert!(model.served.iter().all(|request| request.2 < 9000));
}

#[test]
fn overload_spares_critical_calls_and_deliveries() {
    let critical = Some(Criticality::Critical);
    let sheddable = Some(Criticality::Sheddable);
    let mut model = Model::new(10, 30_000);
    model.run(
        20_000,
        &[(CALL, 2), (critical, 100), (sheddable, 10), (None, 50)],
    );
    for &(class, at, latency) in &model.refused {
        assert!(class == CALL || class == sheddable && (at < 5000 || latency == 0));
    }
    let of = |class| {
        model
            .served
            .iter()
            .filter(move |request| request.0 == class)
    };
    assert_eq!((of(critical).count(), of(None).count()), (200, 400));
    assert!(of(None).is_sorted_by_key(|request| request.1));
}

#[test]
fn flood_of_deliveries_leaves_turns_for_calls() {
    let mut model = Model::new(10, 30_000);
    model.run(10_000, &[(None, 2), (CALL, 50)]);
    assert_eq!(
        model
            .served
            .iter()
            .filter(|request| request.0 == CALL)
            .count(),
        200
    );
}

#[test]
fn hung_entity_bounds_its_queue_and_refuses_before_the_deadline() {
    let mut model = Model::new(1 << 40, 30_000);
    model.run(40_000, &[(CALL, 50)]);
    assert!(model.backlog.len() <= 256);
    assert_eq!(1 + model.backlog.len() + model.refused.len(), 800);
    assert!(model.refused.iter().all(|request| request.2 < 30_000));
}

#[test]
fn pause_refuses_only_calls_that_would_take_too_much_memory() {
    for (bytes, refused) in [(100, 0), (1 << 20, 1000 - 256)] {
        let mut model = Model::new(1, 30_000);
        model.busy_until = 10_000;
        model.bytes = bytes;
        model.run(10_000, &[(CALL, 10)]);
        model.run(2000, &[]);
        assert_eq!(
            (model.refused.len(), model.served.len()),
            (refused, 1000 - refused)
        );
    }
}

#[test]
fn repetition_joins_the_waiting_request_or_outlives_it() {
    let start = Instant::now();
    let mut shed = Vec::new();
    let at = |seconds| start + Duration::from_secs(seconds);
    let mut backlog = Backlog::new(start, 256);
    for (request, id, deadline) in [("a", 1, 30), ("b", 2, 5), ("a2", 1, 30), ("b2", 2, 30)] {
        let terms = Terms {
            criticality: CALL,
            deadline: Some(at(deadline)),
            id: Some(id),
            bytes: 0,
        };
        backlog.push(start, request, terms, &mut shed);
    }
    assert_eq!(backlog.pop(start, &mut shed), Some(("a", vec!["a2"])));
    assert_eq!(backlog.pop(at(4), &mut shed), Some(("b2", vec![])));
    assert_eq!((shed, backlog.len()), (vec!["b"], 0));
}

#[test]
fn reused_backlog_does_not_take_its_unused_time_for_a_stall() {
    let start = Instant::now();
    let later = start + Duration::from_secs(3600);
    let terms = Terms {
        criticality: CALL,
        deadline: None,
        id: None,
        bytes: 100,
    };

    // A stalled backlog holds only its capacity, and any other one accepts a burst.
    for (is_reset, expected) in [(false, &["second"][..]), (true, &[])] {
        let mut backlog = Backlog::new(start, 1);
        if is_reset {
            backlog.reset(later);
        }
        let mut shed = Vec::new();
        for request in ["first", "second"] {
            backlog.push(later, request, terms, &mut shed);
        }
        assert_eq!(shed, expected);
    }
}
