//! Nothing that an operator enters is dropped.

use std::collections::HashMap;

use super::*;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Address {
    #[serde(alias = "postcode", skip_serializing_if = "Option::is_none")]
    zip: Option<String>,
    notes: HashMap<String, Value>,
    stops: Vec<Stop>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type")]
enum Stop {
    Home {
        #[serde(flatten)]
        address: Address,
    },
}

async fn locate(_: ActivityContext, (): ()) -> Result<Address, ActivityError> {
    std::future::pending().await
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "parcel", version = 1)]
struct Parcel {}

#[treewarden::entity(name = "bills", key = String)]
impl Parcel {
    pub fn route(&self, cx: &mut Context<Self>, to: Address) {
        assert_ne!(to.zip.as_deref(), Some("panic"));
        cx.activity("locate", locate, (), ParcelClient::located);
    }

    pub fn located(&self, _outcome: Outcome<Address>) {}
}

async fn post() -> Cluster {
    let starting = single().start(|app| {
        app.activity("charge", locate)?;
        let parcels = app.entities::<Parcel>()?;
        app.expose_to_operators(&parcels, "route")?;
        Ok(None)
    });
    starting.await.unwrap()
}

async fn route(app: &Cluster, to: &str) -> Result<String, Failure> {
    let input = format!(r#"k route {{"to": {to}}}"#);
    act(app, "entities/bills", "call", &input).await
}

#[test]
fn misspelled_field_is_refused_at_any_depth() {
    simulate_small(async || {
        let app = post().await;
        let right = r#"{"zip": null, "notes": {"a": {"b": null}}, "stops": [{"type": "Home", "postcode": "1"}]}"#;
        route(&app, right).await.unwrap();
        let id = row(&app, "k").await["id"].take();
        let complete = async |json| act(&app, CHARGES, "complete", &format!("{id} {json}")).await;

        for wrong in [
            r#"{"zpi": "1"}"#,
            r#"{"notes": {"a": 1, "b": 2, "c": 3, "d": 4}, "zpi": null}"#,
            r#"{"stops": [{"type": "Home", "zpi": "1"}]}"#,
        ] {
            assert_has(route(&app, wrong).await.unwrap_err(), "unknown field `zpi`");
            assert_has(complete(wrong).await.unwrap_err(), "unknown field `zpi`");
        }
        complete(right).await.unwrap();
        route(&app, "{}").await.unwrap();
    });
}

#[test]
fn failed_call_tells_what_it_has_stored() {
    simulate_small(async || {
        let app = post().await;
        let mistyped = route(&app, r#"{"zip": 1}"#).await;
        assert_has(mistyped.unwrap_err(), "a string; nothing was changed");
        let positional = act(&app, "entities/bills", "call", "k route [{}]").await;
        assert_has(positional.unwrap_err(), "must be an object");
        let panicked = route(&app, r#"{"zip": "panic"}"#).await;
        assert_has(panicked.unwrap_err(), "which stores nothing");
    });
}
