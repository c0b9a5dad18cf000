//! The shards of one host, and the entities in each of them.

use hashbrown::HashTable;
use treewarden_base::lease::Token;
use treewarden_base::random;

use super::handoff::Closing;
use super::resident::{Resident, Stage};
use crate::contain::{drop_key, is_same_key};
use crate::entity::Entity;
use crate::eviction::{ActiveSet, Candidate};
use crate::key::{SHARDS, ShardId};

/// Each shard has its own table, so that it can be released as a whole and no resize takes long.
pub(super) struct Shards<E: Entity> {
    shards: Vec<Shard<E>>,
    /// The index of this host, and the base-2 logarithm of the number of hosts.
    host: usize,
    host_bits: u32,
    /// Keys come from clients, who must not be able to predict collisions.
    seed: u64,
}

pub(super) struct Shard<E: Entity> {
    /// The fencing token, or `None` if the shard is not in this process.
    pub(super) token: Option<Token>,
    pub(super) closing: Option<Closing>,
    pub(super) table: HashTable<Resident<E>>,
}

impl<E: Entity> Shard<E> {
    /// Removes the entries that have no state left.
    pub(super) fn remove_all_gone(&mut self) {
        for gone in self.table.extract_if(|resident| resident.is_gone()) {
            drop_key(gone.key);
        }
    }
}

impl<E: Entity> Shards<E> {
    /// `token_of` returns the token of each shard that is open.
    pub(super) fn new(
        host: usize,
        hosts: usize,
        seed: u64,
        token_of: impl Fn(ShardId) -> Option<Token>,
    ) -> Self {
        let mut shards = Vec::with_capacity(SHARDS / hosts);
        for id in ShardId::all().skip(host).step_by(hosts) {
            shards.push(Shard {
                token: token_of(id),
                closing: None,
                table: HashTable::new(),
            });
        }
        Self {
            shards,
            host,
            host_bits: hosts.trailing_zeros(),
            seed,
        }
    }

    #[inline]
    pub(super) fn of(&mut self, hash: u64) -> &mut Shard<E> {
        self.get_mut(ShardId::of_hash(hash))
    }

    #[inline]
    pub(super) fn get_mut(&mut self, id: ShardId) -> &mut Shard<E> {
        &mut self.shards[id.index() >> self.host_bits]
    }

    /// Returns the number of shards of this host.
    pub(super) fn len(&self) -> usize {
        self.shards.len()
    }

    /// Returns the shard at this index, and its id.
    pub(super) fn at(&mut self, place: usize) -> (ShardId, &mut Shard<E>) {
        let number = (place << self.host_bits) + self.host;
        debug_assert!(number < SHARDS);
        let id = ShardId::new(number as u16).expect("a host has shards that exist");
        (id, &mut self.shards[place])
    }

    /// Returns the hash under which an entity is stored in its shard's table.
    #[inline]
    pub(super) fn place_of(&self, hash: u64) -> u64 {
        random::mix(hash ^ self.seed)
    }

    /// Returns the entry for this key, and creates it if necessary.
    #[inline]
    pub(super) fn resident(&mut self, hash: u64, key: &E::Key) -> (&mut Resident<E>, Token) {
        let place = self.place_of(hash);
        let seed = self.seed;
        let shard = self.of(hash);
        let token = shard.token.unwrap_or_default();
        let entry = shard.table.entry(
            place,
            |resident| resident.hash == hash && is_same_key(&resident.key, key),
            |resident| random::mix(resident.hash ^ seed),
        );
        let resident = match entry {
            hashbrown::hash_table::Entry::Occupied(found) => found.into_mut(),
            hashbrown::hash_table::Entry::Vacant(free) => {
                let resident = Resident::passivated(hash, key.clone());
                free.insert(resident).into_mut()
            }
        };
        (resident, token)
    }

    /// Returns the entry for this key, if there is one.
    pub(super) fn find(&mut self, hash: u64, key: &E::Key) -> Option<(&mut Resident<E>, Token)> {
        self.find_by(hash, &|resident| is_same_key(&resident.key, key))
    }

    #[inline]
    pub(super) fn find_by(
        &mut self,
        hash: u64,
        is_meant: &dyn Fn(&Resident<E>) -> bool,
    ) -> Option<(&mut Resident<E>, Token)> {
        let place = self.place_of(hash);
        let shard = self.of(hash);
        let token = shard.token.unwrap_or_default();
        let is_it = |resident: &Resident<E>| resident.hash == hash && is_meant(resident);
        Some((shard.table.find_mut(place, is_it)?, token))
    }

    /// Removes the entry with this hash if it has no state left.
    pub(super) fn remove_gone(&mut self, hash: u64) {
        let place = self.place_of(hash);
        let shard = self.of(hash);
        let is_it = |resident: &Resident<E>| resident.hash == hash && resident.is_gone();
        if let Ok(gone) = shard.table.find_entry(place, is_it) {
            drop_key(gone.remove().0.key);
        }
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Shard<E>> {
        self.shards.iter_mut()
    }

    /// Releases the unused capacity of a shard's table.
    pub(super) fn shrink(&mut self, place: usize) {
        let seed = self.seed;
        let table = &mut self.shards[place].table;
        if table.capacity() > 64 && table.len() < table.capacity() / 4 {
            table.shrink_to(2 * table.len(), |resident| {
                random::mix(resident.hash ^ seed)
            });
        }
    }
}

impl<E: Entity> ActiveSet for Shards<E> {
    fn see(&self, hash: u64) -> Candidate {
        let shard = &self.shards[ShardId::of_hash(hash).index() >> self.host_bits];
        let found = shard
            .table
            .find(self.place_of(hash), |resident| resident.hash == hash);
        match found {
            Some(resident) if resident.is_idle() => Candidate::Idle(resident.uses),
            Some(Resident {
                stage: Stage::Passivated,
                ..
            })
            | None => Candidate::Gone,
            Some(_) => Candidate::Busy,
        }
    }

    fn set_uses(&mut self, hash: u64, uses: u8) {
        if let Some((resident, _)) = self.find_by(hash, &|_| true) {
            resident.uses = uses;
        }
    }
}
