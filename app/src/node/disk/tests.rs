use super::space::{MIB, Parts, Plan};
use super::*;

fn parts(start: u64, work: u64) -> Parts {
    Parts {
        start: start * MIB,
        work: work * MIB,
    }
}

/// Plans for a disk of 100 GiB. The sizes are in MiB.
fn plan(free: u64, data: u64, held: Parts, is_released: bool) -> Plan {
    Limits::of(100 << 30, 256 * MIB).plan(free * MIB, data * MIB, held, is_released)
}

#[test]
fn reserve_grows_with_the_data_up_to_its_limit() {
    for (data, work) in [(0, 16), (70, 80), (5000, 240)] {
        assert_eq!(
            plan(9000, data, parts(0, 0), false),
            Plan::Keep(parts(16, work))
        );
    }
}

#[test]
fn reserve_takes_at_most_half_of_the_remaining_space() {
    assert_eq!(
        plan(116, 5000, parts(0, 0), false),
        Plan::Keep(parts(16, 34))
    );
    for free in [66, 8] {
        assert_eq!(
            plan(free, 5000, parts(16, 34), false),
            Plan::Keep(parts(16, 34))
        );
    }
}

#[test]
fn disk_stays_full_until_the_whole_reserve_fits_again() {
    let release = Plan::Release { needed: 256 * MIB };
    assert_eq!(plan(7, 5000, parts(16, 240), false), release);
    assert_eq!(plan(247, 5000, parts(16, 0), true), release);
    assert_eq!(
        plan(256, 5000, parts(16, 0), true),
        Plan::Keep(parts(16, 240))
    );
}

#[test]
fn only_one_file_of_the_raft_log_counts_as_data() {
    let dir = treewarden_test_support::temp_dir();
    for (name, size) in [("volumes/log", 48), ("volumes/files", 50)] {
        let path = dir.path().join(name);
        std::fs::create_dir_all(&path).unwrap();
        let file = std::fs::File::create(path.join("1")).unwrap();
        file.set_len(size * MIB).unwrap();
    }
    let reserve = reserve::Reserve::in_dir(dir.path());
    assert_eq!(reserve.data_in(dir.path(), u64::MAX), 66 * MIB);
}
