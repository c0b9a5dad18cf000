//! See `treewarden_tests::fuzzing::sessions`.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| treewarden_fuzz::sessions(data));
