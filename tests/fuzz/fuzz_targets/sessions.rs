//! See `treewarden_test_simulators::fuzzing::sessions`.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| treewarden_fuzz::sessions(data));
