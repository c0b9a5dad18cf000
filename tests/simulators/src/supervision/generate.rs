//! Generates random scripts deterministically from a seed.

use treewarden_base::random::Random;

fn pick<T: Copy>(random: &mut Random, from: &[T]) -> T {
    from[random.below(from.len())]
}

const REASONS: [&str; 6] = ["normal", "shutdown", "killed", "panic", "error", "panic"];
const IDS: [&str; 7] = ["a", "b", "c", "d", "e", "f", "g"];

/// Returns a script with a supervisor, its initial children, and a series of events.
#[must_use]
pub fn script(seed: u64) -> String {
    let mut random = Random::new(seed.wrapping_mul(0xD134_2543_DE82_EF95));
    let strategy = pick(
        &mut random,
        &["one_for_one", "one_for_all", "rest_for_one", "dynamic"],
    );
    let dynamic = strategy == "dynamic";
    let auto = pick(&mut random, &["", "", " any", " all"]);
    let limit = random.below(5);
    let period = 1 + random.below(6);
    let mut steps = vec![format!(
        "supervisor {strategy} intensity {limit} {period}s seconds otp{auto}"
    )];
    // All children of a dynamic supervisor are alike.
    let template = options(&mut random, auto, false);
    let child = |random: &mut Random, id: &str, refusable: bool| {
        if dynamic {
            format!("{id}{template}")
        } else {
            format!("{id}{}", options(random, auto, refusable))
        }
    };
    let first = if dynamic { 0 } else { random.below(6) };
    let stubborn: Vec<_> = IDS.iter().filter(|_| random.one_in(6)).collect();
    // No child has an infinite shutdown timeout, because a stubborn one would block its supervisor
    // forever.
    let start: Vec<_> = IDS[..first]
        .iter()
        .map(|id| child(&mut random, id, false))
        .collect();
    for id in &stubborn {
        steps.push(format!("stubborn {id}"));
    }
    for id in IDS {
        if random.one_in(14) && !stubborn.contains(&&id) {
            steps.push(fate(&mut random, id, dynamic));
        }
    }
    steps.push(format!("start {}", start.join(" ")));
    // Dynamic children have no ids in OTP, so none is added twice.
    let mut fresh_ids = IDS.iter();
    let mut hanging: Option<&str> = None;
    for _ in 0..3 + random.below(14) {
        let id = if dynamic || random.one_in(8) {
            pick(&mut random, &IDS)
        } else {
            pick(&mut random, &IDS[..first.max(1)])
        };
        let step = match random.below(if hanging.is_some() { 16 } else { 20 }) {
            0..=5 => format!("exit {id} {}", pick(&mut random, &REASONS)),
            6 | 7 if !dynamic => format!("tick {}s", 1 + random.below(4)),
            8 | 9 if !dynamic => format!("add {}", child(&mut random, id, true)),
            6..=9 => match fresh_ids.next() {
                Some(id) => format!("add {}", child(&mut random, id, true)),
                None => "tick 1s".into(),
            },
            10 | 11 => format!("terminate {id}"),
            12 => format!("restart {id}"),
            13 => format!("delete {id}"),
            14 | 15 if hanging.is_some() => {
                let verb = pick(&mut random, &["started", "failed"]);
                let id = hanging.take().unwrap_or_default();
                // Cancel the hang, in case the child has not started since.
                steps.push(format!("obey {id}"));
                format!("{verb} {id}")
            }
            14..=16 if !stubborn.contains(&&id) => fate(&mut random, id, dynamic),
            17 if !stubborn.contains(&&id) && hanging.is_none() => {
                hanging = Some(id);
                format!("hang {id} 1")
            }
            18 if hanging.is_none() && random.one_in(3) => "shutdown".into(),
            _ => format!("exit {id} panic"),
        };
        steps.push(step);
    }
    steps.join("; ")
}

fn fate(random: &mut Random, id: &str, dynamic: bool) -> String {
    match random.below(if dynamic { 3 } else { 4 }) {
        0 => format!("fail {id}"),
        1 | 2 => format!("fail {id} {}", 1 + random.below(3)),
        _ => format!("ignore {id} {}", 1 + random.below(2)),
    }
}

fn options(random: &mut Random, auto: &str, refusable: bool) -> String {
    let restart = pick(random, &["", "", ":transient", ":temporary"]);
    let is_refused = auto.is_empty() || restart.is_empty();
    let significant = if (!is_refused && random.one_in(2)) || (refusable && random.one_in(20)) {
        ":significant"
    } else {
        ""
    };
    let shutdown = pick(random, &["", ":1s", ":brutal"]);
    let role = if random.one_in(6) && !shutdown.is_empty() {
        ":supervisor"
    } else {
        ""
    };
    // The role comes first, because it changes the default shutdown.
    format!("{role}{restart}{significant}{shutdown}")
}
