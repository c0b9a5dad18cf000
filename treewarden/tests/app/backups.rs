//! Backups of an app with money in flight, and restores into every deployment.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, Context, Entities, Stored, View};
use treewarden::persistence::Store;
use treewarden::persistence::backup::service::{Archive, RestoreSource};
use treewarden::persistence::storage::Files;
use treewarden::runtime::{ActionOrder, Failure, System};
use treewarden::testkit::{TestCluster, TestClusterBuilder};
use treewarden_test_support::{postgres, soak, temp_dir, until, until_async, until_some};

const ACCOUNTS: u32 = 12;
const OPENING: i64 = 1000;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "amount", version = 1)]
struct Amount(i64);

#[derive(Default)]
struct Account {
    balance: i64,
}

/// Whether received money is passed on. A restored app keeps it, so that its total can be read.
struct Circulates(bool);

#[treewarden::entity(name = "accounts", key = u32, event = Amount)]
impl Account {
    /// Returns the balance before the opening.
    pub fn open(&self, cx: &mut Context<Self>) -> i64 {
        cx.persist(Amount(OPENING));
        cx.send(cx.myself().receive(0));
        cx.timer(
            "interest",
            Duration::from_millis(1),
            cx.myself().collect_interest(),
        );
        self.balance
    }

    /// Each payment has its own amount, so a lost and a repeated one do not cancel out.
    pub async fn receive(&self, amount: i64, cx: &mut Context<Self>) {
        cx.persist(Amount(amount));
        if cx.resource::<Circulates>().0 {
            // Nothing else limits the rate in virtual time.
            tokio::time::sleep(Duration::from_millis(100)).await;
            let next = (amount * 31 + i64::from(*cx.key()) + 7) % 1009;
            cx.persist(Amount(-next));
            cx.send(cx.of::<Self>(next as u32 % ACCOUNTS).receive(next));
        }
    }

    /// It waits for the restored app.
    pub fn collect_interest(&self, cx: &mut Context<Self>) {
        match cx.resource::<Circulates>().0 {
            true => cx.timer(
                "interest",
                Duration::from_secs(1),
                cx.myself().collect_interest(),
            ),
            false => cx.persist(Amount(1_000_000)),
        }
    }

    pub fn balance(&self) -> i64 {
        self.balance
    }

    fn apply(&mut self, event: &Amount) {
        self.balance += event.0;
    }
}

type Bank = TestCluster<(Entities<Account>, View<Account, Amount>)>;

async fn start(
    (nodes, circulates): (usize, bool),
    configure: impl Fn(AppConfig) -> AppConfig + Send + Sync + 'static,
) -> Result<Bank, Failure> {
    let build = move |app: &mut App| {
        app.provide(Circulates(circulates));
        let accounts = app.entities::<Account>()?;
        let view = app.view(
            &accounts,
            "balances",
            |row: &mut Option<Amount>, _, event| {
                row.get_or_insert(Amount(0)).0 += event.0;
            },
        )?;
        Ok((accounts, view))
    };
    TestClusterBuilder::new(nodes)
        .configure(configure)
        .start(build)
        .await
}

async fn open_accounts(bank: &Bank) {
    for key in 0..ACCOUNTS {
        let open = || bank.node(0).0.of(key).open().idempotency_key("opening");
        until_some("the account is open", async || open().await.ok()).await;
    }
}

async fn start_and_back_up_to(nodes: usize, dir: &Path) -> Bank {
    let dir = dir.to_owned();
    let bank = start((nodes, true), move |config| config.backup_dir(&dir))
        .await
        .unwrap();
    open_accounts(&bank).await;
    bank
}

fn from(dir: &Path) -> impl Fn(AppConfig) -> AppConfig + Clone + use<> {
    let dir = dir.to_owned();
    move |config| config.restore_from(&dir)
}

async fn act(system: &System, verb: &str, value: &str) -> Result<String, Failure> {
    let actions = system.actions().all();
    let action = actions
        .iter()
        .find(|it| &*it.path == "backup/test" && it.verb == verb);
    action
        .unwrap()
        .act(ActionOrder::by("test").value(value))
        .await
}

/// Takes a backup as `treewarden backup` does.
pub(super) async fn back_up(system: &System) {
    let started = act(system, "start", "incremental").await.unwrap();
    let run = started.rsplit(' ').next().unwrap();
    let is_done = async || {
        act(system, "progress", run)
            .await
            .unwrap()
            .starts_with("done")
    };
    until_async("the backup has finished", is_done).await;
}

/// Checks that all money has arrived once, every timer has fired once, the idempotency keys are
/// known, and the view is complete.
async fn check(bank: &Bank) {
    let (accounts, view) = bank.node(0);
    let is_empty = |node| {
        let families = bank.system(node).metrics().read();
        let pending = families.iter().filter(|it| it.name == "app_queue_pending");
        pending.flat_map(|it| &it.samples).all(|it| it.value == 0.0)
    };
    open_accounts(bank).await;
    let total = async || {
        let mut total = 0;
        for key in 0..ACCOUNTS {
            total += accounts.of(key).balance().await.unwrap();
        }
        total
    };
    let expected = i64::from(ACCOUNTS) * (OPENING + 1_000_000);
    until_async("all money has arrived", async || total().await >= expected).await;
    until("nothing is pending", || {
        bank.running().into_iter().all(is_empty)
    })
    .await;
    assert_eq!(total().await, expected);
    for key in 0..ACCOUNTS {
        let balance = accounts.of(key).balance().await.unwrap();
        let has_row = async || matches!(view.get(key).await, Ok(Some(row)) if row.0 == balance);
        until_async("the view is rebuilt", has_row).await;
    }
}

#[test]
fn backups_during_moves_and_a_crash_have_the_exact_total() {
    crate::app::simulate_small(async || {
        let dir = temp_dir();
        let mut bank = start_and_back_up_to(3, dir.path()).await;
        let (system, is_moving) = (bank.system(0).clone(), AtomicBool::new(true));
        let taking = async {
            back_up(&system).await;
            while is_moving.load(Relaxed) {
                back_up(&system).await;
            }
        };
        let moving = async {
            bank.stop(2).await;
            bank.restart(2).await.unwrap();
            bank.ready().await;
            is_moving.store(false, Relaxed);
        };
        tokio::join!(taking, moving);

        // The node dies while it takes a backup.
        let started = act(bank.system(1), "start", "full").await.unwrap();
        let progress = async || {
            act(
                bank.system(1),
                "progress",
                started.rsplit(' ').next().unwrap(),
            )
            .await
        };
        until_async("the copy has started", async || {
            progress().await.unwrap() != "running 0 0 0"
        })
        .await;
        bank.kill(1);
        back_up(&system).await;
        drop(bank);

        let mut ids = Archive::at(dir.path()).list().await.unwrap();
        if soak(true, false) {
            ids = ids
                .iter()
                .rev()
                .step_by(ids.len().div_ceil(3))
                .cloned()
                .collect();
        }
        for id in ids {
            let from = from(dir.path());
            check(
                &start((1, false), move |it| from(it).restore_id(&id))
                    .await
                    .unwrap(),
            )
            .await;
        }
    });
}

#[test]
fn one_process_moves_to_a_cluster_and_back() {
    crate::app::simulate_small(async || {
        let (first, second) = (temp_dir(), temp_dir());
        back_up(start_and_back_up_to(1, first.path()).await.system(0)).await;
        let (restore, dir) = (from(first.path()), second.path().to_owned());
        let nodes = soak(3, 5);
        let cluster = start((nodes, false), move |it| restore(it).backup_dir(&dir))
            .await
            .unwrap();
        check(&cluster).await;
        back_up(cluster.system(2)).await;
        drop(cluster);

        let mut single = start((1, false), from(second.path())).await.unwrap();
        check(&single).await;
        // The setting stays, and the backup is gone.
        drop(second);
        single.kill(0);
        single.restart(0).await.unwrap();
        check(&single).await;
    });
}

#[tokio::test]
async fn backup_is_restored_into_postgresql_and_out_of_it() {
    let Some(server) = postgres::Server::shared() else {
        return;
    };
    let (first, second) = (temp_dir(), temp_dir());
    back_up(start_and_back_up_to(1, first.path()).await.system(0)).await;
    for nodes in soak(&[1][..], &[1, 3]) {
        let (restore, url) = (from(first.path()), server.url());
        let (schema, dir) = (
            format!("restored{nodes}"),
            second.path().join(nodes.to_string()),
        );
        let back = from(&dir);
        let configure = move |it| {
            restore(it)
                .database_url(&url)
                .database_schema(&schema)
                .backup_dir(&dir)
        };
        let bank = start((*nodes, false), configure).await.unwrap();
        check(&bank).await;
        back_up(bank.system(0)).await;
        check(&start((1, false), back).await.unwrap()).await;
    }
}

#[tokio::test]
async fn requested_or_unfinished_restore_needs_no_setting_and_data_is_never_overwritten() {
    let (dir, data) = (temp_dir(), temp_dir());
    let mut bank = start_and_back_up_to(1, dir.path()).await;
    back_up(bank.system(0)).await;
    bank.stop(0).await;
    let (restore, used) = (from(dir.path()), bank.data_dir(0));
    let source = RestoreSource::new(dir.path());
    source.request_in(&used).unwrap_err();
    let error = start((1, false), move |it| restore(it).data_dir(&used))
        .await
        .unwrap_err();
    assert!(
        format!("{error:#}").contains("never overwrites"),
        "{error:#}"
    );

    let [requested, unfinished] = ["requested", "unfinished"].map(|name| data.path().join(name));
    source.request_in(&requested).unwrap();
    std::fs::create_dir(&unfinished).unwrap();
    let store = Store::open(Files::at(unfinished.join("store")))
        .await
        .unwrap();
    source
        .open("test")
        .await
        .unwrap()
        .claim(&store)
        .await
        .unwrap();
    store.close().await.unwrap();
    for dir in [requested, unfinished] {
        check(
            &start((1, false), move |it| it.data_dir(&dir))
                .await
                .unwrap(),
        )
        .await;
    }
}

#[tokio::test]
async fn app_without_a_backup_directory_reports_that() {
    let bank = start((1, false), |config| config).await.unwrap();
    let error = act(bank.system(0), "start", "full").await.unwrap_err();
    assert!(error.to_string().contains("set backup_dir"), "{error}");
    let setups = bank.system(0).read_setups();
    let backup = setups.iter().find(|setup| setup.kind == "backup").unwrap();
    assert_eq!(backup.moment("newest"), None);

    let hourly = |config: AppConfig| config.backup_every(Duration::from_secs(3600));
    let error = start((1, false), hourly).await.unwrap_err();
    assert!(
        error.to_string().contains("backup_dir is missing"),
        "{error}"
    );
}
