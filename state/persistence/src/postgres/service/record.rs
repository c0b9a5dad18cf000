//! The SQL for a service's record, and for the guards of its statements.
//!
//! The record is a row of the table `log`, so it needs no migration and no further privilege.
//!
//! | Column | Content |
//! |---|---|
//! | `stamp` | The timeline, a random number |
//! | `home` | The [`Place`] in which the timeline was last verified |
//! | `mark` | The [`Owner`], and then a line for each store that was confirmed after a restart |
//! | `epoch` | A contender for the schema makes it odd, and a running owner makes it even |

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tokio_postgres::Client;
use tokio_postgres::types::{ToSql, Type};

use super::boots::BOOTS;
use super::claims::{Acknowledged, Found, REVOKED};
use super::indexes;
use super::instance::Instance;
use super::owner::Owner;
use crate::postgres::failure::Failure;
use crate::postgres::format1::{DURABLY, here};
use crate::postgres::link::Link;
use crate::postgres::right::{Right, new_stamp};
use crate::postgres::rows::tables;
use crate::postgres::schema::Schema;
use crate::storage::StorageErrorKind::Failed;

/// The name of the row.
pub(in super::super) const RECORD: &str = "$owner";
/// Selects the stores of an app. A program can keep unrelated stores in the same schema.
const OF_SERVICE: &str = "(name = '' OR name LIKE 'ranges/%')";
/// Plain SQL cannot raise an error, so a guard fails by reading this setting, which does not exist.
pub(in super::super) const GUARD_SETTING: &str = "treewarden.database_was_restarted_or_replaced";

/// Identifies a copy of the tables.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Place {
    /// The system identifier, the WAL timeline, and the IDs of the database, the schema and a
    /// table. It survives a restart, and is empty if the server does not reveal it.
    location: String,
    pub(super) instance: Instance,
}

impl Place {
    /// Returns whether these can be other tables than `earlier`.
    pub(super) fn differs_from(&self, earlier: &Self) -> bool {
        self.instance != earlier.instance
            && (self.location.is_empty() || self.location != earlier.location)
    }

    /// Returns whether this server is a promoted standby of `earlier`.
    pub(super) fn succeeds(&self, earlier: &Self) -> bool {
        let mut own = self.location.split('/');
        let mut other = earlier.location.split('/');
        // WAL timelines are hexadecimal numbers of a fixed width.
        own.next() == other.next() && own.next() > other.next() && own.eq(other)
    }

    fn encode(&self) -> String {
        format!("{} {}", self.location, self.instance)
    }
}

/// The SQL conditions under which the statements of a service may run.
#[derive(Debug)]
pub(in super::super) struct Guard {
    pub(super) timeline: i64,
    /// For appends and reads. `None` for tables of format 1, which have no record.
    pub(super) instance: Option<Arc<str>>,
    /// For other changes. A claim checks no stamp, so this also keeps the timeline from ending.
    pub(super) instance_and_timeline: Option<Arc<str>>,
}

impl Guard {
    pub(super) const NONE: Self = Self {
        timeline: 0,
        instance: None,
        instance_and_timeline: None,
    };

    pub(super) fn new(schema: &Schema, timeline: i64, place: &Place) -> Self {
        let instance = place.instance.condition(schema);
        let both = format!(
            "{instance} AND {timeline} = \
             (SELECT stamp FROM {schema}.log WHERE name = '{RECORD}' FOR KEY SHARE SKIP LOCKED)"
        );
        Self {
            timeline,
            instance: Some(instance.into()),
            instance_and_timeline: Some(both.into()),
        }
    }
}

pub(super) struct Record {
    pub(super) owner: Owner,
    pub(super) timeline: i64,
    pub(super) place: Place,
}

/// The numbers of stores whose writers have, and have not yet, found their commits after a restart.
pub(super) struct Confirmations {
    pub(super) given: usize,
    pub(super) missing: usize,
}

/// Why a timeline has ended.
#[derive(Clone, Copy)]
pub(super) enum Cause {
    Promoted,
    Replaced,
}

impl Cause {
    /// Returns the home of a revoked store. No server has it, so the store starts a new history.
    fn home(self) -> &'static str {
        match self {
            Self::Promoted => "promoted",
            Self::Replaced => "replaced",
        }
    }
}

/// The tables of a schema, on one connection.
pub(super) struct Tables<'a> {
    client: &'a Client,
    schema: &'a Schema,
}

impl<'a> Tables<'a> {
    pub(super) fn of(client: &'a Client, link: &'a Link) -> Self {
        let schema = &link.schema;
        Self { client, schema }
    }

    async fn execute(
        &self,
        sql: String,
        values: &[(&(dyn ToSql + Sync), Type)],
    ) -> Result<u64, Failure> {
        Ok(self.client.execute_typed(&sql, values).await?)
    }

    /// Describes an index that the tables lack. The restore of a dump adds them after the rows.
    pub(super) async fn missing_index(&self) -> Result<Option<String>, Failure> {
        indexes::first_missing(self.client, self.schema).await
    }

    /// Returns the number of commits of each store that has rows.
    pub(super) async fn commits(&self) -> Result<BTreeMap<String, i64>, Failure> {
        Ok(tables::commits(self.client, self.schema)
            .await?
            .into_iter()
            .collect::<BTreeMap<_, _>>())
    }

    pub(super) async fn are_empty(&self) -> Result<bool, Failure> {
        let any = format!("SELECT FROM {}.log LIMIT 1", self.schema);
        Ok(self.execute(any, &[]).await? == 0)
    }

    /// Returns the place of the tables, which then holds until the transaction ends. It also makes
    /// the transaction durable.
    pub(super) async fn place(&self) -> Result<Place, Failure> {
        let Self { client, schema } = *self;
        let lock = format!(
            "LOCK {schema}.log IN ACCESS SHARE MODE; SELECT {DURABLY}, {}; SAVEPOINT here",
            Instance::PRECISELY
        );
        client.batch_execute(&lock).await?;
        let mut location = here(client, schema).await?;
        // The query fails on a server that does not reveal its identity.
        client
            .batch_execute("ROLLBACK TO here; RELEASE here")
            .await?;
        let select = format!(
            "SELECT {}, '{schema}.log'::regclass::oid",
            Instance::expression(schema)
        );
        let row = client.query_typed_one(&select, &[]).await?;
        if !location.is_empty() {
            location = format!("{location}/{}", row.try_get::<_, u32>(1)?);
        }
        let instance = Instance::parse(row.try_get(0)?);
        Ok(Place { location, instance })
    }

    pub(super) async fn owner(&self) -> Result<Option<Owner>, Failure> {
        Ok(self.record("").await?.map(|record| record.owner))
    }

    /// Reads the record, and keeps other verifications waiting. Stores can still be claimed.
    pub(super) async fn lock_record(&self) -> Result<Record, Failure> {
        self.record("FOR NO KEY UPDATE")
            .await?
            .ok_or(Failure::Locked)
    }

    async fn record(&self, lock: &str) -> Result<Option<Record>, Failure> {
        let schema = self.schema;
        let select =
            format!("SELECT stamp, home, mark FROM {schema}.log WHERE name = '{RECORD}' {lock}");
        let Some(row) = self.client.query_typed_opt(&select, &[]).await? else {
            return Ok(None);
        };
        let home: &str = row.try_get(1)?;
        let mark: Option<&[u8]> = row.try_get(2)?;
        let Some((owner, (location, instance))) =
            mark.and_then(Owner::decode).zip(home.split_once(' '))
        else {
            let text =
                "the record of the schema's owner is damaged; run `treewarden store take-over`";
            return Err(Failure::found(Failed, text));
        };
        let place = Place {
            location: location.into(),
            instance: Instance::parse(instance),
        };
        Ok(Some(Record {
            owner,
            timeline: row.try_get(0)?,
            place,
        }))
    }

    /// Creates the record unless it exists.
    pub(super) async fn create_record(&self, owner: &Owner, place: &Place) -> Result<(), Failure> {
        let schema = self.schema;
        let timeline = new_stamp()?;
        let insert = format!(
            "INSERT INTO {schema}.log (name, epoch, stamp, home, mark) \
             VALUES ('{RECORD}', 0, {timeline}, $1, $2) ON CONFLICT DO NOTHING"
        );
        let values = [
            (&place.encode() as _, Type::TEXT),
            (&owner.encode() as _, Type::BYTEA),
        ];
        self.execute(insert, &values).await.map(drop)
    }

    pub(super) async fn write_record(&self, owner: &Owner, place: &Place) -> Result<(), Failure> {
        let update = format!(
            "UPDATE {}.log SET home = $1, mark = $2, epoch = epoch + epoch % 2 WHERE name = '{RECORD}'",
            self.schema
        );
        let values = [
            (&place.encode() as _, Type::TEXT),
            (&owner.encode() as _, Type::BYTEA),
        ];
        self.execute(update, &values).await.map(drop)
    }

    /// Records that these stores have all their commits in `place`. The record must be locked.
    /// Returns the counts for all ranges, including those that other nodes have confirmed.
    pub(super) async fn confirm(
        &self,
        place: &Place,
        stores: &[Arc<str>],
    ) -> Result<Confirmations, Failure> {
        let schema = self.schema;
        // The *record* is the service's row in the table `log`. Its `mark` has a line with the
        // server instance and the store's name for each confirmation.
        let select = format!(
            "SELECT mark, ARRAY(SELECT name::text FROM {schema}.log WHERE name LIKE 'ranges/%') \
             FROM {schema}.log WHERE name = '{RECORD}'"
        );
        let row = self.client.query_typed_one(&select, &[]).await?;
        let mark = String::from_utf8_lossy(row.try_get(0)?);
        // A confirmation for another instance predates the latest restart, so it does not count.
        let recorded: BTreeSet<_> = mark
            .lines()
            .filter_map(|line| line.split_once(' '))
            .filter(|(instance, _)| Instance::parse(instance) == place.instance)
            .map(|(_, store)| store)
            .collect();

        let mut added = String::new();
        let mut given = 0;
        let mut missing = 0;
        for name in row.try_get::<_, Vec<&str>>(1)? {
            if recorded.contains(name) {
                given += 1;
            } else if stores.iter().any(|store| **store == *name) {
                added += &format!("{} {name}\n", place.instance);
                given += 1;
            } else {
                missing += 1;
            }
        }

        if !added.is_empty() {
            let append =
                format!("UPDATE {schema}.log SET mark = mark || $1 WHERE name = '{RECORD}'");
            self.execute(append, &[(&added.as_bytes(), Type::BYTEA)])
                .await?;
        }
        Ok(Confirmations { given, missing })
    }

    /// Asks the owner to show that it is running. The result changes if it has done so.
    pub(super) async fn challenge(&self) -> Result<i64, Failure> {
        let update = format!(
            "UPDATE {}.log SET epoch = epoch | 1 WHERE name = '{RECORD}' RETURNING epoch",
            self.schema
        );
        Ok(self
            .client
            .query_typed_one(&update, &[])
            .await?
            .try_get(0)?)
    }

    pub(super) async fn answer_challenge(&self) -> Result<(), Failure> {
        let schema = self.schema;
        let update =
            format!("UPDATE {schema}.log SET epoch = epoch + epoch % 2 WHERE name = '{RECORD}'");
        self.execute(update, &[]).await.map(drop)
    }

    /// Waits for claims in progress, revokes all claims, and returns the new timeline. It also
    /// removes the boots, which a copy has from its original. Running nodes register again.
    pub(super) async fn start_timeline(&self, cause: Cause) -> Result<i64, Failure> {
        let schema = self.schema;
        let timeline = new_stamp()?;
        let home = cause.home();
        let start = format!(
            "SELECT FROM {schema}.log WHERE name = '{RECORD}' FOR UPDATE;
             UPDATE {schema}.log SET stamp = {timeline} WHERE name = '{RECORD}';
             UPDATE {schema}.log SET stamp = {REVOKED}, home = '{home}' WHERE {OF_SERVICE};
             DELETE FROM {schema}.file WHERE log = '{BOOTS}' AND name <> '$'"
        );
        self.client.batch_execute(&start).await?;
        Ok(timeline)
    }

    /// Removes the fencing tokens of revoked stores. A sharding accepts such a store like one that
    /// was restored from a backup, and its catalog still refuses former owners.
    pub(super) async fn forget_tokens(&self, only: Option<Cause>) -> Result<(), Failure> {
        let schema = self.schema;
        let home = only.map_or("%", Cause::home);
        let delete = format!(
            "DELETE FROM {schema}.file WHERE name LIKE 'token-%' AND log IN (
                 SELECT name FROM {schema}.log WHERE stamp = {REVOKED} AND home LIKE '{home}'
                 ORDER BY name FOR UPDATE
             )"
        );
        self.execute(delete, &[]).await.map(drop)
    }

    /// Returns the rights of the service's stores and of the record, or none if `guard` is false.
    pub(super) async fn rights(&self, guard: &str) -> Result<BTreeMap<String, Right>, Failure> {
        let select = format!(
            "SELECT name, epoch, stamp FROM {}.log WHERE {guard} AND (name = '{RECORD}' OR {OF_SERVICE})",
            self.schema
        );
        let mut rights = BTreeMap::new();
        for row in self.client.query_typed(&select, &[]).await? {
            let epoch = row.try_get(1)?;
            let stamp = row.try_get(2)?;
            rights.insert(row.try_get(0)?, Right { epoch, stamp });
        }
        Ok(rights)
    }

    /// Returns the right of the only store of tables with format 1.
    pub(super) async fn right_of_format_1(&self) -> Result<Option<Right>, Failure> {
        let select = format!("SELECT epoch, stamp FROM {}.store", self.schema);
        let Some(row) = self.client.query_typed_opt(&select, &[]).await? else {
            return Ok(None);
        };
        let epoch = row.try_get(0)?;
        let stamp = row.try_get(1)?;
        Ok(Some(Right { epoch, stamp }))
    }

    /// Returns the server's epoch and stamp of each store, and the length of the file of its last
    /// acknowledged append. The results have the order of `stores`.
    pub(super) async fn find(
        &self,
        stores: &[(&str, Acknowledged)],
    ) -> Result<Vec<Found>, Failure> {
        let schema = self.schema;
        // The caller pairs the rows with `stores` by position, so the outer join keeps a row for a
        // missing store. Its epoch is 0, which counts as a loss.
        let select = format!(
            "SELECT coalesce(l.epoch, 0), coalesce(l.stamp, 0), coalesce((
                 SELECT c.at + length(c.bytes) FROM {schema}.chunk c
                 WHERE c.file = s.file ORDER BY c.at DESC LIMIT 1
             ), 0)
             FROM unnest($1, $2) WITH ORDINALITY s (name, file, nth)
             LEFT JOIN {schema}.log l ON l.name = s.name ORDER BY s.nth"
        );

        let (names, files): (Vec<&str>, Vec<i64>) = stores
            .iter()
            .map(|(name, store)| (*name, store.file))
            .unzip();
        let values = [
            (&names as _, Type::TEXT_ARRAY),
            (&files as _, Type::INT8_ARRAY),
        ];

        let mut found = Vec::new();
        for row in self.client.query_typed(&select, &values).await? {
            let epoch = row.try_get(0)?;
            let stamp = row.try_get(1)?;
            let length = row.try_get(2)?;
            found.push(Found {
                right: Right { epoch, stamp },
                length,
            });
        }
        Ok(found)
    }
}
