use crate::app::simulate_small;
use axum::extract::FromRequestParts;
use axum::response::IntoResponse;
use treewarden::app::{CallError, IdempotencyKey};
use treewarden::runtime::AskError;

use super::*;

const KEYS: &str = "app_idempotency_keys";

/// Appends a note with a map that is encoded in another order each time.
async fn append(app: &Cluster, entity: &str, key: &str) -> Result<usize, CallError> {
    let fields = (0..20).map(|n| (n, n)).collect();
    let call = app.node(0).of(entity).append(fields);
    call.idempotency_key(key).await
}

#[test]
fn repeated_call_returns_the_first_reply_also_after_a_crash() {
    simulate_small(async || {
        let (mut app, _) = start().await;
        let racing = tokio::join!(append(&app, "a", "1"), append(&app, "a", "1"));
        assert_eq!(racing, (Ok(1), Ok(1)));
        let read = async |app: &Cluster| app.node(0).of("a").notes().idempotency_key("read").await;
        assert_eq!(read(&app).await.unwrap().len(), 1);
        assert_eq!(append(&app, "a", "2").await, Ok(2));
        assert_eq!(append(&app, "b", "2").await, Ok(1));

        crash(&mut app).await;
        assert_eq!(append(&app, "a", "1").await, Ok(1));
        assert_eq!(read(&app).await.unwrap().len(), 1);
        assert_eq!(notes(&app, "a").await.len(), 2);
    });
}

#[test]
fn repeated_call_waits_until_the_keys_are_loaded() {
    simulate_small(async || {
        let (mut app, _) = start_with(|config| config.database_url("postgres://simulated")).await;

        // With these stored replies, the keys take longer to load than their entity.
        act(&app, "a", [note("x".repeat(100_000))]).await;
        for key in 0..50 {
            let read = app.node(0).of("a").notes();
            read.idempotency_key(format!("read {key}")).await.unwrap();
        }
        assert_eq!(append(&app, "a", "last").await, Ok(2));

        let database = app.database().unwrap();
        database.set_latency(Duration::from_millis(20));
        crash(&mut app).await;
        assert_eq!(append(&app, "a", "last").await, Ok(2));
    });
}

/// Makes enough calls for several blocks of digests, and returns their replies.
async fn append_many(app: &Cluster) -> Vec<usize> {
    let mut replies = Vec::new();
    for batch in 0..20 {
        let call = |number| {
            app.node(0)
                .of("a")
                .append(HashMap::new())
                .idempotency_key(format!("{batch}/{number}"))
                .into_future()
        };
        replies.extend(
            futures_util::future::try_join_all((0..30).map(call))
                .await
                .unwrap(),
        );
    }
    replies
}

#[tokio::test]
async fn keys_are_sealed_in_blocks_while_the_app_runs() {
    let (mut app, _) = start().await;
    append_many(&app).await;
    // The stop can overtake the second block.
    assert!((1..=2).contains(&stored_events(&mut app, "/key-digests").await));
}

#[test]
fn old_key_returns_its_reply_after_a_crash_and_a_restore() {
    simulate_small(async || {
        let backups = treewarden_test_support::temp_dir();
        let minute = Duration::from_secs(60);
        let dir = backups.path().to_owned();
        let build = |app: &mut App| probes(app, &Script::default());
        let app = TestClusterBuilder::new(1)
            .configure(move |config| config.backup_dir(&dir).backup_every(minute));
        let mut app = app.start(build).await.unwrap();
        let first = append_many(&app).await;
        crash(&mut app).await;
        assert_eq!(append_many(&app).await, first);
        assert_eq!(append(&app, "a", "0/0").await, Err(CallError::KeyReused));
        tokio::time::sleep(3 * minute).await;
        drop(app);

        let app =
            TestClusterBuilder::new(1).configure(move |config| config.restore_from(backups.path()));
        let app = app.start(build).await.unwrap();
        assert_eq!(append_many(&app).await, first);
        assert_eq!(metric(app.system(0), KEYS, ""), 600.0);
        app.advance(48 * 60 * minute).await;
        assert_eq!(metric(app.system(0), KEYS, ""), 0.0);
        assert_eq!(append(&app, "a", "0/0").await, Ok(601));
    });
}

#[test]
fn key_with_another_command_is_refused_with_status_422() {
    simulate_small(async || {
        let (app, _) = start().await;
        append(&app, "a", "1").await.unwrap();
        let other = app.node(0).of("a").append(HashMap::new());
        let error = other.idempotency_key("1").await.unwrap_err();
        assert_eq!(error, CallError::KeyReused);
        assert_eq!(error.into_response().status(), 422);
        for invalid in [String::new(), "k".repeat(256)] {
            let error = append(&app, "a", &invalid).await.unwrap_err();
            assert_eq!(error.into_response().status(), 400);
        }
        assert_eq!(notes(&app, "a").await.len(), 1);
    });
}

#[test]
fn call_without_an_effect_does_not_use_up_its_key() {
    simulate_small(async || {
        let (app, script) = start().await;
        let call = async |steps| app.node(0).of("a").act(steps).idempotency_key("1").await;
        script.with(|script| script.failing.insert("x".into()));
        let failed = call(vec![run("x"), note(1)]).await;
        assert_eq!(failed, Err(AskError::CrashedWhileHandling.into()));
        assert_eq!(script.runs("x"), 1);
        // The store rejects this one, after its key has been noted.
        let too_large = call(vec![note("x".repeat(17 << 20))]).await;
        assert!(matches!(
            too_large,
            Err(CallError::Ask(AskError::TooLarge { .. }))
        ));

        script.with(|script| script.failing.clear());
        assert_eq!(call(vec![run("x"), note(1)]).await, Ok(()));
        assert_eq!(notes(&app, "a").await, ["1"]);
    });
}

#[tokio::test]
async fn expired_keys_of_unused_entities_are_deleted() {
    let (mut app, _) = start_with(|config| {
        let config = config.idempotency_retention(Duration::from_millis(200));
        config.idempotency_keys_max(1000)
    })
    .await;
    for entity in 0..20 {
        append(&app, &entity.to_string(), "1").await.unwrap();
    }
    crash(&mut app).await;
    treewarden_test_support::until_async("the keys are deleted", async || {
        tokio::time::sleep(Duration::from_millis(250)).await;
        stored_events(&mut app, "/idempotency").await == 0
    })
    .await;
    assert_eq!(append(&app, "0", "1").await, Ok(2));
    until_metric(&app, KEYS, "", 0).await;
}

#[test]
fn full_node_refuses_new_keys_and_keeps_the_old_ones() {
    simulate_small(async || {
        let (app, _) = start_with(|config| config.idempotency_keys_max(1)).await;
        append(&app, "a", "1").await.unwrap();
        until_metric(&app, KEYS, "", 1).await;
        assert!(matches!(
            append(&app, "a", "2").await,
            Err(CallError::Busy(_))
        ));
        assert_eq!(append(&app, "a", "1").await, Ok(1));
        assert_eq!(
            app.system(0).health().read()[0].component,
            "app/test/idempotency"
        );
    });
}

#[test]
fn header_can_be_quoted_bare_or_absent() {
    simulate_small(async || {
        let extract = async |values: &[&str]| {
            let mut request = axum::http::Request::builder();
            for value in values {
                request = request.header("Idempotency-Key", value.as_bytes());
            }
            let (mut parts, ()) = request.body(()).unwrap().into_parts();
            let key = IdempotencyKey::from_request_parts(&mut parts, &()).await;
            key.map_err(|error| error.into_response().status().as_u16())
        };
        assert_eq!(extract(&[]).await, Ok(None::<&str>.into()));
        for value in ["8e03-978e", "\"8e03-978e\"", "\"8e03-978e\";v=1"] {
            assert_eq!(extract(&[value]).await, Ok("8e03-978e".into()));
        }
        assert_eq!(extract(&[r#""a\"b\\""#]).await, Ok(r#"a"b\"#.into()));
        for value in [
            "",
            "\"\"",
            "\"open",
            "\"a\"b",
            r#""\n""#,
            "é",
            &"k".repeat(256),
        ] {
            assert_eq!(extract(&[value]).await, Err(400), "{value}");
        }
        assert_eq!(extract(&["a", "b"]).await, Err(400));
    });
}
