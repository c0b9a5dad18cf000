//! An index follows a change of its function, even if the change affects few rows.

use futures_util::future::try_join_all;

use super::*;

const ACCOUNTS: i64 = 300;
/// The sample that a store checks at its opening includes neither this row nor its entry.
const RARE: i64 = 287;

type Indexed = (
    Entities<Account>,
    View<Account, Account>,
    Index<Account, Account, i64>,
);

fn indexed(keys: fn(i64) -> Vec<i64>) -> impl Fn(&mut App) -> Result<Handles, Failure> {
    move |app| {
        let accounts = app.entities::<Account>()?;
        let view = app.view(&accounts, "all", |row, _, account: &Account| {
            *row = Some(account.clone());
        })?;
        let index = app.index_many(&view, "cents", move |row: &Account| keys(row.cents))?;
        Ok(Box::new((accounts, view, index)))
    }
}

async fn with_accounts(keys: fn(i64) -> Vec<i64>) -> Cluster {
    let cluster = Cluster::start(1, indexed(keys)).await.unwrap();
    let (accounts, view, _) = handles::<Indexed>(&cluster);
    let open = |cents: i64| accounts.of(cents as u64).add(cents).into_future();
    try_join_all((0..ACCOUNTS).map(open)).await.unwrap();
    view.caught_up().await.unwrap();
    cluster
}

/// Returns the first account whose secondary key is at least `key`.
async fn first_from(cluster: &Cluster, key: i64) -> Option<u64> {
    let (_, _, index) = handles::<Indexed>(cluster);
    let page = index.range(key..).limit(1).await.unwrap();
    page.rows.first().map(|row| row.0)
}

#[test]
fn index_is_repaired_after_its_function_has_changed_for_one_row() {
    simulate_days(async || {
        let mut cluster = with_accounts(|cents| vec![cents]).await;
        let moved = |cents| vec![if cents == RARE { 1000 } else { cents }];
        deploy(&mut cluster, indexed(moved)).await.unwrap();

        sleep(MINUTE).await;
        assert_eq!(first_from(&cluster, 1000).await, Some(RARE as u64));
        // The outdated entry would take the only place of this page.
        assert_eq!(first_from(&cluster, RARE).await, Some(RARE as u64 + 1));
    });
}

#[test]
fn row_that_a_changed_function_cannot_take_is_reported() {
    simulate_days(async || {
        let mut cluster = with_accounts(|cents| vec![cents]).await;
        let too_many = |cents| match cents {
            RARE => (0..1001).collect(),
            cents => vec![cents],
        };
        deploy(&mut cluster, indexed(too_many)).await.unwrap();

        sleep(MINUTE).await;
        assert!(health(&cluster).contains("an index lacks rows"));
    });
}
