//! The frames of links.

use treewarden_cluster::remote::{
    Lane, OpenRefusal, Refusal,
    frame::{
        Decoder, FRAME_BYTES_MAX, Frame, Hello, Nack, NoAnswer, WireContext, WireDelivery,
        WireExit, encode,
    },
};

use super::recording::Recording;

/// Returns the `Hello` of a dialer that offers versions 2 and 3 of the protocol.
pub(crate) fn hello() -> Hello<'static> {
    Hello {
        protocol_min: 2,
        protocol_max: 3,
        cluster: "prod",
        from_name: "a",
        from_boot: 1,
        to_name: "b",
        to_boot: 2,
        link: 1,
        lane: Lane::Data,
        message_bytes_max: 64 << 20,
        challenge: [9; 32],
    }
}

pub(crate) fn bytes_of(frame: &Frame<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode(&mut bytes, frame);
    bytes
}

/// Returns named examples of the frames that a link can carry.
fn all() -> Vec<(String, Frame<'static>)> {
    let context = WireContext {
        remaining_us: Some(1_500_000),
        criticality: 2,
        attempt: 1,
        request_id: 12,
        trace_parent: Some("00-ab-cd-01"),
        delivery: Some(WireDelivery {
            boot: 1 << 60,
            delivery: 4,
            number: 5,
        }),
    };
    let exit = WireExit {
        incarnation: Some(4),
        restart_follows: true,
        missed: 2,
        kind: "failed",
        text: "disk on fire",
    };
    let number = 300;
    let channel = 7;
    let payload = b"payload";
    let frames = [
        ("hello", Frame::Hello(hello())),
        (
            "welcome",
            Frame::Welcome {
                body: &[1, 2, 3],
                proof: &[4; 40],
            },
        ),
        ("confirm", Frame::Confirm { proof: &[5; 40] }),
        (
            "open",
            Frame::Open {
                channel,
                target: "workers/1",
                message: "words",
                version: 3,
            },
        ),
        ("close", Frame::Close { channel }),
        ("closed", Frame::Closed { channel }),
        (
            "tell",
            Frame::Tell {
                channel: 70_000,
                payload,
            },
        ),
        (
            "tell with a context",
            Frame::TellWith {
                channel,
                context: context.clone(),
                payload,
            },
        ),
        (
            "tell without anything in its context",
            Frame::TellWith {
                channel,
                context: WireContext::default(),
                payload,
            },
        ),
        (
            "credit",
            Frame::Credit {
                channel,
                messages: 32,
                bytes: 1 << 40,
            },
        ),
        ("reply", Frame::Reply { number, payload }),
        (
            "monitor",
            Frame::Monitor {
                number,
                target: "workers/1",
            },
        ),
        ("demonitor", Frame::Demonitor { number }),
        (
            "down",
            Frame::Down {
                number,
                exit: exit.clone(),
            },
        ),
        (
            "down for good",
            Frame::Down {
                number,
                exit: WireExit {
                    incarnation: None,
                    ..exit
                },
            },
        ),
        ("ping", Frame::Ping),
        ("goodbye", Frame::Goodbye),
        (
            "tell begin",
            Frame::TellBegin {
                channel,
                bytes: 1 << 20,
                context: Some(context),
            },
        ),
        ("fragment", Frame::Fragment { channel, payload }),
        (
            "reply begin",
            Frame::ReplyBegin {
                number,
                bytes: 1 << 20,
            },
        ),
        ("reply fragment", Frame::ReplyFragment { number, payload }),
    ];
    let refusals =
        Refusal::ALL.map(|reason| (format!("refuse {reason:?}"), Frame::Refuse { reason }));
    let nacks = [
        Nack::Undecodable,
        Nack::Full,
        Nack::TooHeavy,
        Nack::Stopped,
        Nack::Gone,
    ];
    let nacks = nacks.map(|reason| {
        (
            format!("nack {reason:?}"),
            Frame::Nack {
                channel,
                sequence: 9,
                reason,
            },
        )
    });
    let opens = [
        OpenRefusal::UnknownTarget,
        OpenRefusal::WrongType,
        OpenRefusal::WrongVersion { takes: 2 },
        OpenRefusal::TooManyChannels,
    ];
    let opens = opens.map(|reason| {
        (
            format!("open refused {reason:?}"),
            Frame::OpenRefused { channel, reason },
        )
    });
    let errors = [
        NoAnswer::Refused,
        NoAnswer::Expired,
        NoAnswer::Timeout,
        NoAnswer::Dead,
        NoAnswer::CrashedBeforeHandling,
        NoAnswer::CrashedWhileHandling,
        NoAnswer::NoReply,
        NoAnswer::SelfAsk,
        NoAnswer::Disconnected,
        NoAnswer::TooLarge { bytes: 1 << 33 },
    ];
    let errors = errors.map(|error| {
        (
            format!("no answer {error:?}"),
            Frame::ReplyError { number, error },
        )
    });
    let frames = frames.map(|(name, frame)| (name.to_owned(), frame));
    frames
        .into_iter()
        .chain(refusals)
        .chain(nacks)
        .chain(opens)
        .chain(errors)
        .collect()
}

#[test]
fn frames_match_their_recording() {
    let mut recording = Recording::of("frames");
    for (name, meant) in all() {
        let recorded = recording.expect(&name, &bytes_of(&meant));
        let mut decoder = Decoder::new();
        decoder.feed(&recorded);
        assert_eq!(decoder.next(FRAME_BYTES_MAX), Ok(Some(meant)), "{name}");
    }
}

/// These frames have a handwritten encoding, and do not use serde.
#[test]
fn batched_tells_have_their_fixed_bytes() {
    let frame = [
        &[15, 0, 0, 0, 1, 23][..], // length, framing, kind
        &[3, 0],                   // three messages
        &[0xac, 2],                // channel 300
        &[3, b'o', b'n', b'e', 0, 3, b't', b'w', b'o'],
    ]
    .concat();
    let mut decoder = Decoder::new();
    decoder.feed(&frame);
    let Ok(Some(read)) = decoder.next(FRAME_BYTES_MAX) else {
        panic!("it cannot be read");
    };
    let Frame::Tells { channel, messages } = &read else {
        panic!("it is read as {read:?}");
    };
    assert_eq!(
        (*channel, messages.iter().collect::<Vec<_>>()),
        (300, vec![&b"one"[..], b"", b"two"])
    );
    assert_eq!(bytes_of(&read), frame);
}
