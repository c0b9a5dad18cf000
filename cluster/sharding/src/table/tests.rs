//! Changes to the assignment, and its encoding.

use treewarden_base::random::Random;
use treewarden_cluster::membership::{BootUid, NodeId, NodeName};

use super::format::TableError;
use super::*;

pub(crate) fn owner(name: &str, session: u64) -> Owner {
    let node = NodeId {
        name: NodeName::new(name).unwrap(),
        boot: BootUid(session),
    };
    Owner { node, session }
}

#[test]
fn a_range_is_sixteen_neighbouring_shards() {
    assert_eq!(RANGES * SHARDS_EACH, SHARDS);
    let ranges: Vec<u16> = ShardId::all().map(|shard| Range::of(shard).0).collect();
    assert_eq!((ranges[0], ranges[15], ranges[16]), (0, 0, 1));
    assert_eq!(ranges.last(), Some(&(RANGES as u16 - 1)));
    assert!(Range::all().flat_map(Range::shards).eq(ShardId::all()));
}

#[test]
fn a_new_owner_has_a_higher_token_and_a_finished_move_changes_none() {
    let a = owner("a", 1);
    let b = owner("b", 2);
    let give = |to: To, from, why| Change {
        range: Range(3),
        to,
        from,
        why,
    };
    let first = Table::default().changed(&[give(To::New(a.clone()), vec![], Why::Free)], 10);
    let moves = give(To::New(b.clone()), vec![a.clone()], Why::Balance);
    let moving = first.changed(&[moves], 11);
    let place = moving.place(Range(3));
    assert_eq!((place.owner.as_ref(), place.token), (Some(&b), 11));
    assert!(moving.names(&a) && moving.names(&b));
    let done = moving.changed(&[give(To::Same, vec![], Why::Done)], 12);
    let place = done.place(Range(3));
    assert_eq!((place.owner.as_ref(), place.token), (Some(&b), 11));
    assert!(!done.names(&a));
    assert_eq!(done.version(), 12);
}

#[test]
fn table_round_trips_through_its_encoding() {
    for seed in 0..50 {
        let mut random = Random::new(seed);
        let mut table = Table::default();
        for token in 1..=random.up_to(20) {
            let changes: Vec<Change> = (0..random.below(100))
                .map(|_| Change {
                    range: Range(random.below(RANGES) as u16),
                    to: To::New(owner("node", random.up_to(5))),
                    from: (0..random.up_to(2))
                        .map(|from| owner("old", from))
                        .collect(),
                    why: Why::Lost,
                })
                .collect();
            table = table.changed(&changes, token);
        }
        let bytes = table.encode();
        assert_eq!(Table::decode(&bytes).as_ref(), Ok(&table), "seed {seed}");
        for cut in 0..bytes.len().min(200) {
            assert!(
                Table::decode(&bytes[..cut]).is_err(),
                "seed {seed}, cut at {cut}"
            );
        }
    }
}

#[test]
fn largest_table_fits_into_a_raft_store_entry() {
    let mut table = Table::default();
    for range in Range::all() {
        let from = (0..3)
            .map(|from| owner(&"n".repeat(60), u64::MAX - from))
            .collect();
        let name = format!("{:x>60}", range.0);
        let change = Change {
            range,
            to: To::New(owner(&name, u64::MAX)),
            from,
            why: Why::Overdue,
        };
        table = table.changed(&[change], (1 << 60) + u64::from(range.0));
    }
    assert!(table.encode().len() < 64 << 10, "{}", table.encode().len());
}

#[test]
fn unknown_format_is_rejected_with_a_remedy() {
    let mut bytes = Table::default().encode();
    bytes[0] = 9;
    let error = Table::decode(&bytes).unwrap_err().to_string();
    assert!(
        error.contains("format 9") && error.contains("same version"),
        "{error}"
    );
    assert_eq!(Table::decode(b"").unwrap_err(), TableError::Broken);
}
