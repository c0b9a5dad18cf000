//! Custom faults that the program defines, such as a traffic spike, a failing provider or an
//! invalid configuration.

use std::{
    any::Any,
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use treewarden_base::sync::MutexExt;

use super::{Effect, Plan};

type Begin = dyn Fn() -> Box<dyn Any + Send> + Send + Sync;

/// The registered custom faults, by name.
#[derive(Default)]
pub(crate) struct Own(Mutex<BTreeMap<String, (String, Arc<Begin>)>>);

impl Own {
    pub(crate) fn add<G: Send + 'static>(
        &self,
        name: String,
        effect: String,
        begin: impl Fn() -> G + Send + Sync + 'static,
    ) {
        let begin: Arc<Begin> = Arc::new(move || Box::new(begin()));
        self.0.locked().insert(name, (effect, begin));
    }

    pub(crate) fn plan(&self, name: &str) -> Result<Plan, String> {
        let all = self.0.locked();
        let Some((effect, begin)) = all.get(name).cloned() else {
            let known: Vec<_> = all.keys().map(String::as_str).collect();
            let known = match known.len() {
                0 => "none was added with `Chaos::add`".into(),
                _ => format!("there are {}", known.join(", ")),
            };
            return Err(format!("the program has no fault {name:?}; {known}"));
        };
        Ok(Plan::new(format!("own/{name}"), effect, move |counter| {
            let guard = begin();
            counter.note();
            Ok(Box::new(Begun(guard)))
        }))
    }
}

/// Holds the guard that the program has returned. Dropping the guard ends the fault.
struct Begun(#[allow(dead_code, reason = "it is dropped in the end")] Box<dyn Any + Send>);

impl Effect for Begun {}
