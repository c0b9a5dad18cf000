//! See `treewarden_tests::fuzzing::stream`.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| treewarden_fuzz::stream(data));
