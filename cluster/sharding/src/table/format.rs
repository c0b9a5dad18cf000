//! The encoding of a [`Table`]. It lists each owner once, and stores equal adjacent ranges as one
//! run.

use serde::{Deserialize, Serialize};
use treewarden_entities::HASH_VERSION;
use treewarden_runtime::wire::codec::take_from_bytes;

use super::{Owner, Ownership, Table, Why, range_count};

/// The version of this encoding.
const FORMAT: u8 = 1;

#[derive(Serialize, Deserialize)]
struct Head {
    format: u8,
    /// The version of the key hash. Nodes with different hashes would route a key differently.
    hash: u32,
    ranges: u16,
}

#[derive(Serialize, Deserialize)]
struct Body {
    version: u64,
    owners: Vec<Owner>,
    runs: Vec<Run>,
}

/// Adjacent ranges with the same assignment.
#[derive(Serialize, Deserialize)]
struct Run {
    length: u16,
    owner: Option<u16>,
    token: u64,
    from: Vec<u16>,
    why: Why,
}

/// The reason why bytes cannot be decoded as an assignment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TableError {
    /// A later release has written it in another format, or maps keys to ranges differently.
    #[error(
        "the range assignment has {what} {found}, but this program supports {known}; run the same \
         version of treewarden-sharding on all nodes"
    )]
    OtherVersion {
        what: &'static str,
        found: u32,
        known: u32,
    },
    #[error("the range assignment is malformed; check whether another program writes to its key")]
    Broken,
}

impl Table {
    /// Encodes the assignment. Adjacent ranges with equal ownership form one run, which refers to
    /// owners by their index in a shared list.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut owners: Vec<Owner> = Vec::new();
        let mut index_of = |owner: &Owner| {
            let known = owners.iter().position(|known| known == owner);
            let at = known.unwrap_or_else(|| {
                owners.push(owner.clone());
                owners.len() - 1
            });
            at as u16
        };

        let mut runs: Vec<Run> = Vec::new();
        let mut last: Option<&Ownership> = None;
        for place in &self.places {
            match runs.last_mut() {
                Some(run) if last == Some(place) => run.length += 1,
                _ => runs.push(Run {
                    length: 1,
                    owner: place.owner.as_ref().map(&mut index_of),
                    token: place.token,
                    from: place.from.iter().map(&mut index_of).collect(),
                    why: place.why,
                }),
            }
            last = Some(place);
        }

        let head = Head {
            format: FORMAT,
            hash: HASH_VERSION,
            ranges: range_count() as u16,
        };
        let body = Body {
            version: self.version,
            owners,
            runs,
        };
        let encoded = postcard::to_vec(&(head, body));
        encoded.expect("encoding into memory cannot fail")
    }

    /// Decodes the result of [`encode`](Self::encode). Bytes after the body are ignored.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, TableError> {
        // The head is checked first, so that a body in another format is not called malformed.
        let read = take_from_bytes::<Head>(bytes);
        let (head, rest) = read.map_err(|_| TableError::Broken)?;
        for (what, found, known) in [
            ("format", head.format.into(), FORMAT.into()),
            ("hash version", head.hash, HASH_VERSION),
            ("range count", head.ranges.into(), range_count() as u32),
        ] {
            if found != known {
                return Err(TableError::OtherVersion { what, found, known });
            }
        }

        let (body, _) = take_from_bytes::<Body>(rest).map_err(|_| TableError::Broken)?;
        // The lengths are checked before the runs are expanded, so malformed bytes cannot cause a
        // large allocation.
        let length: usize = body.runs.iter().map(|run| usize::from(run.length)).sum();
        if length != range_count() {
            return Err(TableError::Broken);
        }

        let owner = |index: &u16| {
            let owner = body.owners.get(usize::from(*index)).cloned();
            owner.ok_or(TableError::Broken)
        };
        let mut places = Vec::with_capacity(range_count());
        for run in &body.runs {
            let place = Ownership {
                owner: run.owner.as_ref().map(owner).transpose()?,
                token: run.token,
                from: run.from.iter().map(owner).collect::<Result<_, _>>()?,
                why: run.why,
            };
            places.extend(std::iter::repeat_n(place, run.length.into()));
        }
        Ok(Self {
            version: body.version,
            places,
        })
    }
}
