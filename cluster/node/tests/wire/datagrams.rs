//! Encrypted datagrams and stream packets. Constants replace the random bytes, so the output is
//! deterministic.

use std::{net::SocketAddr, time::Duration};

use treewarden_cluster::{
    datagram::{
        Key, Keyring, NONCE_BYTES, Opened, SecureSessions, SecureStream, opening, read_opening,
    },
    membership::BootUid,
};

use super::recording::Recording;

fn keyring() -> Keyring {
    Keyring::new(Key::from_bytes([1; 32]))
}

fn courier(boot: u64) -> SecureSessions {
    SecureSessions::new(
        "prod",
        BootUid(boot),
        keyring(),
        Box::new(|bytes| bytes.fill(7)),
        8,
    )
}

/// Covers the handshake and a session. Each end decrypts the other's recorded datagrams.
#[test]
fn encrypted_datagrams_match_their_recording() {
    let mut recording = Recording::of("datagrams");
    let now = Duration::from_secs(1);
    let at_a: SocketAddr = "10.0.0.1:7946".parse().unwrap();
    let at_b: SocketAddr = "10.0.0.2:7946".parse().unwrap();
    let mut a = courier(10);
    let mut b = courier(20);
    let answer = |opened| match opened {
        Ok(Opened::Answer(mut answers)) if answers.len() == 1 => answers.remove(0),
        other => panic!("an answer was expected, not {other:?}"),
    };
    let payload = |text: &[u8]| Ok(Opened::Payload(text.to_vec()));

    let hello = recording.expect("1 hello", &a.seal(now, at_b, b"ping".to_vec()));
    let challenge = recording.expect("2 challenge", &answer(b.open(now, at_a, &hello)));
    let proof = recording.expect("3 proof", &answer(a.open(now, at_b, &challenge)));
    assert_eq!(b.open(now, at_a, &proof), payload(b"ping"));
    let ack = recording.expect("4 payload", &b.seal(now, at_a, b"ack".to_vec()));
    assert_eq!(a.open(now, at_b, &ack), payload(b"ack"));
    let next = recording.expect("5 payload", &a.seal(now, at_b, b"next".to_vec()));
    assert_eq!(b.open(now, at_a, &next), payload(b"next"));
}

#[test]
fn encrypted_stream_packets_match_their_recording() {
    let mut recording = Recording::of("stream");
    let callers = [1; NONCE_BYTES];
    let answerers = [2; NONCE_BYTES];
    let words = recording.expect("1 opening", &opening(true, &callers));
    assert_eq!(
        read_opening(words[..].try_into().unwrap(), true),
        Ok(callers)
    );
    let line =
        |is_caller| SecureStream::new(Some(keyring()), "prod", &callers, &answerers, is_caller);
    let mut caller = line(true);
    let mut answerer = line(false);
    for (name, packet) in [("2 first", &b"ping"[..]), ("3 end of turn", b"")] {
        let sealed = recording.expect(name, &caller.seal(packet, [3; 24]));
        assert_eq!(answerer.open(&sealed), Ok(packet.to_vec()));
    }
    let sealed = recording.expect("4 answer", &answerer.seal(b"ack", [3; 24]));
    assert_eq!(caller.open(&sealed), Ok(b"ack".to_vec()));
}
