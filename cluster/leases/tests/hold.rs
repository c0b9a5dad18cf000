//! Holding a lease, with a paused clock.

use treewarden_test_support::lease_server as server;

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::clock::skew;
use treewarden_base::lease::{Lease, LeaseError, Token};
use treewarden_leases::hold::{End, Held, hold};

use server::{Fault, Server};

const TTL: Duration = Duration::from_secs(12);
const S: fn(u64) -> Duration = Duration::from_secs;

async fn take(server: &Arc<Server>, owner: &str) -> Held {
    hold(server.clone(), "work", owner, TTL).await
}

#[tokio::test(start_paused = true)]
async fn lease_stays_exclusive_while_it_is_renewed() {
    let server = Server::new();
    let held = take(&server, "a").await;
    for _ in 0..100 {
        sleep(S(1)).await;
        assert!(held.is_held());
        let other = server.acquire("work", "b", TTL).await;
        assert_eq!(other, Err(LeaseError::Held));
    }
}

#[tokio::test(start_paused = true)]
async fn next_owner_gets_a_higher_token_right_after_a_release() {
    let server = Server::new();
    let held = take(&server, "a").await;
    let next = tokio::spawn({
        let server = server.clone();
        async move { take(&server, "b").await }
    });
    sleep(S(60)).await;
    assert!(!next.is_finished());
    let token = held.token();
    let released_at = Instant::now();
    held.release().await.unwrap();
    let next = next.await.unwrap();
    assert!(next.token() > token);
    assert!(released_at.elapsed() <= S(1), "{:?}", released_at.elapsed());
}

#[tokio::test(start_paused = true)]
async fn holder_is_stopped_before_another_owner_can_acquire() {
    for fault in [Fault::Unavailable, Fault::Hangs, Fault::LosesAnswers] {
        let server = Server::new();
        let held = take(&server, "a").await;
        sleep(S(30)).await;
        server.set(Some(fault));
        assert_eq!(held.ended().await, End::NotRenewed, "{fault:?}");
        let stops_at = Instant::now();
        assert!(!held.is_held());
        let time_left = held.time_left();
        assert!(time_left > S(2), "{fault:?}: {time_left:?} to stop");
        held.lapsed().await;
        assert_eq!(stops_at.elapsed().as_millis(), time_left.as_millis());
        // The lease is still unavailable to others at this point, and becomes free soon afterwards.
        server.set(None);
        assert_eq!(
            server.acquire("work", "b", TTL).await,
            Err(LeaseError::Held),
            "{fault:?}"
        );
        let next = timeout(TTL, take(&server, "b")).await.unwrap();
        assert!(next.token() > held.token());
    }
}

#[tokio::test(start_paused = true)]
async fn an_outage_of_a_quarter_of_the_ttl_is_not_noticed_by_the_work() {
    let server = Server::new();
    let held = take(&server, "a").await;
    for pause in 0..200 {
        server.set(Some(Fault::Hangs));
        sleep(TTL / 4).await;
        server.set(None);
        sleep(TTL + Duration::from_millis(pause * 37)).await;
        assert!(held.is_held(), "{pause}");
    }
}

#[tokio::test(start_paused = true)]
async fn renewal_with_a_new_token_ends_the_lease_and_releases_it() {
    let server = Server::new();
    let held = take(&server, "a").await;
    server.forget();
    assert_eq!(held.ended().await, End::Lost);
    assert_eq!(held.time_left(), Duration::ZERO);
    held.lapsed().await;
    held.release().await.unwrap();
    assert!(server.acquire("work", "b", TTL).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn first_check_after_a_suspension_reports_the_end() {
    let server = Server::new();
    let held = take(&server, "a").await;
    sleep(S(1)).await;
    assert!(held.is_held());
    // Timers do not advance while the machine is suspended.
    skew::SUSPENDED.set(S(3600));
    assert!(!held.is_held());
    assert_eq!(held.time_left(), Duration::ZERO);
    let woken_at = Instant::now();
    assert_eq!(held.ended().await, End::NotRenewed);
    assert_eq!(woken_at.elapsed(), Duration::ZERO);
    skew::SUSPENDED.set(Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn ended_detects_a_suspension_within_a_second() {
    let server = Server::new();
    let held = take(&server, "a").await;
    let told = async {
        held.ended().await;
        Instant::now()
    };
    let suspends = async {
        sleep(S(1)).await;
        skew::SUSPENDED.set(S(3600));
        Instant::now()
    };
    let (told_at, woken_at) = tokio::join!(told, suspends);
    assert!(told_at - woken_at <= S(1), "{:?}", told_at - woken_at);
    skew::SUSPENDED.set(Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn dropped_guard_lets_the_lease_expire_without_a_release() {
    let server = Server::new();
    let dropped_at = {
        let _held = take(&server, "a").await;
        Instant::now()
    };
    sleep(S(1)).await;
    let other = server.acquire("work", "b", TTL).await;
    assert_eq!(other, Err(LeaseError::Held));
    let next = take(&server, "b").await;
    assert!(dropped_at.elapsed() >= TTL && dropped_at.elapsed() < TTL + S(1));
    assert_eq!(next.token(), Token(2));
}

#[tokio::test(start_paused = true)]
async fn renewal_in_flight_does_not_reacquire_a_released_lease() {
    let server = Server::new();
    let held = take(&server, "a").await;
    server.set(Some(Fault::Slow(S(2))));
    // Releases in the middle of the first renewal.
    sleep(TTL / 3 + S(1)).await;
    held.release().await.unwrap();
    server.set(None);
    sleep(S(5)).await;
    assert!(server.acquire("work", "b", TTL).await.is_ok());
}

#[tokio::test(start_paused = true)]
async fn unanswered_release_times_out_with_an_error() {
    let server = Server::new();
    let held = take(&server, "a").await;
    server.set(Some(Fault::Hangs));
    let began = Instant::now();
    let released = held.release().await;
    assert!(
        matches!(released, Err(LeaseError::Unknown { .. })),
        "{released:?}"
    );
    assert!(began.elapsed() < TTL);
}
