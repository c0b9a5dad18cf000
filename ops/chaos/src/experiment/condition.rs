//! Conditions on the metrics of a service.

use std::{fmt, time::SystemTime};

use treewarden_operate::alerts::{Evaluator, Expr};

use crate::fields::{FieldError, Fields};

/// A metric expression with a bound.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Condition {
    /// The display name.
    pub(super) name: String,
    pub(super) measure: Expr,
    pub(super) bound: Bound,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Bound {
    Below(f64),
    Above(f64),
    Equals(f64),
}

/// The result of a measurement. Of several series, the worst one relative to the bound is used.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Measured {
    /// The metric does not exist or has no value, such as an error ratio without requests.
    Nothing,
    Within(f64),
    Beyond(f64),
}

impl Measured {
    pub(super) fn value(self) -> Option<f64> {
        match self {
            Self::Nothing => None,
            Self::Within(value) | Self::Beyond(value) => Some(value),
        }
    }
}

impl Bound {
    fn holds(self, value: f64) -> bool {
        match self {
            Self::Below(max) => value < max,
            Self::Above(min) => value > min,
            Self::Equals(wanted) => value == wanted,
        }
    }

    /// Returns how far `value` is beyond the bound.
    fn excess(self, value: f64) -> f64 {
        match self {
            Self::Below(max) => value - max,
            Self::Above(min) => min - value,
            Self::Equals(wanted) => (value - wanted).abs(),
        }
    }
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Below(max) => write!(f, "below {max}"),
            Self::Above(min) => write!(f, "above {min}"),
            Self::Equals(wanted) => write!(f, "{wanted}"),
        }
    }
}

impl Condition {
    pub(super) fn measured(&self, evaluator: &Evaluator, now: SystemTime) -> Measured {
        let values = evaluator.value(&self.measure, now).into_values();
        // A ratio of 0 to 0 requests is NaN, which counts as no value.
        let values = values.filter(|value| !value.is_nan());
        let worst = values.max_by(|one, other| {
            let one = self.bound.excess(*one);
            let other = self.bound.excess(*other);
            one.total_cmp(&other)
        });
        match worst {
            None => Measured::Nothing,
            Some(value) if self.bound.holds(value) => Measured::Within(value),
            Some(value) => Measured::Beyond(value),
        }
    }

    /// Returns the value of any series that satisfies the bound. This is used for abort conditions.
    pub(super) fn met(&self, evaluator: &Evaluator, now: SystemTime) -> Option<f64> {
        let mut values = evaluator.value(&self.measure, now).into_values();
        values.find(|value| self.bound.holds(*value))
    }

    /// Reads and consumes the fields of a condition.
    pub(super) fn read(fields: &mut Fields) -> Result<Self, FieldError> {
        let text = fields.text("measure")?;
        let text = text.ok_or_else(|| {
            fields.wrong(
                "measure",
                "it is missing; write an expression over /metrics, such as max(queue_fullness_ratio)",
            )
        })?;
        let measure = text.parse::<Expr>().map_err(|error| {
            let why = format!("{error}; the syntax is a subset of PromQL");
            fields.wrong("measure", why)
        })?;
        let number = |text: &str| text.parse::<f64>().ok().filter(|number| number.is_finite());
        let below = fields.read("below", "a number", number)?.map(Bound::Below);
        let above = fields.read("above", "a number", number)?.map(Bound::Above);
        let equals = fields
            .read("equals", "a number", number)?
            .map(Bound::Equals);
        let mut bounds = [below, above, equals].into_iter().flatten();
        let (Some(bound), None) = (bounds.next(), bounds.next()) else {
            return Err(fields.wrong("measure", "set exactly one of below, above or equals"));
        };
        Ok(Self {
            name: fields.text("name")?.unwrap_or(text),
            measure,
            bound,
        })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use treewarden_operate::alerts::Needs;

    use super::*;

    fn condition(line: &str) -> Result<Condition, FieldError> {
        let mut fields = Fields::of_line(line, "measure")?;
        let condition = Condition::read(&mut fields)?;
        fields.end().map(|()| condition)
    }

    #[test]
    fn worst_series_counts_and_a_missing_metric_is_not_healthy() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1000);
        let mut evaluator = Evaluator::new(Vec::new(), Needs::Node);
        let text = "treewarden_queued{group=\"a\"} 3\ntreewarden_queued{group=\"b\"} 7\ntreewarden_none 0\n";
        evaluator.read(now, None, text);
        let measured = |line| condition(line).unwrap().measured(&evaluator, now);
        assert_eq!(measured("queued below=10"), Measured::Within(7.0));
        assert_eq!(measured("queued below=5"), Measured::Beyond(7.0));
        assert_eq!(measured("queued above=5"), Measured::Beyond(3.0));
        assert_eq!(measured("'sum(queued)' equals=10"), Measured::Within(10.0));
        let met = |line| condition(line).unwrap().met(&evaluator, now);
        assert_eq!(
            (met("queued above=5"), met("queued above=8")),
            (Some(7.0), None)
        );
        assert_eq!(measured("gone below=10"), Measured::Nothing);
        assert_eq!(measured("'none / none' below=10"), Measured::Nothing);
    }

    #[test]
    fn condition_needs_a_measure_and_exactly_one_bound() {
        for (line, part) in [
            ("below=1", "missing"),
            ("queued", "one of below"),
            ("queued below=1 above=0", "one of below"),
            ("'sum(queued' below=1", "at character 11"),
            ("queued below=much", "a number"),
        ] {
            let error = condition(line).expect_err(line);
            assert!(error.why.contains(part), "{line}: {error}");
        }
    }
}
