//! Hashes of keys and workers. They are stable across processes and Rust releases, so two routers
//! with the same workers send a key to the same worker.

use std::hash::{Hash, Hasher};

use treewarden_base::random::Random;

/// Returns the hash of a key or of a candidate's identity. It is stable across processes and
/// releases.
pub fn hash_of<K: Hash + ?Sized>(key: &K) -> u64 {
    let mut hasher = Fnv::default();
    key.hash(&mut hasher);
    hasher.finish()
}

/// Scrambles a number. Returns the first output of SplitMix64 with `number` as its seed.
#[inline]
pub fn mix(number: u64) -> u64 {
    Random::new(number).next_u64()
}

/// FNV-1a with a final bit mixer. Integers are hashed the same way on every platform.
struct Fnv(u64);

impl Default for Fnv {
    fn default() -> Self {
        Self(0xCBF2_9CE4_8422_2325)
    }
}

impl Hasher for Fnv {
    fn write(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            self.0 = (self.0 ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01B3);
        }
    }

    fn write_u16(&mut self, number: u16) {
        self.write(&number.to_le_bytes());
    }

    fn write_u32(&mut self, number: u32) {
        self.write(&number.to_le_bytes());
    }

    fn write_u64(&mut self, number: u64) {
        self.write(&number.to_le_bytes());
    }

    fn write_u128(&mut self, number: u128) {
        self.write(&number.to_le_bytes());
    }

    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    fn finish(&self) -> u64 {
        mix(self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_never_changes() {
        assert_eq!(hash_of("a"), hash_of(&String::from("a")));
        assert_ne!(hash_of("a"), hash_of("b"));
        // These values must never change, or keys would move to other workers.
        assert_eq!(hash_of("/app/pool/0"), 0x78BE_A48A_FD05_C1BA);
        assert_eq!(hash_of(&7_u64), 0xFE79_3E3C_E142_343A);
        assert_eq!(hash_of(&7_usize), hash_of(&7_u64));
    }
}
