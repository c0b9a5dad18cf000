//! Cases for acquiring, renewing and releasing leases.

use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::Instant;
use treewarden_base::lease::{LeaseError, Token};

use super::subject::{Asker, Bench, TooSlow};
use super::{Case, cases};
use crate::limits::{NAME_MAX, OWNER_MAX};

pub(super) const CASES: &[Case] = cases![
    "a lease has one owner, who keeps its token" => kept,
    "a released lease is free immediately, and its next token is higher" => released,
    "releasing another owner's lease has no effect" => released_late,
    "exactly one of several concurrent requests succeeds" => raced,
    "repeating a cancelled request yields one token" => dropped,
    "names and owners can be any text, and never collide" => odd,
    "requests beyond the limits are rejected" => refused,
    "a token exceeds earlier wall-clock times, and fits into 63 bits" => comparable,
];

async fn kept(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("kept");
    let taken = bench.take(&a, &name).await;
    bench.is_refused(&b, &name, taken).await?;
    let kept = bench.take(&a, &name).await;
    // Another process with the same owner name counts as the same owner.
    let again = bench.take(&bench.asker("a"), &name).await;
    bench.is_in_time(taken)?;
    assert_eq!((kept.token, again.token), (taken.token, taken.token));
    bench.is_refused(&b, &name, again).await
}

async fn released(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("released");
    let mut last = Token(0);
    for asker in [&a, &b, &b, &a] {
        let taken = bench.take(asker, &name).await;
        assert!(taken.token > last, "{:?} comes after {last:?}", taken.token);
        bench.release(asker, &name, taken.token).await;
        last = taken.token;
    }
    Ok(())
}

async fn released_late(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    let name = bench.name("released late");
    let first = bench.take(&a, &name).await;
    bench.release(&a, &name, first.token).await;
    let second = bench.take(&b, &name).await;
    for (asker, token) in [(&a, first.token), (&a, second.token), (&b, first.token)] {
        bench.release(asker, &name, token).await;
    }
    bench.is_refused(&a, &name, second).await?;
    let kept = bench.take(&b, &name).await;
    bench.is_in_time(second)?;
    assert_eq!(kept.token, second.token);
    // Releasing a lease that never existed also succeeds.
    let unknown = bench.name("unknown");
    bench.release(&a, &unknown, Token(1)).await;
    Ok(())
}

async fn raced(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let askers: Vec<Asker> = (0..5).map(|at| bench.asker(&at.to_string())).collect();
    let mut last = Token(0);
    for round in 0..3 {
        let name = bench.name("raced");
        let asked = askers
            .iter()
            .map(|asker| bench.ask(asker, &name, bench.ttl));
        let granted = join_all(asked).await;
        // A late request may have been granted after the first winner's lease expired.
        for grant in granted.iter().flatten() {
            bench.is_in_time(*grant)?;
        }
        let mut winners = askers.iter().zip(granted);
        let winner = winners.find_map(|(asker, grant)| Some((asker, grant?)));
        let (asker, grant) = winner.expect("one of them gets it");
        let others = winners.filter(|(_, grant)| grant.is_some()).count();
        assert_eq!(others, 0, "more than one gets it in round {round}");
        assert!(grant.token > last);
        last = grant.token;
        bench.release(asker, &name, grant.token).await;
    }
    Ok(())
}

async fn dropped(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let a = bench.asker("a");
    let b = bench.asker("b");
    for wait_ms in [0, 1, 2, 4, 8] {
        let name = bench.name(&format!("dropped after {wait_ms}"));
        let asked = a.client.acquire(&name, &a.owner, bench.ttl);
        // It does not matter whether the request completes before it is cancelled.
        let _ = tokio::time::timeout(Duration::from_millis(wait_ms), asked).await;
        let first = bench.take(&a, &name).await;
        let second = bench.take(&a, &name).await;
        bench.is_in_time(first)?;
        assert_eq!(first.token, second.token);
        bench.is_refused(&b, &name, second).await?;
    }
    Ok(())
}

async fn odd(bench: &Bench<'_>) -> Result<(), TooSlow> {
    // These names would collide or break a request if a provider normalized them, truncated them or
    // failed to escape them. The two long ones differ only at the end, and leave room below
    // `NAME_MAX` for the prefix that `bench.name` adds.
    let long = "long/".repeat(NAME_MAX / 5 - 20);
    let longer = format!("{long}-");
    let names = [
        "a",
        "A",
        "a ",
        " a",
        "a/",
        "/a",
        "a//b",
        "a/b",
        ".",
        "..",
        "a/../b",
        "%2f",
        "%252F",
        "a?b=c",
        "a#b",
        "'; drop table lease; --",
        "\"}",
        "\\",
        "\n",
        "\u{7f}",
        "ü",
        "u\u{308}",
        "日本",
        "🦀",
        "-",
        "--x2d",
        "-x2d",
        "a-x2fb",
        "*",
        "{}",
        "$1",
        &long,
        &longer,
    ];

    // Owners are stored too, so they get the same characters.
    let owner = |at: usize| match at % 3 {
        0 => format!("owner {at}: {}", names[at]),
        1 => names[at].to_owned(),
        // The index excludes the long names, so that this long owner stays within `OWNER_MAX`.
        _ => "'\"\\\n/日本?&%00".repeat(OWNER_MAX / 30) + names[at % 20],
    };
    let askers: Vec<Asker> = (0..names.len()).map(|at| bench.asker(&owner(at))).collect();
    let leases: Vec<String> = names.iter().map(|name| bench.name(name)).collect();

    // The TTL is long, because there are many leases and all must still be held at the end.
    let ttl = bench.long_ttl();
    let start = Instant::now();
    let is_in_time = || {
        if start.elapsed() < ttl {
            Ok(())
        } else {
            Err(TooSlow)
        }
    };

    // Each lease has a different owner, so two names that collide cause a refusal. The renewal
    // shows that the provider recognizes the owner.
    for (asker, name) in askers.iter().zip(&leases) {
        let taken = bench.ask(asker, name, ttl).await;
        let taken = taken.unwrap_or_else(|| panic!("{name:?} is taken for another"));
        let kept = bench.ask(asker, name, ttl).await;
        is_in_time()?;
        let kept = kept.map(|kept| kept.token);
        assert_eq!(kept, Some(taken.token), "{name:?} is not kept");
    }

    // Every lease must still be held after all the others were acquired.
    let other = bench.asker("somebody else");
    for name in &leases {
        let taken = bench.ask(&other, name, bench.ttl).await;
        is_in_time()?;
        assert!(taken.is_none(), "{name:?} was held");
    }
    Ok(())
}

async fn refused(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let client = bench.subject.client();
    let name = bench.name("refused");
    let long = "x".repeat(NAME_MAX + 1);
    for (name, owner, ttl) in [
        ("", "a", bench.ttl),
        (&*name, "", bench.ttl),
        (&*long, "a", bench.ttl),
        (&*name, &*long, bench.ttl),
        ("a\0b", "a", bench.ttl),
        (&*name, "a", Duration::ZERO),
        (
            &*name,
            "a",
            bench.subject.ttl_max() + Duration::from_nanos(1),
        ),
    ] {
        let refused = client.acquire(name, owner, ttl).await;
        let Err(LeaseError::Unavailable { why }) = refused else {
            panic!("{refused:?} for a lease that can't be");
        };
        assert!(!why.is_empty());
    }
    Ok(())
}

async fn comparable(bench: &Bench<'_>) -> Result<(), TooSlow> {
    let asker = bench.asker("a");
    let taken = bench.take(&asker, &bench.name("comparable")).await;
    // Some time in 2025.
    let earlier_ms = 1_750_000_000_000;
    assert!(taken.token.0 > earlier_ms, "{}", taken.token);
    assert!(i64::try_from(taken.token.0).is_ok(), "{}", taken.token);
    Ok(())
}
