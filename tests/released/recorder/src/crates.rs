//! The documented crates, and under which paths their items can be named.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use serde_json::Value;

/// An item of a crate: the name of the crate, and the item's number in its documentation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Place<'c> {
    pub krate: &'c str,
    pub id: u64,
}

/// The documentation of all crates of a release.
pub struct Crates {
    documents: BTreeMap<String, Value>,
    /// From the path under which an item is defined, which may be private, to the shortest that others can use.
    public: HashMap<String, String>,
}

impl Crates {
    pub fn load(doc: &Path, names: &[String]) -> Result<Self, Box<dyn std::error::Error>> {
        let mut documents = BTreeMap::new();
        for name in names {
            let text = std::fs::read_to_string(doc.join(format!("{name}.json")))?;
            documents.insert(name.clone(), serde_json::from_str(&text)?);
        }
        let mut crates = Self {
            documents,
            public: HashMap::new(),
        };
        let mut public: HashMap<String, String> = HashMap::new();
        for name in names {
            for (path, place) in crates.items(name) {
                let defined = crates.defined_at(place).unwrap_or_else(|| path.clone());
                // A crate's own path is shorter than the facade's.
                let shortest = public.entry(defined).or_insert_with(|| path.clone());
                if (path.matches("::").count(), &path) < (shortest.matches("::").count(), shortest)
                {
                    *shortest = path;
                }
            }
        }
        crates.public = public;
        Ok(crates)
    }

    /// What the documentation says of an item.
    pub fn item(&self, place: Place<'_>) -> Option<&Value> {
        self.documents[place.krate]["index"].get(place.id.to_string())
    }

    /// Everything that can be named in a crate, with each path, in the order of the paths.
    pub fn items<'c>(&'c self, krate: &'c str) -> Vec<(String, Place<'c>)> {
        let root = self.documents[krate]["root"].as_u64().unwrap_or_default();
        let mut found = Vec::new();
        self.walk(Place { krate, id: root }, krate.to_owned(), &mut found);
        found.sort_by(|a, b| a.0.cmp(&b.0));
        found.dedup();
        found
    }

    fn walk<'c>(&'c self, module: Place<'c>, path: String, found: &mut Vec<(String, Place<'c>)>) {
        let Some(item) = self.item(module) else {
            return;
        };
        let inner = &item["inner"];
        let members = inner["module"]["items"].as_array();
        for id in members.into_iter().flatten().filter_map(Value::as_u64) {
            let place = Place { id, ..module };
            let Some(member) = self.item(place) else {
                continue;
            };
            if let Some(used) = member["inner"].get("use") {
                let Some(target) = used["id"]
                    .as_u64()
                    .and_then(|id| self.resolve(Place { id, ..module }))
                else {
                    continue; // of a crate that is not ours
                };
                if used["is_glob"] == true {
                    self.walk(target, path.clone(), found);
                } else {
                    let name = used["name"].as_str().unwrap_or_default();
                    self.visit(target, format!("{path}::{name}"), found);
                }
            } else if let Some(name) = member["name"].as_str() {
                self.visit(place, format!("{path}::{name}"), found);
            }
        }
    }

    fn visit<'c>(&'c self, place: Place<'c>, path: String, found: &mut Vec<(String, Place<'c>)>) {
        let is_module = self
            .item(place)
            .is_some_and(|item| item["inner"].get("module").is_some());
        found.push((path.clone(), place));
        if is_module {
            self.walk(place, path, found);
        }
    }

    /// Where an item stands that may belong to another crate of the release.
    fn resolve<'c>(&'c self, place: Place<'c>) -> Option<Place<'c>> {
        if self.item(place).is_some() {
            return Some(place);
        }
        let defined = self.defined_at(place)?;
        let (krate, _) = defined.split_once("::").unwrap_or((&defined, ""));
        let (krate, document) = self.documents.get_key_value(krate)?;
        if *krate == defined {
            let id = document["root"].as_u64()?;
            return Some(Place { krate, id });
        }
        let paths = document["paths"].as_object()?;
        let (id, _) = paths
            .iter()
            .find(|(_, summary)| joined(summary) == defined)?;
        let id = id.parse().ok()?;
        Some(Place { krate, id })
    }

    /// The path under which an item is defined.
    pub fn defined_at(&self, place: Place<'_>) -> Option<String> {
        let summary = self.documents[place.krate]["paths"].get(place.id.to_string())?;
        Some(joined(summary))
    }

    /// A path under which an item can be named from outside.
    pub fn name(&self, place: Place<'_>) -> Result<String, String> {
        let defined = self.defined_at(place).ok_or("an item without a path")?;
        if let Some(public) = self.public.get(&defined) {
            return Ok(public.clone());
        }
        let name = of_others(&defined);
        match defined.split_once("::") {
            Some((krate, _)) if self.documents.contains_key(krate) && name == defined => {
                Err(format!("{defined} cannot be named"))
            }
            _ => Ok(name),
        }
    }
}

fn joined(summary: &Value) -> String {
    let parts = summary["path"].as_array().into_iter().flatten();
    parts
        .filter_map(Value::as_str)
        .collect::<Vec<_>>()
        .join("::")
}

/// Where others define items in private modules, and where they can be named.
const REEXPORTED: &[(&str, &str)] = &[
    // These are defined in a hidden module.
    ("treewarden_entities::admin::AdminError", "treewarden_sharding::AdminError"),
    ("treewarden_entities::admin::pages::", "treewarden_sharding::"),
    ("axum::serve::listener::", "axum::serve::"),
    ("axum_core::response::into_response::", "axum_core::response::"),
    ("axum_core::response::into_response_parts::", "axum_core::response::"),
    ("core::iter::traits::exact_size::", "std::iter::"),
    ("core::num::error::", "std::num::"),
    ("core::ops::arith::", "std::ops::"),
    ("core::ops::async_function::", "std::ops::"),
    ("tokio_postgres::client::", "tokio_postgres::"),
    ("tokio_postgres::transaction::", "tokio_postgres::"),
    ("core::ops::control_flow::", "std::ops::"),
    ("http::header::map::", "http::header::"),
    ("time::date::", "time::"),
    ("tokio::io::async_write::", "tokio::io::"),
    ("tokio::net::addr::", "tokio::net::"),
    ("tonic::status::", "tonic::"),
    ("bytes::bytes::", "bytes::"),
    ("core::future::future::", "std::future::"),
    ("core::future::into_future::", "std::future::"),
    ("core::iter::traits::collect::", "std::iter::"),
    ("core::iter::traits::iterator::", "std::iter::"),
    ("core::net::ip_addr::", "std::net::"),
    ("core::net::socket_addr::", "std::net::"),
    ("core::num::nonzero::", "std::num::"),
    ("core::ops::deref::", "std::ops::"),
    ("core::ops::function::", "std::ops::"),
    ("core::ops::range::", "std::ops::"),
    ("core::panic::location::", "std::panic::"),
    ("core::str::traits::", "std::str::"),
    ("crossbeam_channel::channel::", "crossbeam_channel::"),
    ("ractor::actor::actor_cell::", "ractor::"),
    ("rcgen::error::", "rcgen::"),
    ("rustls::error::", "rustls::"),
    ("serde_core::de::", "serde::de::"),
    ("serde_core::ser::", "serde::ser::"),
    ("std::io::error::", "std::io::"),
    ("std::thread::builder::", "std::thread::"),
    ("tokio::io::async_read::", "tokio::io::"),
    ("tokio::net::tcp::listener::", "tokio::net::"),
    ("tokio::runtime::handle::", "tokio::runtime::"),
    ("tokio::runtime::task::join::", "tokio::task::"),
    ("tokio::sync::mpsc::bounded::", "tokio::sync::mpsc::"),
    ("tokio::time::instant::", "tokio::time::"),
    (
        "tokio_util::sync::cancellation_token::",
        "tokio_util::sync::",
    ),
    (
        "alloc::collections::btree::map::",
        "std::collections::btree_map::",
    ),
    (
        "alloc::collections::btree::set::",
        "std::collections::btree_set::",
    ),
    // Everything else of the standard library's lower crates.
    ("alloc::", "std::"),
    ("core::", "std::"),
];

fn of_others(defined: &str) -> String {
    let found = REEXPORTED.iter().find_map(|(private, public)| {
        let name = defined.strip_prefix(private)?;
        Some(format!("{public}{name}"))
    });
    found.unwrap_or_else(|| defined.to_owned())
}
