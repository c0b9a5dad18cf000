//! A renamed entity type does not answer as if its entities were new.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use treewarden::consensus::Consensus;

use super::*;

/// [`Account`] under another name.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "account", version = 1)]
struct Wallet {
    cents: i64,
}

#[treewarden::entity(name = "wallets", key = u64)]
impl Wallet {
    pub fn add(&mut self, cents: i64) {
        self.cents += cents;
    }

    pub fn balance(&self) -> i64 {
        self.cents
    }
}

fn replacing_accounts(app: &mut App) -> Result<Handles, Failure> {
    app.retire_entities("accounts");
    release::<Wallet>(app)
}

fn with_both_types(app: &mut App) -> Result<Handles, Failure> {
    app.entities::<Wallet>()?;
    release::<Account>(app)
}

async fn with_an_account(
    builder: TestClusterBuilder,
    first: fn(&mut App) -> Result<Handles, Failure>,
) -> Cluster {
    let cluster = builder.start(first).await.unwrap();
    entities::<Account>(&cluster).of(7).add(5).await.unwrap();
    cluster
}

/// The program declares that the types are unrelated, and is then rolled back.
async fn check_replacement_and_rollback(cluster: &mut Cluster) {
    deploy(cluster, replacing_accounts).await.unwrap();
    cluster.ready().await;
    entities::<Wallet>(cluster).of(7).add(1).await.unwrap();

    deploy(cluster, release::<Account>).await.unwrap();
    cluster.ready().await;
    assert_eq!(entities::<Account>(cluster).of(7).balance().await, Ok(5));
}

#[test]
fn process_that_drops_a_stored_type_and_adds_one_does_not_start() {
    simulate_days(async || {
        let mut cluster = with_an_account(TestClusterBuilder::new(1), release::<Account>).await;

        // A refused start records nothing that would let the next one pass.
        for _ in 0..2 {
            let refusal = deploy(&mut cluster, release::<Wallet>).await.unwrap_err();
            let refusal = format!("{refusal:#}");
            for part in ["accounts", "wallets", "retire_entities"] {
                assert!(refusal.contains(part), "{refusal}");
            }
        }
        check_replacement_and_rollback(&mut cluster).await;
    });
}

#[test]
fn replica_that_drops_a_type_and_adds_one_serves_nothing() {
    simulate_days(async || {
        let replica = TestClusterBuilder::new(1).cluster_on_postgres(DATABASE);
        let mut cluster = with_an_account(replica, release::<Account>).await;

        deploy(&mut cluster, release::<Wallet>).await.unwrap();
        let wallet = entities::<Wallet>(&cluster).of(7);
        wallet.balance().await.unwrap_err();
        assert!(!cluster.system(0).health().is_ready());
        assert!(health(&cluster).contains("retire_entities"));

        check_replacement_and_rollback(&mut cluster).await;
    });
}

#[test]
fn cluster_of_an_earlier_release_refuses_a_renamed_type() {
    simulate_days(async || {
        let first = |app: &mut App| -> Result<Handles, Failure> {
            let raft = app.consensus().unwrap().clone();
            Ok(Box::new((app.entities::<Account>()?, raft)))
        };
        let mut cluster = Cluster::start(3, first).await.unwrap();
        let (accounts, raft) = handles::<(Entities<Account>, Consensus)>(&cluster);
        accounts.of(7).add(5).await.unwrap();

        // Release 0.1.7 keeps no record of the types.
        let forgetting = cluster.spawn(0, async move {
            let record = raft.list("app-entity-types/").await.unwrap().remove(0);
            raft.delete(&record.key).await.unwrap();
        });
        forgetting.await.unwrap();

        // A refused start records nothing that would let the next one pass.
        for _ in 0..2 {
            deploy(&mut cluster, release::<Wallet>).await.unwrap();
            sleep(20 * SECOND).await;
            assert!(!cluster.system(0).health().is_ready());
            assert!(health(&cluster).contains("retire_entities"));
        }

        // A release that only adds a type is no rename.
        deploy(&mut cluster, with_both_types).await.unwrap();
        sleep(20 * SECOND).await;
        assert!(!health(&cluster).contains("retire_entities"));
        assert_eq!(entities::<Account>(&cluster).of(7).balance().await, Ok(5));
    });
}

#[test]
fn replica_refuses_a_backup_with_a_renamed_type() {
    simulate_days(async || {
        let backups = treewarden_test_support::temp_dir();
        let dir = backups.path().to_owned();
        let source = TestClusterBuilder::new(1)
            .configure(move |config| config.backup_dir(&dir).backup_every(MINUTE));
        let mut source = with_an_account(source, release::<Account>).await;
        sleep(3 * MINUTE).await;
        source.stop(0).await;

        // The builder waits until its node is ready, so only later starts restore the backup.
        let dir = backups.path().to_owned();
        let has_started = AtomicBool::new(false);
        let replica = TestClusterBuilder::new(1).cluster_on_postgres(DATABASE);
        let replica = replica.configure(move |config| {
            if has_started.swap(true, Relaxed) {
                config.database_schema("restored").restore_from(&dir)
            } else {
                config
            }
        });
        let mut cluster = replica.start(release::<Wallet>).await.unwrap();

        deploy(&mut cluster, release::<Wallet>).await.unwrap();
        sleep(20 * SECOND).await;
        assert!(!cluster.system(0).health().is_ready());
        assert!(health(&cluster).contains("retire_entities"));
        check_replacement_and_rollback(&mut cluster).await;
    });
}

#[test]
fn type_without_entities_does_not_count_as_added() {
    simulate_days(async || {
        let mut cluster = with_an_account(TestClusterBuilder::new(1), with_both_types).await;
        deploy(&mut cluster, release::<Wallet>).await.unwrap();
        assert_eq!(entities::<Wallet>(&cluster).of(7).balance().await, Ok(0));
    });
}

#[test]
fn type_without_entities_can_be_renamed() {
    simulate_days(async || {
        let mut cluster = Cluster::start(1, release::<Account>).await.unwrap();
        deploy(&mut cluster, release::<Wallet>).await.unwrap();
        assert_eq!(entities::<Wallet>(&cluster).of(7).balance().await, Ok(0));
    });
}
