//! Membership packets, in both format versions.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use treewarden_cluster::{
    membership::{
        BootUid, Claim, Config, DownReason, Identity, Machine, Metadata, NodeId, NodeName, Notice,
        Record, Update,
        wire::{BUCKETS, Body, Header, Packet, PacketWriter, Phase, Versions},
    },
    partition::KeepMajority,
};

use super::recording::Recording;

fn who(name: &str) -> NodeName {
    NodeName::new(name).unwrap()
}

fn id(name: &str, boot: u64) -> NodeId {
    let name = who(name);
    let boot = BootUid(boot);
    NodeId { name, boot }
}

fn packet(version: u8, body: Body) -> Packet {
    Packet {
        header: Header {
            version,
            versions: match version {
                1 => Versions::FIRST,
                _ => Versions::SUPPORTED,
            },
            from: id("a", 1),
            phase: Phase::Up,
            introduce: false,
            quorate: true,
            digest: 0x0403_0201,
        },
        body,
        updates: Vec::new(),
        notices: Vec::new(),
    }
}

fn update(claim: Claim) -> Update {
    Update {
        name: who("c"),
        boot: BootUid(3),
        incarnation: 300,
        claim,
        record: None,
        unknown: Box::default(),
    }
}

/// Returns named examples of the packets that a member can send.
fn all() -> Vec<(&'static str, Packet)> {
    let seq = 1000;
    let mut buckets = Box::new([0; BUCKETS]);
    buckets[1] = 7;
    let target = id("b", 2);
    let bodies = [
        ("ping", Body::Ping { seq }),
        ("ack", Body::Ack { seq }),
        (
            "ping request",
            Body::PingRequest {
                seq,
                target,
                nack_after_ms: 400,
            },
        ),
        ("nack", Body::Nack { seq }),
        ("relayed ack", Body::RelayedAck { seq }),
        ("gossip", Body::Gossip),
        ("sync request", Body::SyncRequest { buckets }),
        (
            "sync reply",
            Body::SyncReply {
                differing: 0b101,
                digests: vec![8, 9],
                more: true,
            },
        ),
    ];
    let mut all: Vec<_> = bodies
        .into_iter()
        .map(|(name, body)| (name, packet(2, body)))
        .collect();
    all.push(("ping in version 1", packet(1, Body::Ping { seq })));

    let mut leaving = packet(2, Body::Gossip);
    leaving.header.phase = Phase::Leaving;
    leaving.header.quorate = false;
    all.push(("from one that leaves", leaving));
    let mut downed = packet(2, Body::Ping { seq });
    downed.header.phase = Phase::Downed;
    downed.header.introduce = true;
    all.push(("from one that is down", downed));

    let accuser = who("b");
    let down = |reason| Claim::Down {
        reason,
        decider: who("b"),
    };
    let claims = [
        Claim::Suspect {
            accuser: accuser.clone(),
        },
        Claim::Unreachable { accuser },
        down(DownReason::Left),
        down(DownReason::Policy),
        down(DownReason::Operator),
        down(DownReason::Replaced),
    ];
    let mut joined = update(Claim::Alive);
    joined.record = Some(Arc::new(Record {
        version: 4,
        addr: "10.0.0.3:7946".parse().unwrap(),
        metadata: Metadata {
            stream_addr: Some("[2001:db8::3]:7947".parse().unwrap()),
            health_percent: 60,
            zone: "north".into(),
            roles: vec!["web".into(), "jobs".into()],
            values: BTreeMap::from([("cordon".into(), "disk".into())]),
        },
        versions: Versions::SUPPORTED,
        unknown: Box::default(),
    }));
    for (version, name) in [(1, "updates in version 1"), (2, "updates")] {
        let mut news = packet(version, Body::Gossip);
        news.updates = [joined.clone()]
            .into_iter()
            .chain(claims.iter().cloned().map(update))
            .collect();
        all.push((name, news));
    }

    let mut notices = packet(2, Body::Gossip);
    notices.notices = vec![Notice {
        origin: id("c", 3),
        number: 200,
        name: "cache".into(),
        payload: b"void"[..].into(),
        unknown: Box::default(),
    }];
    all.push(("notices", notices));
    all
}

#[test]
fn packets_match_their_recording() {
    let mut recording = Recording::of("packets");
    for (name, meant) in all() {
        let mut writer = PacketWriter::new(&meant.header, &meant.body, 1400);
        assert!(
            meant.updates.iter().all(|update| writer.push(update)),
            "{name}"
        );
        assert!(
            meant
                .notices
                .iter()
                .all(|notice| writer.push_notice(notice)),
            "{name}"
        );
        let recorded = recording.expect(name, &writer.finish());
        assert_eq!(Packet::decode(&recorded), Ok(meant), "{name}");
    }
}

/// A member that knows nothing of its seed pings it in version 1, and announces both versions.
#[test]
fn ping_in_version_1_is_answered_in_the_newest_common_version() {
    let mut ping = packet(1, Body::Ping { seq: 1000 });
    ping.header.versions = Versions::SUPPORTED;
    let mut writer = PacketWriter::new(&ping.header, &ping.body, 1400);

    // The sender includes its own record, as every member does on first contact.
    let news = all().into_iter().find(|(name, _)| *name == "updates");
    let mut introduction = news.unwrap().1.updates.remove(0);
    introduction.name = who("a");
    introduction.boot = BootUid(1);
    assert!(writer.push(&introduction));

    let now = Duration::from_secs(1);
    let identity = Identity {
        id: id("b", 2),
        addr: "10.0.0.2:7946".parse().unwrap(),
        metadata: Metadata::default(),
    };
    let policy = Box::new(KeepMajority::new(now));
    let mut machine = Machine::new(now, Config::lan(), identity, policy, 1).unwrap();
    let from = "10.0.0.3:7946".parse().unwrap();
    machine.handle_packet(now, from, &writer.finish()).unwrap();

    let mut answers = std::iter::from_fn(|| machine.poll_transmit())
        .map(|transmit| Packet::decode(&transmit.bytes).unwrap());
    let ack = answers.find(|answer| answer.body == Body::Ack { seq: 1000 });
    let header = ack.expect("an ack").header;
    assert_eq!((header.version, header.versions), (2, Versions::SUPPORTED));
}
