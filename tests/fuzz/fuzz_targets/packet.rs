//! See `treewarden_tests::fuzzing::packet`.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| treewarden_fuzz::packet(data));
