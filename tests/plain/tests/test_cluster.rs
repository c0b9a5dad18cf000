//! The `TestCluster` of plain actors.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use treewarden::keyed::KeyedHandle;
use treewarden::prelude::*;
use treewarden::runtime::SlowSubscriber;
use treewarden::testkit::plain::TestCluster;

const MINUTE: Duration = Duration::from_mins(1);

#[derive(Clone, Serialize, Deserialize)]
struct News(u64);

struct Counter {
    node: Arc<Node>,
    total: u64,
}

#[treewarden::actor(remote = "test/counter")]
impl Counter {
    #[ask]
    fn add(&mut self, n: u64) -> u64 {
        self.total += n;
        self.total
    }

    #[ask]
    fn host(&mut self) -> usize {
        self.node.id().name.to_string()[1..].parse().unwrap()
    }

    #[tell(local)]
    fn news(&mut self, news: News) {
        self.total += news.0;
    }
}

struct Service {
    node: Arc<Node>,
    keys: KeyedHandle<CounterMsg>,
    single: CounterClient,
    subscriber: CounterClient,
}

impl Service {
    async fn start(node: Arc<Node>) -> Result<Self, Failure> {
        let (a, b) = (node.clone(), node.clone());
        let keyed = Keyed::new(
            "keys",
            &node,
            cloning(async move |_| Ok(Counter { node: a, total: 0 })),
        );
        let singleton = Singleton::new(
            "one",
            &node,
            cloning(move |_| async move { Ok(Counter { node: b, total: 0 }) }),
        );
        let (keys, single) = (keyed.handle(), singleton.handle().into());
        let app = Supervisor::one_for_one("app").child(keyed).child(singleton);
        let tree = app.start(node.system()).await?;

        let subscriber = Counter {
            node: node.clone(),
            total: 0,
        };
        let subscriber = tree.start_actor("subscriber", subscriber).await?;
        let recipient = subscriber.recipient_with(CounterMsg::News);
        node.topic::<News>("news")?
            .subscribe(recipient, SlowSubscriber::Miss)?;

        // The start of one node may wait for the others.
        node.joined().await?;
        let subscriber = subscriber.into();
        Ok(Self {
            node,
            keys,
            single,
            subscriber,
        })
    }

    fn key(&self, key: &str) -> CounterClient {
        self.keys.of(key).into()
    }
}

#[test]
fn key_starts_again_after_the_kill_of_its_host() -> Result<(), Failure> {
    let mut cluster = TestCluster::start(3, Service::start)?;
    let host = cluster.on(0, async |service| service.key("tea").host().await)?;
    let other = (host + 1) % 3;
    assert_eq!(
        cluster.on(host, async |service| service.key("tea").add(2).await)?,
        2
    );
    assert_eq!(
        cluster.on(other, async |service| service.key("tea").add(3).await)?,
        5
    );

    cluster.kill(host);
    cluster.ready();
    assert_eq!(
        cluster.on(other, async |service| service.key("tea").add(1).await)?,
        1
    );

    cluster.restart(host)?;
    cluster.ready();
    let key = cluster.on(host, async |service| service.key("tea").host().await)?;
    assert_eq!(
        cluster.on(other, async |service| service.key("tea").host().await)?,
        key
    );
    Ok(())
}

#[test]
fn singleton_leaves_the_minority_of_a_partition() -> Result<(), Failure> {
    let mut cluster = TestCluster::start(3, Service::start)?;
    let holder = cluster.on(0, async |service| service.single.host().await)?;

    cluster.partition(&[holder]);
    cluster.ready();
    let heir = cluster.on((holder + 1) % 3, async |service| {
        service.single.host().await
    })?;
    assert_ne!(heir, holder);
    assert!(
        cluster
            .on(holder, async |service| service
                .single
                .host()
                .timeout(MINUTE)
                .await)
            .is_err()
    );

    cluster.heal();
    cluster.ready();
    assert_eq!(
        cluster.on(holder, async |service| service.single.host().await)?,
        heir
    );
    Ok(())
}

#[test]
fn stopped_node_has_left_before_the_call_returns() -> Result<(), Failure> {
    let mut cluster = TestCluster::start(3, Service::start)?;
    let holder = cluster.on(0, async |service| service.single.host().await)?;
    let other = (holder + 1) % 3;

    cluster.stop(holder);
    let member = cluster.on(other, async |service| {
        service.node.member(&format!("n{holder}"))
    });
    assert!(member.is_none_or(|member| member.state.is_down()));
    assert_ne!(
        cluster.on(other, async |service| service.single.host().await)?,
        holder
    );
    Ok(())
}

#[test]
fn topic_reaches_the_subscribers_of_all_nodes() -> Result<(), Failure> {
    let cluster = TestCluster::start(3, Service::start)?;
    cluster.advance(Duration::from_secs(1));

    cluster.on(0, async |service| {
        let topic = service.node.topic::<News>("news").unwrap();
        topic.publish(News(7)).await;
    });
    cluster.advance(Duration::from_secs(1));
    for node in 0..3 {
        assert_eq!(
            cluster.on(node, async |service| service.subscriber.add(0).await)?,
            7
        );
    }
    Ok(())
}

#[test]
fn advance_moves_the_clocks_of_the_nodes() -> Result<(), Failure> {
    let cluster = TestCluster::start(1, async |_| Ok(Instant::now()))?;
    cluster.advance(5 * MINUTE);
    let elapsed = cluster.on(0, async |started| started.elapsed());
    assert_eq!(elapsed.as_secs(), 300);
    Ok(())
}

#[test]
fn restarted_node_is_a_member_again() -> Result<(), Failure> {
    let mut cluster = TestCluster::start(3, async |node| Ok(node))?;
    cluster.kill(2);
    cluster.restart(2)?;
    cluster.ready();
    assert!(cluster.on(0, async |node| node.member("n2").is_some()));
    Ok(())
}

#[test]
fn majority_is_ready_once_the_minority_is_down() -> Result<(), Failure> {
    let mut cluster = TestCluster::start(3, async |node| Ok(node))?;
    cluster.partition(&[2]);
    cluster.ready();

    let member = cluster.on(0, async |node| node.member("n2"));
    assert!(member.is_none_or(|member| member.state.is_down()));
    Ok(())
}

#[test]
fn failed_build_is_the_error_of_the_start() {
    let started = TestCluster::<()>::start(2, async |_| Err(Failure::msg("no settings")));
    assert_eq!(started.unwrap_err().to_string(), "no settings");
    assert!(TestCluster::start(0, async |_| Ok(())).is_err());
}

#[tokio::test]
async fn start_in_a_runtime_names_the_cure() {
    let failure = TestCluster::start(1, async |_| Ok(())).unwrap_err();
    assert!(failure.to_string().contains("use `#[test]`"));
}

#[test]
#[should_panic = "the task on node 0 has not finished"]
fn task_that_hangs_fails_the_test() {
    let cluster = TestCluster::start(1, async |_| Ok(())).unwrap();
    cluster.on(0, async |()| std::future::pending::<()>().await);
}
