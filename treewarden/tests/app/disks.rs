//! Full and hanging disks. A single process uses a small file system in a private mount namespace,
//! and a cluster uses simulated disks.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command as Program;

use serde::{Deserialize, Serialize};
use treewarden::app::{Admin, App, CallError, Context, DurableEntity, Entities, EntityRef, Stored};
use treewarden::runtime::Failure;
use treewarden::testkit::{NodeFault, TestCluster, TestClusterBuilder};
use treewarden_test_support::{skip, temp_dir, until, until_async};

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "uploads", version = 1)]
struct Uploads(u64);

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "uploaded", version = 1)]
struct Uploaded(String);

#[derive(Serialize, Deserialize)]
enum Command {
    Upload(usize),
    Count,
    Delete,
}

impl DurableEntity for Uploads {
    const NAME: &'static str = "uploads";
    type Key = u64;
    type Command = Command;
    type Event = Uploaded;
    type Client = EntityRef<Self>;

    fn apply(&mut self, _: &Uploaded) {
        self.0 += 1;
    }

    async fn handle(&self, command: Command, cx: &mut Context<Self>) -> Result<(), Failure> {
        match command {
            Command::Upload(bytes) => cx.persist(Uploaded("x".repeat(bytes))),
            Command::Count => {}
            Command::Delete => cx.delete(),
        }
        cx.reply(&self.0);
        Ok(())
    }
}

type Service = TestCluster<(Entities<Uploads>, Admin)>;

fn build(app: &mut App) -> Result<(Entities<Uploads>, Admin), Failure> {
    Ok((app.entities()?, app.admin()))
}

/// Returns the number of uploads before the command.
async fn call(app: &Service, key: u64, command: Command) -> Result<u64, CallError> {
    app.node(0).0.of(key).call(command).await
}

fn reports(app: &Service, node: usize, reason: &str) -> bool {
    let problems = app.system(node).health().read();
    problems
        .iter()
        .any(|it| it.component == "disk/test" && it.reason == reason)
}

fn metric(app: &Service, node: usize, name: &str) -> Option<f64> {
    let families = app.system(node).metrics().read();
    Some(families.iter().find(|it| it.name == name)?.samples[0].value)
}

/// The size of a real disk, and of a simulated one.
const REAL: usize = 128 << 20;
const SIMULATED: usize = 64 << 20;

/// Runs the current test again with a small disk. Returns the disk in that process.
fn small_disk() -> Option<PathBuf> {
    const ROOT: &str = "TREEWARDEN_SMALL_DISK";
    if let Some(root) = std::env::var_os(ROOT) {
        return Some(root.into());
    }
    let mount = format!(r#"mount -t tmpfs -o size={REAL} none "$0" && exec "$@""#);
    let root = temp_dir();
    let mounted = || {
        let mut program = Program::new("unshare");
        program
            .args(["--mount", "sh", "-c", &mount])
            .arg(root.path());
        program
    };
    if !mounted()
        .arg("true")
        .output()
        .is_ok_and(|it| it.status.success())
    {
        skip("`unshare`, and permission to mount a tmpfs");
        return None;
    }
    let mut test = mounted();
    test.arg(std::env::current_exe().unwrap())
        .env(ROOT, root.path());
    test.args(["--exact", std::thread::current().name().unwrap()]);
    let output = String::from_utf8(test.output().unwrap().stdout).unwrap();
    assert!(output.contains("1 passed"), "{output}");
    None
}

async fn start_on(disk: &Path) -> Service {
    let dir = disk.join("data");
    start(TestClusterBuilder::new(1).configure(move |config| config.data_dir(&dir))).await
}

async fn start_cluster() -> Service {
    start(TestClusterBuilder::new(3).disk_size(SIMULATED as u64)).await
}

async fn start(builder: TestClusterBuilder) -> Service {
    let app = builder.start(build).await.unwrap();
    for node in app.running() {
        until("a reserve", || {
            metric(&app, node, "disk_reserve_bytes") > Some(0.0)
        })
        .await;
    }
    app
}

fn fill(disk: &Path) {
    let filler = File::options()
        .create(true)
        .append(true)
        .open(disk.join("filler"));
    let mut filler = filler.unwrap();
    while filler.write_all(&[0; 64 << 10]).is_ok() {}
}

async fn full_service_restarts_deletes_and_purges(
    mut app: Service,
    disk_size: usize,
    fill: &dyn Fn(&mut Service),
) {
    const KEYS: u64 = 32;
    let nodes = app.running().len();
    for key in 0..KEYS {
        call(&app, key, Command::Upload(disk_size / 128))
            .await
            .unwrap();
    }
    fill(&mut app);
    for is_restarted in [false, true] {
        if is_restarted {
            (0..nodes).for_each(|node| app.kill(node));
            for node in 0..nodes {
                app.restart(node).await.unwrap();
            }
        }
        for node in 0..nodes {
            until("a report", || reports(&app, node, "the disk is full")).await;
            assert_eq!(metric(&app, node, "disk_writable"), Some(0.0));
        }
        until_async("a rejection", async || {
            let result = call(&app, KEYS, Command::Upload(1)).await;
            matches!(result, Err(CallError::Busy(why)) if why.contains("the disk is full"))
        })
        .await;
        for key in 0..KEYS {
            until_async("a read", async || {
                call(&app, key, Command::Count).await == Ok(1)
            })
            .await;
        }
    }
    for key in 2..KEYS {
        call(&app, key, Command::Delete).await.unwrap();
    }
    app.node(0).1.purge().await.unwrap();
    until_async("a write", async || {
        call(&app, 0, Command::Upload(1)).await == Ok(1)
    })
    .await;
    assert_eq!(call(&app, 1, Command::Count).await, Ok(1));
}

#[tokio::test]
async fn full_process_restarts_deletes_and_purges() {
    if let Some(disk) = small_disk() {
        full_service_restarts_deletes_and_purges(start_on(&disk).await, REAL, &|_| fill(&disk))
            .await;
    }
}

#[test]
fn full_cluster_restarts_deletes_and_purges() {
    crate::app::simulate_small(async || {
        let fill =
            |app: &mut Service| (0..3).for_each(|node| app.inject(node, NodeFault::DiskFull));
        full_service_restarts_deletes_and_purges(start_cluster().await, SIMULATED, &fill).await;
    });
}

#[tokio::test]
async fn process_starts_after_another_program_took_the_released_space() {
    let Some(disk) = small_disk() else {
        return;
    };
    let mut app = start_on(&disk).await;
    call(&app, 0, Command::Upload(1)).await.unwrap();
    fill(&disk);
    until("a report", || reports(&app, 0, "the disk is full")).await;
    app.stop(0).await;
    fill(&disk);
    app.restart(0).await.unwrap();
    assert_eq!(call(&app, 0, Command::Delete).await, Ok(1));
}

#[test]
fn full_node_gives_up_its_work_and_gets_it_back() {
    crate::app::simulate_small(async || {
        const KEYS: u64 = 24;
        let mut app = TestCluster::start(3, build).await.unwrap();
        let leads = |app: &Service, node, name| metric(app, node, name) != Some(0.0);
        let full = (0..3)
            .find(|&node| leads(&app, node, "consensus_leading"))
            .unwrap();
        let owns = |app: &Service| (0..KEYS).any(|key| app.owner(key) == Some(full));
        let mut round = 0;
        until_async("the handover", async || {
            for key in 0..KEYS {
                app.inject(full, NodeFault::DiskFull);
                assert_eq!(call(&app, key, Command::Upload(1)).await, Ok(round));
            }
            round += 1;
            !owns(&app)
                && !leads(&app, full, "volumes_led")
                && !leads(&app, full, "consensus_leading")
        })
        .await;
        app.repair(full).await.unwrap();
        until("the return", || {
            owns(&app) && leads(&app, full, "volumes_led")
        })
        .await;
    });
}

#[tokio::test]
async fn process_is_unready_while_its_disk_hangs() {
    let app = TestCluster::start(1, build).await.unwrap();
    // Opening a named pipe blocks until it has a reader.
    let (pipe, probe) = (
        app.data_dir(0).join("pipe"),
        app.data_dir(0).join("disk.probe"),
    );
    assert!(
        Program::new("mkfifo")
            .arg(&pipe)
            .status()
            .unwrap()
            .success()
    );
    fs::rename(pipe, &probe).unwrap();
    until("a report", || reports(&app, 0, "the disk hangs")).await;
    assert!(!app.system(0).health().is_ready());

    // A pipe cannot be synced.
    let _reader = File::open(&probe).unwrap();
    until("a report", || reports(&app, 0, "the disk returns errors")).await;
    fs::remove_file(probe).unwrap();
    until("readiness", || app.system(0).health().is_ready()).await;
}

async fn service_recovers_from_its_own_data(app: Service, disk_size: usize) {
    let mut keys = 0;
    until_async("a full disk", async || {
        let result = call(&app, keys, Command::Upload(disk_size / 256)).await;
        keys += u64::from(result.is_ok());
        matches!(result, Err(CallError::Busy(_))) && reports(&app, 0, "the disk is full")
    })
    .await;
    // Deleting the newest data is the hard case, because a purge first copies the oldest.
    for key in keys / 2..keys {
        until_async("a deletion", async || {
            call(&app, key, Command::Delete).await.is_ok()
        })
        .await;
    }
    app.node(0).1.purge().await.unwrap();
    until_async("a write", async || {
        call(&app, 0, Command::Upload(1)).await == Ok(1)
    })
    .await;
}

#[tokio::test]
async fn process_that_filled_its_disk_recovers_by_deleting() {
    if let Some(disk) = small_disk() {
        service_recovers_from_its_own_data(start_on(&disk).await, REAL).await;
    }
}

#[test]
fn cluster_that_filled_its_disks_recovers_by_deleting() {
    crate::app::simulate_small(async || {
        service_recovers_from_its_own_data(start_cluster().await, SIMULATED).await;
    });
}
