//! What a command stores when it returns `Err`, or persists a state itself.

use std::time::Duration;

use super::*;

type Outcome = Result<(), String>;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "account", version = 1)]
struct Account(u64);

#[treewarden::entity(name = "accounts", key = u8, rollback_on_err = false)]
impl Account {
    pub fn withdraw(&mut self, n: u64) -> Outcome {
        self.0 = self.0.checked_sub(n).ok_or("no funds")?;
        Ok(())
    }

    pub fn set(&mut self, cx: &mut Context<Self>, own: u64, persisted: u64) {
        self.0 = own;
        cx.persist(Self(persisted));
    }

    pub fn total(&self) -> u64 {
        self.0
    }
}

#[tokio::test]
async fn err_without_a_change_neither_creates_nor_revives_an_entity() {
    let dir = temp_dir();
    let (_service, all) = start::<Account>(&dir).await;
    all.of(1).withdraw(0).await.unwrap().unwrap();
    all.of(2).withdraw(0).await.unwrap().unwrap();
    all.delete(2).await.unwrap();
    for key in 1..=3 {
        all.of(key).withdraw(5).await.unwrap().unwrap_err();
        let keyed = all.of(key).withdraw(5).idempotency_key("k");
        keyed.await.unwrap().unwrap_err();
    }
    assert_eq!(all.keys(None, 10).await.unwrap().keys, ["1"]);
    assert_eq!(all.events(1, 1, 1).await.unwrap().events[0].sequence, 1);
}

#[tokio::test]
async fn explicit_persist_is_stored_unless_it_conflicts_with_self() {
    let dir = temp_dir();
    let (_service, all) = start::<Account>(&dir).await;
    let account = all.of(1);
    account.set(0, 9).await.unwrap();
    assert_eq!(account.total().await, Ok(9));
    account.set(4, 4).await.unwrap();
    assert!(matches!(
        account.set(5, 6).await,
        Err(CallError::Rejected(_))
    ));
    assert_eq!(account.total().await, Ok(4));
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "wallet", version = 1)]
struct Wallet(u64);

#[treewarden::entity(name = "wallets", key = u8)]
impl Wallet {
    /// Changes the state, and leaves one entry in each queue.
    pub fn act(&mut self, cx: &mut Context<Self>, name: String, outcome: Outcome) -> Outcome {
        self.0 += 1;
        cx.send(cx.of::<Account>(1).set(1, 1));
        cx.timer(name, Duration::from_secs(3600), cx.myself().wake());
        cx.deliver(Account(1));
        outcome
    }

    pub fn close(&self, cx: &mut Context<Self>) -> Outcome {
        cx.delete();
        Err("not empty".into())
    }

    #[command(rollback_on_err = false)]
    pub fn count_failure(&mut self) -> Outcome {
        self.0 += 1;
        Err("wrong password".into())
    }

    pub fn wake(&self) {}

    pub fn total(&self) -> u64 {
        self.0
    }
}

#[tokio::test]
async fn rollback_on_err_discards_the_state_and_all_effects() {
    let dir = temp_dir();
    let (service, wallets) = start_with(&dir, |app| {
        let failing = async |_| Err(std::io::Error::other("down").into());
        app.outbox::<Account>("mail", failing).unwrap();
        app.entities::<Wallet>().unwrap()
    })
    .await;
    let wallet = wallets.of(1);
    let declined = Outcome::Err("no".into());
    wallet.act("a".into(), Ok(())).await.unwrap().unwrap();
    assert_eq!(wallet.act("b".into(), declined.clone()).await, Ok(declined));
    wallet
        .close()
        .idempotency_key("k")
        .await
        .unwrap()
        .unwrap_err();
    wallet.act("c".into(), Ok(())).await.unwrap().unwrap();
    assert_eq!(wallet.total().await, Ok(2));
    assert_eq!(
        wallet.wake().idempotency_key("k").await,
        Err(CallError::KeyReused)
    );
    for queue in ["messages", "timers", "outbox/mail"] {
        until(queue, || service.sum("app_queue_pending", queue) == 2.0).await;
    }
}

#[tokio::test]
async fn command_without_a_rollback_keeps_its_changes() {
    let dir = temp_dir();
    let (_service, wallets) = start::<Wallet>(&dir).await;
    wallets.of(1).count_failure().await.unwrap().unwrap_err();
    assert_eq!(wallets.of(1).total().await, Ok(1));
}

#[derive(Default)]
struct Book;

#[treewarden::entity(name = "books", key = u8, event = Account)]
impl Book {
    fn apply(&mut self, _: &Account) {}

    pub async fn enter(&self, cx: &mut Context<Self>, outcome: Outcome) -> Outcome {
        cx.persist(Account(1));
        outcome
    }
}

#[tokio::test]
async fn rollback_on_err_discards_events() {
    let dir = temp_dir();
    let (_service, books) = start::<Book>(&dir).await;
    books
        .of(1)
        .enter(Err("no".into()))
        .await
        .unwrap()
        .unwrap_err();
    books.of(2).enter(Ok(())).await.unwrap().unwrap();
    assert_eq!(books.keys(None, 10).await.unwrap().keys, ["2"]);
}
