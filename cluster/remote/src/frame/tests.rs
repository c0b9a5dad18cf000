//! Tests of the frame codec with valid, truncated, extended and corrupted frames.

use super::{
    decoder::{BIG_BYTES, GROWTH_BYTES},
    encoding::decode,
    messages::RUN_MESSAGES_MAX,
    *,
};

const BYTES_MAX: usize = 4096;

/// One frame of each kind.
fn all() -> Vec<Frame<'static>> {
    vec![
        Frame::Hello(Hello {
            protocol_min: 1,
            protocol_max: 2,
            cluster: "cluster",
            from_name: "a",
            from_boot: 1,
            to_name: "b",
            to_boot: u64::MAX,
            link: 300,
            lane: Lane::Bulk,
            message_bytes_max: 1 << 24,
            challenge: [9; 32],
        }),
        Frame::Welcome {
            body: &[1, 2, 3],
            proof: &[4; 40],
        },
        Frame::Confirm { proof: &[5; 40] },
        Frame::Refuse {
            reason: Refusal::WrongKey,
        },
        Frame::Open {
            channel: 7,
            target: "workers/1",
            message: "words",
            version: 3,
        },
        Frame::Close { channel: 7 },
        Frame::Closed { channel: 7 },
        Frame::Tell {
            channel: 70_000,
            payload: &[0; 100],
        },
        Frame::TellWith {
            channel: 7,
            context: WireContext {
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
            },
            payload: b"payload",
        },
        Frame::Credit {
            channel: 7,
            messages: 32,
            bytes: 1 << 40,
        },
        Frame::Nack {
            channel: 7,
            sequence: 9,
            reason: Nack::Undecodable,
        },
        Frame::OpenRefused {
            channel: 7,
            reason: OpenRefusal::WrongVersion { takes: 2 },
        },
        Frame::Reply {
            number: 5,
            payload: b"answer",
        },
        Frame::ReplyError {
            number: 5,
            error: NoAnswer::TooLarge { bytes: 1 << 33 },
        },
        Frame::Monitor {
            number: 6,
            target: "workers/1",
        },
        Frame::Demonitor { number: 6 },
        Frame::Down {
            number: 6,
            exit: WireExit {
                incarnation: Some(4),
                restart_follows: true,
                missed: 2,
                kind: "failed",
                text: "disk on fire",
            },
        },
        Frame::Ping,
        Frame::Goodbye,
        Frame::TellBegin {
            channel: 3,
            bytes: 100_000,
            context: Some(WireContext {
                remaining_us: Some(5),
                ..WireContext::default()
            }),
        },
        Frame::Fragment {
            channel: 3,
            payload: b"part of a message",
        },
        Frame::ReplyBegin {
            number: 9,
            bytes: 70_000,
        },
        Frame::ReplyFragment {
            number: 9,
            payload: b"part of an answer",
        },
        tells(70_000, &[b"abc", b"", &[7; 200]]),
    ]
}

fn tells(channel: u32, messages: &[&[u8]]) -> Frame<'static> {
    let mut bytes = Vec::new();
    let mut run = Run::begin(&mut bytes, channel);
    for message in messages {
        assert!(run.takes(&bytes, channel, message));
        run.push(&mut bytes, message);
    }
    decode(&bytes.leak()[LENGTH_BYTES..]).unwrap()
}

fn bytes_of(frame: &Frame<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode(&mut bytes, frame);
    bytes
}

fn decoder_with(bytes: &[u8]) -> Decoder {
    let mut decoder = Decoder::new();
    decoder.feed(bytes);
    decoder
}

#[test]
fn every_kind_round_trips_and_keeps_its_number() {
    for (kind, frame) in all().iter().enumerate() {
        let bytes = bytes_of(frame);
        assert_eq!(usize::from(bytes[LENGTH_BYTES + 1]), kind, "{frame:?}");
        let mut decoder = decoder_with(&bytes);
        assert_eq!(decoder.next(BYTES_MAX), Ok(Some(frame.clone())));
        assert_eq!(decoder.next(BYTES_MAX), Ok(None));
    }
    assert_eq!(all().len(), usize::from(KINDS));
}

#[test]
fn frames_decode_from_chunks_of_any_size() {
    let frames = all();
    let stream: Vec<u8> = frames.iter().flat_map(bytes_of).collect();
    for piece in [1, 2, 3, 7, 64, stream.len()] {
        let mut decoder = Decoder::new();
        let mut found = 0;
        for bytes in stream.chunks(piece) {
            decoder.feed(bytes);
            while let Some(frame) = decoder.next(BYTES_MAX).unwrap() {
                assert_eq!(frame, frames[found]);
                found += 1;
            }
        }
        assert_eq!(found, frames.len(), "in pieces of {piece}");
    }
}

/// Returns a mix of small, big and maximum-size payloads, in varying order.
fn of_all_lengths() -> Vec<Vec<u8>> {
    let lengths = [
        BIG_BYTES,
        5,
        5,
        FRAME_BYTES_MAX - 20,
        FRAME_BYTES_MAX - 20,
        BIG_BYTES / 2,
        3 * BIG_BYTES,
        0,
    ];
    let payload = |(n, length)| vec![n; length];
    (0..).zip(lengths).map(payload).collect()
}

fn stream_of(payloads: &[Vec<u8>]) -> Vec<u8> {
    let frame = |payload| {
        bytes_of(&Frame::Tell {
            channel: 1,
            payload,
        })
    };
    payloads.iter().flat_map(|payload| frame(payload)).collect()
}

#[test]
fn big_frames_get_dedicated_buffers_for_any_chunk_size() {
    let payloads = of_all_lengths();
    let stream = stream_of(&payloads);
    for piece in [1, 1000, 2 * BIG_BYTES + 1, 7 * BIG_BYTES, stream.len()] {
        let mut decoder = Decoder::new();
        let mut found = 0;
        let mut kept = Vec::new();
        for bytes in stream.chunks(piece) {
            decoder.feed(bytes);
            while let Some((frame, memory)) = decoder.next_with_memory(FRAME_BYTES_MAX).unwrap() {
                let payload = &payloads[found][..];
                assert_eq!(
                    frame,
                    Frame::Tell {
                        channel: 1,
                        payload
                    }
                );
                if let Some(memory) = memory {
                    assert!(memory.len() >= BIG_BYTES && memory.ends_with(payload));
                    // Keep every second buffer, to check that later frames do not change it.
                    if found % 2 == 0 {
                        kept.push((found, memory.clone()));
                    }
                }
                found += 1;
            }
        }
        assert_eq!(found, payloads.len(), "in pieces of {piece}");
        if piece < BIG_BYTES {
            assert_eq!(kept.len(), 3, "of the long ones");
        }
        assert!(
            kept.iter()
                .all(|(n, memory)| memory.ends_with(&payloads[*n]))
        );
    }
}

#[tokio::test]
async fn read_from_decodes_frames_of_all_sizes_until_eof() {
    let payloads = of_all_lengths();
    let stream = stream_of(&payloads);
    let mut rest = &stream[..];
    let mut decoder = Decoder::new();
    let mut found = 0;
    loop {
        while let Some(frame) = decoder.next(FRAME_BYTES_MAX).unwrap() {
            let payload = &payloads[found][..];
            assert_eq!(
                frame,
                Frame::Tell {
                    channel: 1,
                    payload
                }
            );
            found += 1;
        }
        if decoder.read_from(&mut rest).await.unwrap() == 0 {
            break;
        }
    }
    assert_eq!(found, payloads.len());
    assert!(!decoder.has_part());
}

#[test]
fn big_frame_above_the_limit_is_rejected() {
    let stream = stream_of(&[vec![0; 2 * BIG_BYTES]]);
    let mut decoder = decoder_with(&stream[..100]);
    decoder.feed(&stream[100..]);
    assert!(matches!(
        decoder.next(HANDSHAKE_FRAME_BYTES_MAX),
        Err(FrameError::TooLong { .. })
    ));
}

#[test]
fn truncated_frame_is_incomplete_or_a_typed_error() {
    for frame in all() {
        let bytes = bytes_of(&frame);
        for length in 0..bytes.len() {
            assert_eq!(
                decoder_with(&bytes[..length]).next(BYTES_MAX),
                Ok(None),
                "{frame:?} cut to {length}"
            );
            // Also test the truncated frame with a matching length prefix.
            let Some(body_bytes) = length.checked_sub(LENGTH_BYTES) else {
                continue;
            };
            let mut cut = bytes[..length].to_vec();
            cut[..LENGTH_BYTES].copy_from_slice(&(body_bytes as u32).to_le_bytes());
            let result = decoder_with(&cut).next(BYTES_MAX).map(drop);
            assert!(
                matches!(
                    result,
                    Err(FrameError::TooShort | FrameError::Malformed { .. })
                ),
                "{frame:?} cut to {length}: {result:?}"
            );
        }
    }
}

#[test]
fn trailing_bytes_in_a_frame_are_malformed() {
    for frame in all() {
        let mut bytes = bytes_of(&frame);
        bytes.push(0);
        let length = (bytes.len() - LENGTH_BYTES) as u32;
        bytes[..LENGTH_BYTES].copy_from_slice(&length.to_le_bytes());
        let kind = bytes[LENGTH_BYTES + 1];
        assert_eq!(
            decoder_with(&bytes).next(BYTES_MAX),
            Err(FrameError::Malformed { kind })
        );
    }
}

#[test]
fn excessive_length_is_rejected_before_allocation() {
    for bytes in [BYTES_MAX + 1, 1 << 31, u32::MAX as usize] {
        let mut decoder = decoder_with(&(bytes as u32).to_le_bytes());
        assert_eq!(
            decoder.next(BYTES_MAX),
            Err(FrameError::TooLong {
                bytes,
                bytes_max: BYTES_MAX
            })
        );
    }
    // A large claimed length within the limit allocates only for the bytes that arrive.
    let mut decoder = decoder_with(&(1u32 << 30).to_le_bytes());
    assert_eq!(decoder.next(1 << 30), Ok(None));
    decoder.feed(&[]);
    assert!(decoder.capacity() <= 2 * GROWTH_BYTES);
}

#[test]
fn unknown_kind_or_framing_is_reported() {
    let mut bytes = bytes_of(&Frame::Ping);
    bytes[LENGTH_BYTES + 1] = KINDS;
    assert_eq!(
        decoder_with(&bytes).next(BYTES_MAX),
        Err(FrameError::UnknownKind { kind: KINDS })
    );
    bytes[LENGTH_BYTES] = 9;
    assert_eq!(
        decoder_with(&bytes).next(BYTES_MAX),
        Err(FrameError::Framing { found: 9 })
    );
}

#[test]
fn a_payload_that_claims_to_be_longer_than_its_frame_is_malformed() {
    let mut bytes = bytes_of(&Frame::Tell {
        channel: 1,
        payload: &[0; 3],
    });
    // The length of the payload, after framing, kind and channel.
    bytes[LENGTH_BYTES + 3] = 100;
    assert_eq!(
        decoder_with(&bytes).next(BYTES_MAX),
        Err(FrameError::Malformed { kind: 7 })
    );
}

#[test]
fn batch_yields_its_messages_and_their_sizes() {
    let long = [9; 300];
    for sent in [
        &[&b"a"[..]][..],
        &[b"", b"", b""],
        &[b"abc", &long, b"", b"de"],
    ] {
        let Frame::Tells { channel, messages } = tells(5, sent) else {
            panic!("it is another frame");
        };
        assert_eq!((channel, messages.count()), (5, sent.len()));
        assert_eq!(messages.iter().collect::<Vec<_>>(), sent);
        let last = sent[sent.len() - 1].len();
        let all: usize = sent.iter().map(|message| message.len()).sum();
        assert_eq!(messages.bytes(), (all - last, last));
    }
}

#[test]
fn batch_is_limited_by_channel_size_and_count() {
    let mut bytes = vec![1, 2, 3];
    let mut run = Run::begin(&mut bytes, 5);
    assert!(run.takes(&bytes, 5, &[0; 1000]) && !run.takes(&bytes, 6, &[0; 1000]));
    while run.takes(&bytes, 5, &[0; 1000]) {
        run.push(&mut bytes, &[0; 1000]);
    }
    assert!((7000..9000).contains(&bytes.len()), "{}", bytes.len());
    let mut run = Run::begin(&mut bytes, 5);
    let mut count = 0;
    while run.takes(&bytes, 5, &[]) {
        run.push(&mut bytes, &[]);
        count += 1;
    }
    assert_eq!(count, RUN_MESSAGES_MAX);
}

#[test]
fn wrong_message_count_is_malformed() {
    let good = bytes_of(&tells(1, &[b"a", b"b"]));
    for count in [0, 1, 3, u8::MAX] {
        let mut bytes = good.clone();
        // The count follows the framing byte and the kind.
        bytes[LENGTH_BYTES + 2] = count;
        assert_eq!(
            decoder_with(&bytes).next(BYTES_MAX),
            Err(FrameError::Malformed { kind: 23 }),
            "{count}"
        );
    }
}

#[test]
fn corrupt_input_never_panics_or_grows_the_buffer() {
    const SEED: u64 = 0x7265_6d6f_7465;
    println!("seed {SEED:#x}");
    let mut random = treewarden_base::random::Random::new(SEED);
    let frames = all();
    for _ in 0..50_000 {
        let mut bytes = if random.below(4) == 0 {
            (0..random.below(200))
                .map(|_| random.below(256) as u8)
                .collect()
        } else {
            bytes_of(&frames[random.below(frames.len())])
        };
        for _ in 0..=random.below(4) {
            if !bytes.is_empty() {
                let bit = random.below(bytes.len() * 8);
                bytes[bit / 8] ^= 1 << (bit % 8);
            }
        }
        let mut decoder = decoder_with(&bytes);
        // Decode until the input is exhausted or invalid.
        while let Ok(Some(frame)) = decoder.next(BYTES_MAX) {
            let _ = format!("{frame:?}");
        }
        assert!(decoder.capacity() <= 2 * GROWTH_BYTES);
    }
}

#[test]
fn handwritten_headers_match_the_encoder() {
    for bytes in [0, 1, 127, 128, 16_383, 16_384, 100_000] {
        for number in [0, 1, 127, 128, 1 << 14, 1 << 28, u32::MAX] {
            let payload = &vec![7; bytes][..];
            let wide = u64::from(number) << 20;
            let channel = number;
            let check = |frame: Frame<'_>, head: &dyn Fn(&mut Vec<u8>)| {
                let mut written = Vec::new();
                head(&mut written);
                written.extend_from_slice(payload);
                assert_eq!(written, bytes_of(&frame), "{number} {bytes}");
                assert_eq!(decode(&written[LENGTH_BYTES..]), Ok(frame));
            };
            check(Frame::Tell { channel, payload }, &|out| {
                encode_tell_head(out, channel, bytes);
            });
            check(Frame::Fragment { channel, payload }, &|out| {
                encode_fragment_head(out, channel, bytes);
            });
            let number = wide;
            check(Frame::ReplyFragment { number, payload }, &|out| {
                encode_reply_fragment_head(out, number, bytes);
            });
        }
    }
}

#[test]
fn dedicated_buffer_is_no_larger_than_its_frame() {
    let mut decoder = Decoder::new();
    for length in [127 << 10, 33 << 10] {
        let stream = stream_of(&[vec![7; length]]);
        for chunk in stream.chunks(4096) {
            decoder.feed(chunk);
        }
        let (_, memory) = decoder.next_with_memory(FRAME_BYTES_MAX).unwrap().unwrap();
        let kept = (length == 33 << 10).then(|| memory.unwrap().clone());
        assert!(decoder.next(FRAME_BYTES_MAX).unwrap().is_none());

        if let Some(kept) = kept {
            assert_eq!(kept.len(), kept.try_into_mut().unwrap().capacity());
        }
    }
}
