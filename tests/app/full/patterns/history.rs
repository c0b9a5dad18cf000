//! Typed pages of events.

use super::*;

/// Returns the sequence numbers in each page.
async fn pages(desk: &DeskClient, is_backward: bool, limit: usize) -> Vec<Vec<u64>> {
    let mut pages = Vec::new();
    let mut next = None;
    while pages.is_empty() || next.is_some() {
        let page = if is_backward {
            desk.events_before(next, limit).await.unwrap()
        } else {
            desk.events_after(next, limit).await.unwrap()
        };
        assert!(
            page.events
                .iter()
                .all(|(at, note)| note.0.starts_with(&at.to_string()))
        );
        pages.push(page.events.iter().map(|event| event.0).collect());
        next = page.next;
    }
    pages
}

#[test]
fn history_pages_in_both_directions() {
    simulate_small(async || {
        let (_app, office, desk) = start(1).await;
        for note in 1..=5 {
            desk.note(note.to_string()).await.unwrap();
        }
        assert_eq!(pages(&desk, false, 2).await, [&[1, 2][..], &[3, 4], &[5]]);
        assert_eq!(pages(&desk, true, 2).await, [&[4, 5][..], &[2, 3], &[1]]);
        assert_eq!(pages(&desk, true, 5).await, [[1, 2, 3, 4, 5]]);
        assert!(desk.events_before(None, 0).await.is_err());
        office.desks.delete(1).await.unwrap();
        assert!(pages(&desk, true, 2).await.concat().is_empty());
    });
}

#[test]
fn backward_page_of_large_events_keeps_the_newest() {
    simulate_small(async || {
        let (_app, _, desk) = start(1).await;
        for note in 1..=6 {
            desk.note(note.to_string().repeat(900_000)).await.unwrap();
        }
        assert_eq!(pages(&desk, true, 10).await, [&[3, 4, 5, 6][..], &[1, 2]]);
    });
}

#[test]
fn report_has_the_current_state_and_the_time_of_each_event() {
    for database in [None, Some("postgres://db")] {
        simulate_small(async || {
            let builder = TestClusterBuilder::new(1).configure(move |config| match database {
                Some(url) => config.database_url(url),
                None => config,
            });
            let mut app = builder.start(build).await.unwrap();
            // The search for the start of a long event's frame takes several reads.
            for text in ["first".into(), "x".repeat(100_000), "last".into()] {
                let notes = [2, 1].map(|key| app.node(0).desks.of(key).note(text.clone()));
                let notes = notes.map(IntoFuture::into_future);
                futures_util::future::try_join_all(notes).await.unwrap();
                sleep(10 * SECOND).await;
            }
            app.rolling_restart().await.unwrap();
            let report = async |verb| -> serde_json::Value {
                serde_json::from_str(&operate(&app, "entities/desks", verb, "1").await).unwrap()
            };
            let (report, status) = (report("inspect").await, report("status").await);
            let state = report["current"]["content"].as_str().unwrap();
            assert!(state.starts_with(r#"Desk(["first", "xx"#) && status["current"].is_null());
            assert_eq!(report["current"]["sequence"], 3);
            assert_eq!(report["activity"], "not in memory");
            let at = |index: usize| report["stored"]["events"][index]["at"].as_u64().unwrap();
            assert_eq!([at(0) - at(1), at(1) - at(2)].map(|ms| ms / 1000), [10, 10]);
            assert!((10_000..20_000).contains(&(report["at"].as_u64().unwrap() - at(0))));
        });
    }
}
