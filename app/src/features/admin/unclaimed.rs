//! Reports stored data that this release does not know: entity types and fields.
//!
//! A node cannot write entities of a type that it does not have, so it checks each store once, when
//! it becomes the owner.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::cbor::internal::unknown_fields;
use treewarden_runtime::{HealthProblem, MetricFamily};

use crate::base::{add_check, add_metrics};
use crate::deployment::Wiring;
use crate::deployment::entity_types::stored_types;

const REMEDY: &str = "its data is kept but cannot be reached; restore the type's name, or declare \
    it with App::retire_entities";

/// The unclaimed entity types. Each store that has one holds its `Arc`.
#[derive(Default)]
struct Unclaimed(Mutex<BTreeMap<String, Weak<()>>>);

impl Unclaimed {
    fn hold(&self, app: &str, entity_type: String) -> Arc<()> {
        let mut types = self.0.locked();
        if let Some(held) = types.get(&entity_type).and_then(Weak::upgrade) {
            return held;
        }
        let held = Arc::new(());
        types.insert(entity_type.clone(), Arc::downgrade(&held));
        drop(types);
        tracing::warn!(
            target: "treewarden::app",
            app,
            entity_type,
            "found a stored entity type that this release does not have; {REMEDY}"
        );
        held
    }

    fn problems(&self, app: &str) -> Vec<HealthProblem> {
        let types = self.0.locked();
        let held = types.iter().filter(|(_, held)| held.strong_count() > 0);
        held.map(|(name, _)| {
            let reason = format!("this release does not have the stored entity type {name}");
            HealthProblem::degraded(format!("app/{app}/entities/{name}"), reason)
                .with_detail(REMEDY)
        })
        .collect()
    }
}

/// `claimed` has the entity types that the program has added or retired.
pub(crate) fn install(wiring: &mut Wiring, claimed: Vec<&'static str>) {
    let unclaimed = Arc::new(Unclaimed::default());
    let system = &wiring.shared.system;
    let name = wiring.shared.name.clone();
    let [checked, sampled] = [name.clone(), name.clone()];
    add_check(system, &unclaimed, move |unclaimed| {
        unclaimed.problems(&checked)
    });
    add_metrics(system, &unclaimed, move |_| vec![fields_metric(&sampled)]);

    wiring
        .deployment
        .for_each_store("entity types", move |_, store| {
            let unclaimed = unclaimed.clone();
            let claimed = claimed.clone();
            let name = name.clone();
            async move {
                let mut others = stored_types(&store).await?;
                drop(store);
                others.retain(|stored| !claimed.contains(&stored.as_str()));
                let held: Vec<_> = others
                    .into_iter()
                    .map(|other| unclaimed.hold(&name, other))
                    .collect();
                let _reported = (unclaimed, held);
                std::future::pending().await
            }
        });
}

fn fields_metric(app: &str) -> MetricFamily {
    let help = "Decoded values with a field that this release does not know.";
    let mut family = MetricFamily::counter("app_unknown_fields_total", help);
    for ((format, field), count) in unknown_fields() {
        let labels = [("app", app), ("format", format), ("field", &field)];
        family.push(
            labels.map(|(label, value)| (label, value.to_owned().into())),
            count as f64,
        );
    }
    family
}
