//! Membership packets, in both format versions that the release reads.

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

/// Returns the format versions that the release reads.
fn versions() -> Versions {
    Versions::up_to(2)
}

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
            versions: Versions::up_to(version),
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
        versions: versions(),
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
fn packets_encode_and_decode_as_in_the_release() {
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

/// A current membership state machine receives a ping from a released member.
#[test]
fn reply_to_a_released_member_uses_a_version_it_supports() {
    for (name, newest) in [("ping", 2), ("ping in version 1", 1)] {
        let (_, ping) = all().into_iter().find(|(other, _)| *other == name).unwrap();
        let mut writer = PacketWriter::new(&ping.header, &ping.body, 1400);
        // The sender includes its own record, as every member does on first contact.
        let news = all().into_iter().find(|(other, _)| *other == "updates");
        let (_, news) = news.unwrap();
        let mut introduction = news.updates[0].clone();
        introduction.name = who("a");
        introduction.boot = BootUid(1);
        let record = introduction.record.as_mut().map(Arc::make_mut);
        record.unwrap().versions = Versions::up_to(newest);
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
        let mut answers = Vec::new();
        while let Some(transmit) = machine.poll_transmit() {
            let read = Versions::up_to(newest);
            answers.push(Packet::decode_in(read, &transmit.bytes).expect(name).body);
        }
        assert!(
            answers.contains(&Body::Ack { seq: 1000 }),
            "{name}: {answers:?}"
        );
    }
}
