//! Version 0.0.4 of the Prometheus text format.

use std::fmt::Write;

use treewarden_runtime::{MetricFamily, MetricKind};

use super::merge::printable;
use crate::{
    reading::Reading,
    requests::{BOUNDS, RequestsReading},
};

const PREFIX: &str = "treewarden_";

/// The number of series per service: four outcomes, the buckets including `+Inf`, sum and count.
const PER_SERVICE: usize = 4 + BOUNDS.len() + 1 + 2;

pub(super) fn series_of_requests(reading: &Reading) -> usize {
    reading.requests.len() * PER_SERVICE
}

#[derive(Default)]
pub(super) struct Text(pub(super) String);

impl Text {
    pub(super) fn family(&mut self, family: &MetricFamily) {
        let kind = match family.kind {
            MetricKind::Counter => "counter",
            MetricKind::Gauge => "gauge",
        };
        // The standard process metrics have no prefix.
        let prefix = if family.name.starts_with("process_") {
            ""
        } else {
            PREFIX
        };
        let name = format!("{prefix}{}", family.name);
        self.head(&name, family.help, kind);
        for sample in &family.samples {
            let labels = sample.labels.iter().map(|(name, value)| (*name, &**value));
            self.sample(&name, labels, sample.value);
        }
    }

    pub(super) fn requests(&mut self, reading: &Reading) {
        if reading.requests.is_empty() {
            return;
        }
        let name = format!("{PREFIX}requests_total");
        self.head(&name, "Requests that were answered, by outcome.", "counter");
        for service in &reading.requests {
            for (outcome, count) in service.by_outcome() {
                let labels = [("service", &*service.service), ("outcome", outcome)];
                self.sample(&name, labels, count as f64);
            }
        }
        let name = format!("{PREFIX}request_seconds");
        self.head(&name, "How long requests took.", "histogram");
        for service in &reading.requests {
            self.histogram(&name, service);
        }
    }

    fn histogram(&mut self, name: &str, service: &RequestsReading) {
        let label = ("service", &*service.service);
        let mut sum = 0;
        let bounds = BOUNDS.iter().map(|bound| bound.to_string());
        for (bound, count) in bounds.chain(["+Inf".into()]).zip(service.buckets) {
            sum += count;
            let labels = [label, ("le", &*bound)];
            self.sample(&format!("{name}_bucket"), labels, sum as f64);
        }
        let seconds = service.took.as_secs_f64();
        self.sample(&format!("{name}_sum"), [label], seconds);
        self.sample(&format!("{name}_count"), [label], sum as f64);
    }

    fn head(&mut self, name: &str, help: &str, kind: &str) {
        let help = help.replace('\\', "\\\\").replace('\n', "\\n");
        self.line(format_args!("# HELP {name} {help}"));
        self.line(format_args!("# TYPE {name} {kind}"));
    }

    fn sample<'l>(
        &mut self,
        name: &str,
        labels: impl IntoIterator<Item = (&'l str, &'l str)>,
        value: f64,
    ) {
        self.0 += name;
        let mut before = '{';
        for (label, value) in labels {
            self.0.push(before);
            before = ',';
            self.0 += label;
            self.0 += "=\"";
            for character in printable(value).chars() {
                match character {
                    '\\' => self.0 += "\\\\",
                    '"' => self.0 += "\\\"",
                    '\n' => self.0 += "\\n",
                    other => self.0.push(other),
                }
            }
            self.0.push('"');
        }
        if before == ',' {
            self.0.push('}');
        }
        self.line(format_args!(" {value}"));
    }

    fn line(&mut self, line: std::fmt::Arguments<'_>) {
        // Writing to a string cannot fail.
        let _ = writeln!(self.0, "{line}");
    }
}
