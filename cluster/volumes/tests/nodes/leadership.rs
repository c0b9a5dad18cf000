//! The distribution of leadership over real nodes.

use super::*;

#[test]
fn one_node_that_leads_every_volume_shares_them_while_writes_continue() {
    let scratch = temp_dir();
    let parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    parts[0].sees(is_well);
    let led = || -> Vec<f64> {
        parts
            .iter()
            .map(|part| part.metric("volumes_led"))
            .collect()
    };
    let primaries = || -> Vec<f64> {
        let count = |part: &Part| {
            let storages = FOLDERS.iter().map(|folder| part.volumes.storage(*folder));
            storages.filter(Storage::is_primary).count() as f64
        };
        parts.iter().map(count).collect()
    };
    let stores = FOLDERS.map(|folder| open(&parts[1], folder));
    let written = std::thread::scope(|scope| {
        let balancing = scope.spawn(|| {
            for part in &parts[1..] {
                part.run(part.node.cordon("test")).unwrap();
            }
            parts[0].sees(|_| led() == [4.0, 0.0, 0.0] && primaries() == led());
            for part in &parts[1..] {
                part.run(part.node.uncordon()).unwrap();
            }
            let is_even = || led().iter().all(|led| (1.0..=2.0).contains(led));
            parts[0].sees(|_| is_even() && primaries() == led());
        });
        let mut written = 0;
        while !balancing.is_finished() {
            stores.iter().for_each(|store| append(store, written, 1));
            written += 1;
            std::thread::sleep(Duration::from_millis(200));
        }
        written
    });
    for folder in FOLDERS {
        assert_eq!(
            open(&parts[2], folder).journal("orders").last_sequence(),
            written
        );
    }
}
