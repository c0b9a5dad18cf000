//! The request body, in the widely supported format of Alertmanager's webhooks (version 4).

use std::collections::BTreeMap;

use serde::Serialize;

use super::super::{Notice, runbook_url};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Payload<'a> {
    version: &'static str,
    status: &'static str,
    receiver: &'a str,
    group_key: String,
    truncated_alerts: u32,
    group_labels: BTreeMap<&'a str, &'a str>,
    common_labels: &'a BTreeMap<&'a str, &'a str>,
    common_annotations: &'a BTreeMap<&'a str, String>,
    #[serde(rename = "externalURL")]
    external_url: &'static str,
    alerts: [Alert<'a>; 1],
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Alert<'a> {
    status: &'static str,
    labels: &'a BTreeMap<&'a str, &'a str>,
    annotations: &'a BTreeMap<&'a str, String>,
    starts_at: String,
    ends_at: String,
    #[serde(rename = "generatorURL")]
    generator_url: &'static str,
    fingerprint: String,
}

/// The end time of an alert that is still firing.
const NO_END: &str = "0001-01-01T00:00:00Z";

/// Encodes one alert of this service as JSON.
pub(super) fn payload(service: &str, notice: &Notice) -> Vec<u8> {
    let own = [("alertname", notice.rule), ("service_name", service)];
    let of_series = notice
        .labels
        .iter()
        .map(|(name, value)| (&**name, &**value));
    let labels: BTreeMap<_, _> = own.into_iter().chain(of_series).collect();
    let annotations = BTreeMap::from([
        ("summary", notice.summary.to_owned()),
        ("value", notice.value.to_string()),
        ("runbook_url", runbook_url(notice.rule)),
    ]);

    let status = match notice.over {
        None => "firing",
        Some(_) => "resolved",
    };
    let at = |time| humantime::format_rfc3339_millis(time).to_string();
    let fingerprint = fingerprint(&labels);

    let payload = Payload {
        version: "4",
        status,
        receiver: "treewarden",
        // Each alert is sent as a group of one, so its labels are also the common ones.
        group_key: fingerprint.clone(),
        truncated_alerts: 0,
        group_labels: BTreeMap::from([("alertname", notice.rule)]),
        common_labels: &labels,
        common_annotations: &annotations,
        external_url: "",
        alerts: [Alert {
            status,
            labels: &labels,
            annotations: &annotations,
            starts_at: at(notice.since),
            ends_at: notice.over.map_or_else(|| NO_END.to_owned(), at),
            generator_url: "",
            fingerprint,
        }],
    };

    // Serialization cannot fail, because JSON can represent every field.
    serde_json::to_vec(&payload).unwrap_or_default()
}

/// Hashes the labels with FNV-1a, as Prometheus does. The firing and the resolved notification of
/// an alert have the same fingerprint.
fn fingerprint(labels: &BTreeMap<&str, &str>) -> String {
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    for (name, value) in labels {
        for byte in name
            .bytes()
            .chain([0xff])
            .chain(value.bytes())
            .chain([0xff])
        {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
        }
    }
    format!("{hash:016x}")
}
