//! Transient broadcasts from commands and activities.

use super::*;

fn commits(app: &Cluster) -> f64 {
    let families = app.system(0).metrics().read();
    let family = families
        .iter()
        .find(|family| family.name == "store_commits_total");
    family
        .unwrap()
        .samples
        .iter()
        .map(|sample| sample.value)
        .sum()
}

fn started<T>() -> Option<Broadcast<T>> {
    let activity = "answer".into();
    Some(Broadcast::Started { activity })
}

#[test]
fn twenty_thousand_tokens_arrive_in_order_with_few_commits() {
    simulate_small(async || {
        let (app, _, desk) = start(1).await;
        let mut tokens = desk.broadcasts::<u32>().await.unwrap();
        let before = commits(&app);
        desk.stream(20_000, Duration::ZERO).await.unwrap();
        assert_eq!(tokens.recv().await, started());
        for token in 0..20_000 {
            assert_eq!(tokens.recv().await, Some(Broadcast::Value(token)));
        }
        assert_eq!(notes(&desk, 1).await, ["Done(())"]);
        assert!(commits(&app) - before <= 20.0);
    });
}

#[test]
fn command_broadcasts_only_if_it_commits_and_a_slow_subscriber_gets_a_gap() {
    simulate_small(async || {
        let (_app, _, desk) = start(1).await;
        let mut texts = desk.broadcasts::<String>().await.unwrap();
        assert_eq!(desk.shout("declined".into(), Err(())).await, Ok(Err(())));
        assert!(desk.shout("x".repeat(70_000), Ok(())).await.is_err());
        let begun = Instant::now();
        for text in ["first".into()]
            .into_iter()
            .chain(vec!["x".repeat(60_000); 30])
        {
            assert_eq!(desk.shout(text, Ok(())).await, Ok(Ok(())));
            sleep(SECOND / 100).await;
        }
        assert!(begun.elapsed() < SECOND);
        assert_eq!(texts.recv().await, Some(Broadcast::Value("first".into())));
        assert!(texts.recv().await == Some(Broadcast::Gap));
    });
}

#[test]
fn subscriber_on_another_node_learns_of_a_failover_and_of_the_next_attempt() {
    simulate_small(async || {
        let (mut cluster, _, desk) = start(3).await;
        let mut tokens = desk.broadcasts::<u32>().await.unwrap();
        desk.stream(3, SECOND).await.unwrap();
        assert_eq!(
            [tokens.recv().await, tokens.recv().await],
            [started(), Some(Broadcast::Value(0))]
        );
        cluster.inject(cluster.owner(1).unwrap(), NodeFault::PowerLoss);
        assert_eq!(
            [tokens.recv().await, tokens.recv().await],
            [Some(Broadcast::Gap), started()]
        );
        for token in 0..3 {
            assert_eq!(tokens.recv().await, Some(Broadcast::Value(token)));
        }
    });
}

#[test]
fn subscriber_gets_a_gap_only_if_it_has_missed_the_start_of_an_attempt() {
    simulate_small(async || {
        let (_app, _, desk) = start(1).await;
        // The buffer of the slow stream expires between two values.
        for (round, pause) in [(1, SECOND), (2, 60 * SECOND)] {
            desk.stream(3, pause).await.unwrap();
            sleep(pause / 2).await;
            let mut late = desk.broadcasts::<u32>().await.unwrap();
            assert_eq!(late.recv().await, Some(Broadcast::Gap));
            assert_eq!(late.recv().await, Some(Broadcast::Value(1)));
            assert_eq!(late.recv().await, Some(Broadcast::Value(2)));
            notes(&desk, round).await;
        }
        let mut early = desk.broadcasts::<u32>().await.unwrap();
        desk.stream(2, SECOND).await.unwrap();
        assert_eq!(early.recv().await, started());
        assert_eq!(early.recv().await, Some(Broadcast::Value(0)));
        assert_eq!(early.recv().await, Some(Broadcast::Value(1)));
    });
}

#[test]
fn broadcasts_without_subscribers_do_not_displace_others() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        let frame = "x".repeat(65_000);
        for key in 2..68_u64 {
            for _ in 0..16 {
                let shouted = office.desks.of(key).shout(frame.clone(), Ok(())).await;
                assert_eq!(shouted, Ok(Ok(())));
            }
        }
        let mut frames = desk.broadcasts::<String>().await.unwrap();
        assert_eq!(desk.shout(frame.clone(), Ok(())).await, Ok(Ok(())));
        assert!(frames.recv().await == Some(Broadcast::Value(frame)));
    });
}
