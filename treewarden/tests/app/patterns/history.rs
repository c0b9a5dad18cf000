//! Typed pages of events.

use super::*;

/// Returns the sequence numbers in each page.
async fn pages(desk: &DeskClient, is_backward: bool, limit: usize) -> Vec<Vec<u64>> {
    let (mut pages, mut next) = (Vec::new(), None);
    while pages.is_empty() || next.is_some() {
        let page = match is_backward {
            true => desk.events_before(next, limit).await.unwrap(),
            false => desk.events_after(next, limit).await.unwrap(),
        };
        assert!(
            page.events
                .iter()
                .all(|(at, note)| note.0.starts_with(&at.to_string()))
        );
        pages.push(page.events.iter().map(|it| it.0).collect());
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
