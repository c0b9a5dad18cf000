//! Transfers of leadership, in virtual time.

use super::cases::{Case, simulate};
use super::*;

const LENGTH: usize = 20_000;

impl Case {
    /// Appends one byte, and returns how long that took.
    async fn timed_append(&mut self, offset: usize) -> Duration {
        let started = Instant::now();
        self.write(vec![append(FILE, offset as u64, vec![1])]).await;
        started.elapsed()
    }
}

#[test]
fn writes_continue_without_an_election_timeout_while_leadership_moves() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        let mut length = LENGTH;
        for _ in 0..4 {
            let leader = case.replica(case.leader);
            let [next, _] = case.followers();
            let transfer = SimRuntime::spawn(async move {
                SimRuntime::sleep(Duration::from_millis(30)).await;
                leader.transfer_leadership(next).await
            });
            for _ in 0..15 {
                let took = case.timed_append(length).await;
                assert!(took < Timing::default().election.0 / 2, "{took:?}");
                length += 1;
            }
            assert!(transfer.await.unwrap());
            assert_eq!(case.leader, next);
        }
        case.assert_all_have(FILE, &vec![1; length]).await;
    });
}

#[test]
fn leadership_is_not_transferred_to_a_replica_that_is_silent_or_behind() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        let leader = case.replica(case.leader);
        let [lost, other] = case.followers();
        case.world.stop(lost, false);
        SimRuntime::sleep(Duration::from_secs(1)).await;
        assert!(!leader.transfer_leadership(lost).await, "it is silent");
        case.world.start(lost).await;
        SimRuntime::sleep(Duration::from_secs(2)).await;
        case.world.stop(other, false);
        case.timed_append(LENGTH).await;
        assert!(!leader.transfer_leadership(other).await, "it is behind");
        assert!(leader.leads());
    });
}

#[test]
fn writes_resume_if_the_next_leader_dies_during_the_transfer() {
    simulate(async {
        let mut case = Case::with_checkpoint(LENGTH).await;
        let leader = case.replica(case.leader);
        let [next, _] = case.followers();
        case.world.stop(next, false);
        assert!(leader.transfer_leadership(next).await);
        let took = case.timed_append(LENGTH).await;
        assert!(took < 2 * Timing::default().election.1, "{took:?}");
    });
}
