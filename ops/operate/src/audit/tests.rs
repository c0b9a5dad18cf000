//! Tests of the audit rules: each risk is found at its threshold, and a safe setup has no findings.

use std::time::{Duration, UNIX_EPOCH};

use super::{
    inventory::{
        Backup, Call, Child, Deployment, Group, Inventory, Load, Member, Reports, Seeds, Singleton,
        Team,
    },
    *,
};

const DAY: Duration = Duration::from_secs(24 * 3600);
const HOUR: Duration = Duration::from_secs(3600);
const SECOND: Duration = Duration::from_secs(1);

/// Returns each finding as `Name path`.
fn found(inventory: &Inventory) -> Vec<String> {
    let findings = Audit::of(inventory).findings.into_iter();
    findings
        .map(|finding| format!("{} {}", finding.rule.name, finding.path))
        .collect()
}

fn reason(inventory: &Inventory, name: &str) -> String {
    let mut findings = Audit::of(inventory).findings.into_iter();
    let finding = findings.find(|finding| finding.rule.name == name);
    finding.map(|finding| finding.reason).unwrap_or_default()
}

fn call(from: &str, to: &str, timeout: u32, attempts: u64) -> Call {
    Call {
        from: from.into(),
        to: to.into(),
        timeout: (timeout > 0).then_some(timeout * SECOND),
        attempts,
        has_budget: false,
    }
}

fn member(name: &str, zone: &str, host: &str, roles: &[&str]) -> Member {
    Member {
        name: name.into(),
        host: host.into(),
        zone: zone.into(),
        roles: roles.iter().map(|role| (*role).into()).collect(),
        certificate_ends: None,
    }
}

fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).into()).collect()
}

/// Returns a cluster in three zones that has no findings.
fn clean() -> Inventory {
    let now = UNIX_EPOCH + 20_000 * DAY;
    let ends = |member: Member, days: u32| Member {
        certificate_ends: Some(now + days * DAY),
        ..member
    };
    Inventory {
        now,
        core: vec!["/app/carts".into()],
        children: vec![Child {
            path: "/app/carts".into(),
            crashes: Some(10),
            is_task: false,
            is_unbounded: false,
            is_watched: true,
            start_timeout: Some(SECOND),
            stop_time: Some(29 * SECOND),
        }],
        teams: vec![Team {
            path: "/app/mail".into(),
            workers: 2,
        }],
        calls: vec![
            call("/edge", "/app/carts", 10, 3),
            call("/app/carts/7", "card provider", 10, 1),
        ],
        members: vec![
            ends(member("a", "x", "1", &["jobs"]), 31),
            ends(member("b", "y", "2", &["jobs"]), 32),
            ends(member("c", "z", "3", &[]), 33),
        ],
        seeds: Some(Seeds {
            fixed: 2,
            looks_up: false,
        }),
        voters: names(&["a", "b", "c"]),
        groups: vec![Group {
            path: "group/workers".into(),
            nodes: names(&["a", "a", "b"]),
        }],
        singletons: vec![Singleton {
            path: "singleton/cron".into(),
            role: "jobs".into(),
        }],
        backups: vec![Backup {
            path: "backup/orders".into(),
            place: "/mnt".into(),
            newest: Some(now - DAY),
            drilled: Some(now - 30 * DAY),
        }],
        loads: vec![Load {
            path: "node".into(),
            percent: 53,
        }],
        reports: vec![Reports {
            path: "reports".into(),
            place: "/mnt".into(),
            game_day: Some(now - 100 * DAY),
        }],
        public_dashboards: Vec::new(),
        has_self_renewal: false,
        deployment: Some(Deployment {
            grace: Some(30 * SECOND),
            killed_after: Some(11 * SECOND),
            left_alone_after: Some(10 * SECOND),
            is_killed_unready: false,
        }),
    }
}

/// Returns the `clean` cluster with one change.
fn with(change: impl FnOnce(&mut Inventory)) -> Inventory {
    let mut inventory = clean();
    change(&mut inventory);
    inventory
}

#[test]
fn clean_or_empty_setup_has_no_findings() {
    assert_eq!(found(&clean()), Vec::<String>::new());
    assert_eq!(found(&Inventory::default()), Vec::<String>::new());
}

#[test]
fn each_risk_triggers_only_its_own_rule() {
    type Change = fn(&mut Inventory);
    let weak: [(&str, Change); 31] = [
        ("LowIntensity /app", |inventory| {
            inventory.children[0].is_task = true;
            inventory.children[0].crashes = Some(9);
        }),
        ("OpenDashboard dashboard", |inventory| {
            inventory.public_dashboards.push("0.0.0.0:9465".into());
        }),
        ("CrashesEndAll /app/carts", |inventory| {
            inventory.children[0].crashes = Some(9);
        }),
        ("NoBound /app/carts", |inventory| {
            inventory.children[0].is_unbounded = true
        }),
        ("NoBudget /app/carts", |inventory| {
            inventory.children[0].is_watched = false
        }),
        ("NoStartTimeout /app/carts", |inventory| {
            inventory.children[0].start_timeout = None;
        }),
        ("OneWorker /app/mail", |inventory| {
            inventory.teams[0].workers = 1
        }),
        ("NoDeadline /edge", |inventory| {
            inventory.calls[0].timeout = None
        }),
        ("WaitsTooLong /app/carts/7", |inventory| {
            inventory.calls[0].timeout = Some(9 * SECOND);
        }),
        ("RetriesMultiply /app/carts/7", |inventory| {
            inventory.calls[1].attempts = 2
        }),
        ("OneNode group/workers", |inventory| {
            inventory.groups[0].nodes = names(&["a", "a"]);
        }),
        ("OneZone group/workers", |inventory| {
            inventory.members[1].zone = "x".into()
        }),
        ("NoSuccessor singleton/cron", |inventory| {
            inventory.members[1].roles.clear()
        }),
        ("OneSeed node", |inventory| {
            inventory.seeds = Some(Seeds {
                fixed: 1,
                looks_up: false,
            });
        }),
        ("CertificateEnds node", |inventory| {
            inventory.members[0].certificate_ends = Some(inventory.now + 30 * DAY);
        }),
        ("CertificateEnds node", |inventory| {
            inventory.members[0].certificate_ends = Some(inventory.now - DAY);
        }),
        ("CertificatesTogether certificates", |inventory| {
            inventory.members[2].certificate_ends = Some(inventory.now + 32 * DAY + 11 * HOUR);
        }),
        ("NoHeadroom node", |inventory| {
            inventory.loads[0].percent = 54
        }),
        ("NoGameDay reports", |inventory| {
            inventory.reports[0].game_day = None
        }),
        ("NoGameDay reports", |inventory| {
            inventory.reports[0].game_day = Some(inventory.now - 101 * DAY);
        }),
        ("FewVoters voters", |inventory| {
            inventory.voters = names(&["a"])
        }),
        ("FewVoters voters", |inventory| {
            inventory.voters = names(&["a", "b"])
        }),
        ("VotersTogether voters", |inventory| {
            inventory
                .members
                .iter_mut()
                .for_each(|member| member.host = "1".into());
        }),
        ("VotersTogether voters", |inventory| {
            inventory.members.push(member("d", "w", "4", &[]));
            inventory.members[..3]
                .iter_mut()
                .for_each(|member| member.zone = "x".into());
            inventory.groups.clear();
        }),
        ("BackupUnproven backup/orders", |inventory| {
            inventory.backups[0].drilled = Some(inventory.now - 31 * DAY);
        }),
        ("BackupUnproven backup/orders", |inventory| {
            inventory.backups[0].drilled = None;
        }),
        ("BackupOld backup/orders", |inventory| {
            inventory.backups[0].newest = Some(inventory.now - 3 * DAY);
        }),
        ("BackupOld backup/orders", |inventory| {
            inventory.backups[0].newest = None
        }),
        ("ShortGrace /app/carts", |inventory| {
            inventory.children[0].stop_time = Some(30 * SECOND);
        }),
        ("StrictLiveness deployment", |inventory| {
            let deployment = inventory.deployment.as_mut();
            deployment.expect("it is known").killed_after = Some(10 * SECOND);
        }),
        ("StrictLiveness deployment", |inventory| {
            let deployment = inventory.deployment.as_mut();
            deployment.expect("it is known").is_killed_unready = true;
        }),
    ];
    for (expected, change) in weak {
        assert_eq!(found(&with(change)), [expected]);
    }
    let never = rules()
        .iter()
        .filter(|rule| !weak.iter().any(|(name, _)| name.starts_with(rule.name)));
    assert_eq!(never.map(|rule| rule.name).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn nested_retries_multiply_unless_they_have_a_budget() {
    let mut inventory = Inventory {
        calls: vec![
            call("/edge", "/api", 9, 3),
            call("/api", "/carts", 9, 1),
            call("/carts/7", "/db", 9, 4),
            // A cycle of calls must not cause an endless search.
            call("/db", "/api", 9, 1),
        ],
        ..Inventory::default()
    };
    assert_eq!(
        reason(&inventory, "RetriesMultiply"),
        "one request can become 12 calls of /db: /edge tries 3 times, /carts/7 tries 4 times"
    );
    inventory.calls[2].has_budget = true;
    assert_eq!(found(&inventory), [""; 0]);
}

#[test]
fn certificates_may_expire_together_if_a_majority_remains() {
    let five = |ends: [u32; 5]| {
        with(|inventory| {
            let now = inventory.now;
            inventory.groups.clear();
            let named = |(number, days): (usize, u32)| Member {
                certificate_ends: Some(now + days * DAY),
                ..member(&number.to_string(), "", "", &["jobs"])
            };
            inventory.members = ends.into_iter().enumerate().map(named).collect();
        })
    };
    assert_eq!(found(&five([60, 60, 70, 80, 90])), [""; 0]);
    let three = five([60, 70, 70, 80, 70]);
    assert_eq!(
        reason(&three, "CertificatesTogether"),
        "the certificates of 3 of 5 nodes expire within 12 hours of each other, in 70 days"
    );
    // A member with an unknown expiry date does not contribute to a finding.
    let mut unknown = three;
    unknown.members[1].certificate_ends = None;
    assert_eq!(found(&unknown), [""; 0]);
}

#[test]
fn headroom_accounts_for_the_load_of_a_lost_node() {
    let two = with(|inventory| {
        inventory.members.truncate(2);
        inventory.loads[0].percent = 45;
    });
    assert_eq!(
        reason(&two, "NoHeadroom"),
        "it is up to 45 % busy; without one of the 2 nodes it would be 90 %"
    );
}

#[test]
fn single_node_and_unknown_zones_cause_no_findings() {
    let alone = with(|inventory| {
        inventory.members.truncate(1);
        inventory.voters.clear();
        inventory.singletons.clear();
        inventory.groups[0].nodes = names(&["a"]);
        inventory.seeds = Some(Seeds {
            fixed: 1,
            looks_up: false,
        });
    });
    assert_eq!(found(&alone), [""; 0]);
    let without_zones = with(|inventory| {
        inventory
            .members
            .iter_mut()
            .for_each(|member| member.zone.clear())
    });
    assert_eq!(found(&without_zones), [""; 0]);
}

#[test]
fn findings_are_sorted_by_risk_and_the_excess_is_counted() {
    let inventory = with(|inventory| {
        inventory.teams[0].workers = 1;
        inventory.children = (0..60)
            .map(|number| Child {
                path: format!("/app/{number}"),
                is_unbounded: true,
                ..Child::default()
            })
            .collect();
    });
    let audit = Audit::of(&inventory);
    assert_eq!((audit.findings.len(), audit.left_out), (51, 10));
    assert_eq!(audit.findings[0].rule.risk, Risk::High);
    assert_eq!(audit.findings[50].rule.name, "OneWorker");
}
