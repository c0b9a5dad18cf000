//! A single process on PostgreSQL gives no stale answer once a second one has replaced it.

use treewarden::runtime::AskError;
use treewarden::testkit::NodeFault;

use super::*;

type Bank = (Entities<Account>, View<Account, Account>);

async fn start() -> TestCluster<Bank> {
    let builder = TestClusterBuilder::new(1).configure(|config| config.database_url(DATABASE));
    let starting = builder.start(|app| {
        let accounts = app.entities::<Account>()?;
        let view = app.view(&accounts, "all", |row, _, account: &Account| {
            *row = Some(account.clone());
        })?;
        Ok((accounts, view))
    });
    starting.await.unwrap()
}

async fn with_an_account() -> TestCluster<Bank> {
    let process = start().await;
    let (accounts, view) = process.node(0);
    accounts.of(7).add(5).await.unwrap();
    view.caught_up().await.unwrap();
    assert_eq!(view.get(7).await.unwrap().unwrap().cents, 5);
    process
}

/// Starts a second process, which empties the account.
async fn replace() -> TestCluster<Bank> {
    let successor = start().await;
    successor.node(0).0.of(7).add(-5).await.unwrap();
    successor
}

async fn check_no_answer(process: &TestCluster<Bank>) {
    let (accounts, view) = process.node(0);
    let (balance, row) = tokio::join!(accounts.of(7).balance().into_future(), view.get(7));
    assert!(balance.is_err(), "{balance:?}");
    assert!(row.is_err());
}

#[test]
fn replaced_process_gives_no_answer_and_is_not_ready() {
    simulate_days(async || {
        let replaced = with_an_account().await;
        sleep(MINUTE).await;
        let successor = replace().await;
        check_no_answer(&replaced).await;
        assert!(!replaced.system(0).health().is_ready());

        sleep(MINUTE).await;
        assert_eq!(successor.node(0).0.of(7).balance().await, Ok(0));
    });
}

#[test]
fn replaced_process_exits_only_once_its_successor_is_gone() {
    simulate_days(async || {
        let replaced = with_an_account().await;
        let mut successor = replace().await;
        let has_exited = async || {
            let (accounts, _) = replaced.node(0);
            accounts.of(7).balance().await == Err(AskError::Dead.into())
        };
        sleep(10 * MINUTE).await;
        assert!(!has_exited().await);

        successor.kill(0);
        sleep(MINUTE).await;
        assert!(has_exited().await);
    });
}

#[test]
fn process_that_was_replaced_during_a_pause_gives_no_answer() {
    simulate_days(async || {
        let mut replaced = with_an_account().await;
        replaced.inject(0, NodeFault::Pause);
        let _successor = replace().await;
        replaced.repair(0).await.unwrap();
        check_no_answer(&replaced).await;
    });
}

/// The process cannot tell an outage from a broken route, behind which it may have been replaced.
#[test]
fn read_waits_for_the_end_of_an_outage() {
    simulate_days(async || {
        let process = with_an_account().await;
        let database = process.database().unwrap();
        database.stop();
        sleep(2 * SECOND).await;

        let mut reading = process.node(0).0.of(7).balance().into_future();
        let early = tokio::time::timeout(10 * SECOND, &mut reading).await;
        assert!(early.is_err(), "{early:?}");
        database.resume();
        assert_eq!(reading.await, Ok(5));
    });
}

#[test]
fn slow_database_only_delays_reads() {
    simulate_days(async || {
        let process = with_an_account().await;
        process.database().unwrap().set_latency(10 * SECOND);
        sleep(MINUTE).await;
        assert_eq!(process.node(0).0.of(7).balance().await, Ok(5));
    });
}
