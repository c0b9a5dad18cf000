//! The subset of PromQL that the alert rules need.
//!
//! Vectors match on all their labels, as in Prometheus without `on` and `ignoring`.

use std::{borrow::Cow, fmt, time::Duration};

/// A PromQL expression over the metrics of a service.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Expr {
    /// The latest value of each series.
    Last(Series),
    /// The increase of each counter within a time range.
    Increase(Series, Duration),
    /// The per-second increase of each counter within a time range.
    Rate(Series, Duration),
    /// An aggregation of the series that have the same values for these labels.
    By(Fold, Vec<Cow<'static, str>>, Box<Self>),
    /// A quantile, from 0 to 1, of a histogram's buckets.
    Quantile(f64, Box<Self>),
    /// A binary operation.
    Pair(Box<Self>, Operator, Box<Self>),
    /// A constant.
    Number(f64),
    /// The current Unix time, in seconds.
    Time,
}

/// A selector for the series of one metric.
#[derive(Clone, Debug, PartialEq)]
pub struct Series {
    pub(super) name: Cow<'static, str>,
    pub(super) labels: Vec<(Cow<'static, str>, Vec<Cow<'static, str>>)>,
}

/// An aggregation operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Fold {
    Sum,
    Max,
    Min,
    Count,
}

/// A binary operator. A comparison keeps the series for which it is true, with their values. If
/// both sides have series, it keeps the left-hand ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Operator {
    Minus,
    DividedBy,
    Above,
    Below,
    AtLeast,
    Equals,
    Differs,
    /// Keeps the series that exist on both sides.
    And,
}

/// Selects all series of a metric. Give its name without the prefix `treewarden_`.
pub fn series(name: impl Into<Cow<'static, str>>) -> Series {
    Series {
        name: name.into(),
        labels: Vec::new(),
    }
}

impl Series {
    /// Restricts the selector to series whose `label` has one of `values`.
    #[must_use]
    pub fn with(mut self, label: &'static str, values: &[&'static str]) -> Self {
        let values = values.iter().map(|value| (*value).into());
        self.labels.push((label.into(), values.collect()));
        self
    }

    /// Returns the latest value of each series.
    #[must_use]
    pub fn last(self) -> Expr {
        Expr::Last(self)
    }

    /// Returns the increase of each series within `range`.
    #[must_use]
    pub fn increase(self, range: Duration) -> Expr {
        Expr::Increase(self, range)
    }

    /// Returns the average per-second increase of each series within `range`.
    #[must_use]
    pub fn rate(self, range: Duration) -> Expr {
        Expr::Rate(self, range)
    }

    /// Returns the full name of the metric, including its prefix.
    pub(super) fn metric(&self) -> String {
        if self.name == "up" || self.name.starts_with("process_") {
            self.name.to_string()
        } else {
            format!("treewarden_{}", self.name)
        }
    }
}

impl Expr {
    /// Aggregates the series that have the same values for `labels`.
    #[must_use]
    pub fn by(self, fold: Fold, labels: &[&'static str]) -> Self {
        let labels = labels.iter().map(|label| (*label).into());
        Self::By(fold, labels.collect(), Box::new(self))
    }

    /// Returns a quantile of the histogram whose buckets this expression selects.
    #[must_use]
    pub fn quantile(self, quantile: f64) -> Self {
        Self::Quantile(quantile, Box::new(self))
    }

    /// Applies a binary operator to this expression and `other`.
    #[must_use]
    pub fn pair(self, operator: Operator, other: impl Into<Self>) -> Self {
        Self::Pair(Box::new(self), operator, Box::new(other.into()))
    }

    /// Keeps the series whose value is greater than `other`.
    #[must_use]
    pub fn above(self, other: impl Into<Self>) -> Self {
        self.pair(Operator::Above, other)
    }

    /// Keeps the series whose value is less than `other`.
    #[must_use]
    pub fn below(self, other: impl Into<Self>) -> Self {
        self.pair(Operator::Below, other)
    }

    /// Keeps the series that `other` also has.
    #[must_use]
    pub fn and(self, other: impl Into<Self>) -> Self {
        self.pair(Operator::And, other)
    }

    /// Returns the full names of all metrics in the expression.
    #[must_use]
    pub fn metrics(&self) -> Vec<String> {
        match self {
            Self::Last(series) | Self::Increase(series, _) | Self::Rate(series, _) => {
                vec![series.metric()]
            }
            Self::By(_, _, inner) | Self::Quantile(_, inner) => inner.metrics(),
            Self::Pair(left, _, right) => [left.metrics(), right.metrics()].concat(),
            Self::Number(_) | Self::Time => Vec::new(),
        }
    }

    /// Returns the longest time range in the expression.
    pub(super) fn range(&self) -> Duration {
        match self {
            Self::Increase(_, range) | Self::Rate(_, range) => *range,
            Self::By(_, _, inner) | Self::Quantile(_, inner) => inner.range(),
            Self::Pair(left, _, right) => left.range().max(right.range()),
            Self::Last(_) | Self::Number(_) | Self::Time => Duration::ZERO,
        }
    }
}

impl From<f64> for Expr {
    fn from(number: f64) -> Self {
        Self::Number(number)
    }
}

impl fmt::Display for Series {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.metric())?;
        for (number, (label, values)) in self.labels.iter().enumerate() {
            f.write_str(if number == 0 { "{" } else { ", " })?;
            match &values[..] {
                [value] => write!(f, "{label}={value:?}")?,
                values => write!(f, "{label}=~{:?}", values.join("|"))?,
            }
        }
        f.write_str(if self.labels.is_empty() { "" } else { "}" })
    }
}

/// Formats the expression as PromQL.
impl fmt::Display for Expr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Last(series) => write!(f, "{series}"),
            Self::Increase(series, range) => write!(f, "increase({series}[{}])", short(*range)),
            Self::Rate(series, range) => write!(f, "rate({series}[{}])", short(*range)),

            Self::By(fold, labels, inner) => {
                let fold = match fold {
                    Fold::Sum => "sum",
                    Fold::Max => "max",
                    Fold::Min => "min",
                    Fold::Count => "count",
                };
                if labels.is_empty() {
                    write!(f, "{fold}({inner})")
                } else {
                    write!(f, "{fold} by ({}) ({inner})", labels.join(", "))
                }
            }
            Self::Quantile(quantile, inner) => {
                write!(f, "histogram_quantile({quantile}, {inner})")
            }

            Self::Pair(left, operator, right) => {
                let operator = match operator {
                    Operator::Minus => "-",
                    Operator::DividedBy => "/",
                    Operator::Above => ">",
                    Operator::Below => "<",
                    Operator::AtLeast => ">=",
                    Operator::Equals => "==",
                    Operator::Differs => "!=",
                    Operator::And => "and",
                };
                write!(f, "{} {operator} {}", Side(left), Side(right))
            }

            Self::Number(number) => write!(f, "{number}"),
            Self::Time => f.write_str("time()"),
        }
    }
}

/// Formats an operand, in parentheses if it is a binary operation.
struct Side<'a>(&'a Expr);

impl fmt::Display for Side<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Expr::Pair(..) => write!(f, "({})", self.0),
            other => write!(f, "{other}"),
        }
    }
}

/// Formats a duration in Prometheus syntax, such as `90s`, `5m` or `3d`.
pub(super) fn short(time: Duration) -> String {
    let seconds = time.as_secs();
    let units = [(86400, 'd'), (3600, 'h'), (60, 'm')];
    let unit = units
        .iter()
        .find(|(unit, _)| seconds >= *unit && seconds.is_multiple_of(*unit));
    let (unit, letter) = unit.copied().unwrap_or((1, 's'));
    format!("{}{letter}", seconds / unit)
}
