//! Tests of the handshake, address validation and replay protection.

use super::*;

const NOW: Duration = Duration::from_secs(1);

fn addr(port: u16) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], port))
}

fn key(byte: u8) -> Key {
    Key::from_bytes([byte; 32])
}

fn sessions_with(cluster: &str, boot: u64, key_byte: u8) -> SecureSessions {
    let mut rng = crate::swim::Rng::new(boot);
    let entropy = Box::new(move |bytes: &mut [u8]| bytes.fill_with(|| rng.next_u64() as u8));
    SecureSessions::new(
        cluster,
        BootUid(boot),
        Keyring::new(key(key_byte)),
        entropy,
        8,
    )
}

fn sessions(boot: u64) -> SecureSessions {
    sessions_with("c", boot, 1)
}

/// Exchanges datagrams until neither side responds, and returns the payloads that `b` received.
fn converse(a: &mut SecureSessions, b: &mut SecureSessions, first: Vec<u8>) -> Vec<Vec<u8>> {
    let mut to_b = vec![first];
    let mut to_a = Vec::new();
    let mut arrived = Vec::new();
    while !to_b.is_empty() || !to_a.is_empty() {
        for datagram in std::mem::take(&mut to_b) {
            match b.open(NOW, addr(1), &datagram) {
                Ok(Opened::Payload(payload)) => arrived.push(payload),
                Ok(Opened::Answer(answers)) => to_a.extend(answers),
                Err((_, answer)) => to_a.extend(answer),
            }
        }
        for datagram in std::mem::take(&mut to_a) {
            match a.open(NOW, addr(2), &datagram) {
                Ok(Opened::Payload(_)) => {}
                Ok(Opened::Answer(answers)) => to_b.extend(answers),
                Err((_, answer)) => to_b.extend(answer),
            }
        }
    }
    arrived
}

fn acquainted() -> (SecureSessions, SecureSessions) {
    let mut a = sessions(10);
    let mut b = sessions(20);
    let hello = a.seal(NOW, addr(2), b"first".to_vec());
    assert_eq!(converse(&mut a, &mut b, hello), [b"first".to_vec()]);
    (a, b)
}

#[test]
fn a_payload_arrives_after_a_challenge() {
    let (mut a, mut b) = acquainted();
    let back = b.seal(NOW, addr(1), b"back".to_vec());
    assert_eq!(
        a.open(NOW, addr(2), &back),
        Ok(Opened::Payload(b"back".to_vec()))
    );
    let plain = a.seal(NOW, addr(2), b"second".to_vec());
    assert_eq!(
        plain.len() + COOKIE_BYTES,
        crate::datagram::OVERHEAD_BYTES_MAX + b"second".len(),
        "the cookie is no longer sent"
    );
    assert_eq!(
        b.open(NOW, addr(1), &plain),
        Ok(Opened::Payload(b"second".to_vec()))
    );
}

#[test]
fn a_replayed_datagram_is_counted_and_ignored() {
    let (mut a, mut b) = acquainted();
    let datagram = a.seal(NOW, addr(2), b"once".to_vec());
    assert!(matches!(
        b.open(NOW, addr(1), &datagram),
        Ok(Opened::Payload(_))
    ));
    assert_eq!(
        b.open(NOW, addr(1), &datagram),
        Err((Refusal::Replayed, None))
    );
    assert_eq!(b.refusals().replayed, 1);
}

#[test]
fn wrong_key_or_cluster_name_is_rejected() {
    let mut b = sessions(20);
    for mut stranger in [sessions_with("c", 10, 2), sessions_with("d", 10, 1)] {
        let hello = stranger.seal(NOW, addr(2), b"x".to_vec());
        assert_eq!(
            b.open(NOW, addr(1), &hello),
            Err((Refusal::Unauthentic, None))
        );
    }
    assert_eq!(b.refusals().unauthentic, 2);
}

#[test]
fn a_changed_bit_anywhere_is_noticed() {
    let (mut a, mut b) = acquainted();
    let datagram = a.seal(NOW, addr(2), b"whole".to_vec());
    for position in 0..datagram.len() {
        let mut changed = datagram.clone();
        changed[position] ^= 1;
        let outcome = b.open(NOW, addr(1), &changed);
        assert!(
            matches!(
                outcome,
                Err((
                    Refusal::Unauthentic | Refusal::Malformed | Refusal::Version,
                    None
                ))
            ),
            "{position}: {outcome:?}"
        );
    }
    for length in 0..datagram.len() {
        assert!(b.open(NOW, addr(1), &datagram[..length]).is_err());
    }
}

#[test]
fn replay_to_a_restarted_receiver_is_rejected() {
    let (mut a, _) = acquainted();
    let recorded = a.seal(NOW, addr(2), vec![7; 60]);
    let mut restarted = sessions(30);
    let outcome = restarted.open(NOW, addr(1), &recorded);
    assert!(
        matches!(outcome, Err((Refusal::Unproven, Some(_)))),
        "{outcome:?}"
    );
    // The challenge informs the sender of the restart, so its next datagram is accepted.
    let (_, answer) = outcome.unwrap_err();
    assert_eq!(
        a.open(NOW, addr(2), &answer.unwrap()),
        Ok(Opened::Answer(vec![]))
    );
    let next = a.seal(NOW, addr(2), b"new".to_vec());
    assert_eq!(
        restarted.open(NOW, addr(1), &next),
        Ok(Opened::Payload(b"new".to_vec()))
    );
}

#[test]
fn replay_to_another_node_or_from_another_address_is_rejected() {
    let (mut a, _) = acquainted();
    let recorded = a.seal(NOW, addr(2), vec![7; 60]);
    let mut c = sessions(40);
    assert!(matches!(
        c.open(NOW, addr(1), &recorded),
        Err((Refusal::Unproven, Some(_)))
    ));
    let (_, mut b) = acquainted();
    assert!(
        b.open(NOW, addr(9), &recorded).is_err(),
        "from another address"
    );
}

#[test]
fn restarted_sender_is_accepted_and_old_proofs_are_rejected() {
    let mut a = sessions(10);
    let mut b = sessions(20);
    let hello = a.seal(NOW, addr(2), b"the first".to_vec());
    let Ok(Opened::Answer(challenge)) = b.open(NOW, addr(1), &hello) else {
        panic!("no challenge")
    };
    let Ok(Opened::Answer(proof)) = a.open(NOW, addr(2), &challenge[0]) else {
        panic!("no proof")
    };
    assert!(matches!(
        b.open(NOW, addr(1), &proof[0]),
        Ok(Opened::Payload(_))
    ));
    a.begin_boot(BootUid(11));
    let hello = a.seal(NOW, addr(2), b"2".to_vec());
    assert_eq!(converse(&mut a, &mut b, hello), [b"2".to_vec()]);
    let Err((Refusal::Replayed, Some(hello))) = b.open(NOW, addr(1), &proof[0]) else {
        panic!("an old proof counts")
    };
    assert!(hello.len() <= proof[0].len());
    // The current boot responds to the hello, and its session continues.
    let Ok(Opened::Answer(challenge)) = a.open(NOW, addr(2), &hello) else {
        panic!("no challenge")
    };
    assert_eq!(
        b.open(NOW, addr(1), &challenge[0]),
        Ok(Opened::Answer(vec![]))
    );
    let next = a.seal(NOW, addr(2), b"3".to_vec());
    assert_eq!(
        b.open(NOW, addr(1), &next),
        Ok(Opened::Payload(b"3".to_vec()))
    );
}

#[test]
fn smaller_boot_can_take_over_its_predecessors_address() {
    let (_, mut b) = acquainted();
    let mut again = sessions(5);
    let first = again.seal(NOW, addr(2), vec![1; 60]);
    assert_eq!(converse(&mut again, &mut b, first), Vec::<Vec<u8>>::new());
    let next = again.seal(NOW, addr(2), b"second".to_vec());
    assert_eq!(
        b.open(NOW, addr(1), &next),
        Ok(Opened::Payload(b"second".to_vec()))
    );
}

#[test]
fn a_host_with_several_addresses_may_answer_from_another_one() {
    let mut a = sessions(10);
    let mut b = sessions(20);
    let hello = a.seal(NOW, addr(2), b"first".to_vec());
    let Ok(Opened::Answer(challenge)) = b.open(NOW, addr(1), &hello) else {
        panic!("no challenge")
    };
    let Ok(Opened::Answer(proof)) = a.open(NOW, addr(3), &challenge[0]) else {
        panic!("the challenge is not understood")
    };
    assert_eq!(
        b.open(NOW, addr(1), &proof[0]),
        Ok(Opened::Payload(b"first".to_vec()))
    );
    // The other address must be validated like any new address.
    let back = b.seal(NOW, addr(1), vec![7; 60]);
    let Err((Refusal::Unproven, Some(challenge))) = a.open(NOW, addr(3), &back) else {
        panic!("an unproven address was believed")
    };
    assert_eq!(b.open(NOW, addr(1), &challenge), Ok(Opened::Answer(vec![])));
    let back = b.seal(NOW, addr(1), b"back".to_vec());
    assert_eq!(
        a.open(NOW, addr(3), &back),
        Ok(Opened::Payload(b"back".to_vec()))
    );
}

#[test]
fn an_unproven_address_gets_no_more_than_it_sent() {
    let (mut a, mut b) = acquainted();
    let back = b.seal(NOW, addr(1), b"back".to_vec());
    assert!(
        a.open(NOW, addr(2), &back).is_ok(),
        "from here on it sends no cookie"
    );
    let hello = sessions(50).seal(NOW, addr(2), vec![0; 1000]);
    let Ok(Opened::Answer(answers)) = b.open(NOW, addr(7), &hello) else {
        panic!("no challenge")
    };
    assert!(answers.iter().map(Vec::len).sum::<usize>() <= hello.len());
    let tiny = a.seal(NOW, addr(2), vec![0; 24]);
    let Err((Refusal::Unproven, Some(answer))) = b.open(NOW, addr(7), &tiny) else {
        panic!("no challenge")
    };
    assert!(answer.len() <= tiny.len());
    let tinier = a.seal(NOW, addr(2), vec![0; 23]);
    assert_eq!(
        b.open(NOW, addr(7), &tinier),
        Err((Refusal::Unproven, None))
    );
}

#[test]
fn unsolicited_challenge_is_rejected() {
    let mut a = sessions(10);
    let mut b = sessions(20);
    let hello = a.seal(NOW, addr(2), b"1".to_vec());
    let Ok(Opened::Answer(challenge)) = b.open(NOW, addr(1), &hello) else {
        panic!("no challenge")
    };
    assert!(a.open(NOW, addr(2), &challenge[0]).is_ok());
    assert_eq!(
        a.open(NOW, addr(2), &challenge[0]),
        Err((Refusal::Unasked, None)),
        "a replay"
    );
    assert_eq!(
        a.open(NOW, addr(3), &challenge[0]),
        Err((Refusal::Unasked, None)),
        "from elsewhere"
    );
}

#[test]
fn keys_rotate_without_a_gap() {
    let (mut a, mut b) = acquainted();
    let talk = |a: &mut SecureSessions, b: &mut SecureSessions| {
        let datagram = a.seal(NOW, addr(2), b"x".to_vec());
        assert!(matches!(
            b.open(NOW, addr(1), &datagram),
            Ok(Opened::Payload(_))
        ));
        let datagram = b.seal(NOW, addr(1), b"y".to_vec());
        assert!(matches!(
            a.open(NOW, addr(2), &datagram),
            Ok(Opened::Payload(_))
        ));
    };
    let new = key(9);
    a.keyring_mut().add(new.clone());
    talk(&mut a, &mut b);
    b.keyring_mut().add(new.clone());
    a.keyring_mut().use_key(&new).unwrap();
    talk(&mut a, &mut b);
    b.keyring_mut().use_key(&new).unwrap();
    a.keyring_mut().remove(&key(1)).unwrap();
    talk(&mut a, &mut b);
    b.keyring_mut().remove(&key(1)).unwrap();
    talk(&mut a, &mut b);
}

#[test]
fn memory_is_bounded_for_any_number_of_peers() {
    let mut a = sessions(10);
    for port in 1..1000 {
        (0..3).for_each(|_| drop(a.seal(NOW, addr(port), vec![0; 10])));
    }
    assert!(a.peers.len() <= 8);
    assert!(
        a.peers
            .values()
            .all(|peer| peer.waiting.len() <= WAITING_MAX)
    );
}

#[test]
fn random_bytes_never_panic() {
    let mut rng = crate::swim::Rng::new(3);
    let mut b = sessions(20);
    for _ in 0..20_000 {
        let mut noise: Vec<u8> = (0..rng.below(200)).map(|_| rng.next_u64() as u8).collect();
        if let Some(first) = noise.first_mut() {
            *first = 0x10 | *first & 3;
        }
        assert!(b.open(NOW, addr(1), &noise).is_err());
    }
}
