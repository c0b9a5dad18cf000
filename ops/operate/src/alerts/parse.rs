//! Parses the PromQL that [`Expr`] formats.
//!
//! It accepts selectors, `rate`, `increase`, `sum`, `max`, `min`, `count`, `histogram_quantile` and
//! the operators `- / > < >= == != and`. The prefix `treewarden_` is optional.

use std::{str::FromStr, time::Duration};

use super::{Expr, Fold, Operator, Series};

/// A syntax error in an expression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("at character {at}: {why}")]
#[non_exhaustive]
pub struct ExprError {
    /// The position of the error, in characters, starting at 1.
    pub at: usize,
    /// A description of the error.
    pub why: String,
}

/// The binary operators with their precedence. A higher number binds more tightly.
const OPERATORS: [(&str, Operator, u8); 8] = [
    ("and", Operator::And, 0),
    (">=", Operator::AtLeast, 1),
    ("==", Operator::Equals, 1),
    ("!=", Operator::Differs, 1),
    (">", Operator::Above, 1),
    ("<", Operator::Below, 1),
    ("-", Operator::Minus, 2),
    ("/", Operator::DividedBy, 3),
];

/// The maximum nesting depth of an expression.
const DEPTH_MAX: usize = 32;

impl FromStr for Expr {
    type Err = ExprError;

    fn from_str(text: &str) -> Result<Self, ExprError> {
        let mut reader = Reader {
            text,
            left: text,
            depth: 0,
        };
        let expr = reader.operation(0)?;
        match reader.trimmed() {
            "" => Ok(expr),
            _ => Err(reader.wrong("expected an operator or the end of the expression")),
        }
    }
}

struct Reader<'t> {
    text: &'t str,
    left: &'t str,
    depth: usize,
}

impl<'t> Reader<'t> {
    fn wrong(&self, why: impl Into<String>) -> ExprError {
        let read = self.text.len() - self.left.len();
        ExprError {
            at: self.text[..read].chars().count() + 1,
            why: why.into(),
        }
    }

    fn trimmed(&mut self) -> &'t str {
        self.left = self.left.trim_start();
        self.left
    }

    /// Consumes `wanted` if it comes next, and returns whether it did.
    fn takes(&mut self, wanted: &str) -> bool {
        let rest = self.trimmed().strip_prefix(wanted);
        if let Some(rest) = rest {
            self.left = rest;
        }
        rest.is_some()
    }

    fn needs(&mut self, wanted: &str) -> Result<(), ExprError> {
        if self.takes(wanted) {
            Ok(())
        } else {
            Err(self.wrong(format!("expected {wanted:?}")))
        }
    }

    /// Consumes and returns the leading characters that match `is_part`. The result may be empty.
    fn word(&mut self, is_part: impl Fn(char) -> bool) -> &'t str {
        let text = self.trimmed();
        let end = text.find(|letter| !is_part(letter)).unwrap_or(text.len());
        self.left = &text[end..];
        &text[..end]
    }

    fn name(&mut self) -> &'t str {
        self.word(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    }

    /// Parses operands that are joined by operators with a precedence of at least `binds`.
    fn operation(&mut self, binds: u8) -> Result<Expr, ExprError> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(self.wrong("the expression is nested more than 32 levels deep"));
        }
        let mut expr = self.side()?;
        loop {
            let text = self.trimmed();
            let found = OPERATORS.iter().find(|(sign, _, at)| {
                let rest = text.strip_prefix(sign);
                // `and` is an operator only if it is not the start of a longer word.
                let ends = |rest: &str| *sign != "and" || !rest.starts_with(char::is_alphanumeric);
                *at >= binds && rest.is_some_and(ends)
            });
            let Some((sign, operator, at)) = found else {
                self.depth -= 1;
                return Ok(expr);
            };
            self.left = &text[sign.len()..];
            let other = self.operation(at + 1)?;
            expr = expr.pair(*operator, other);
        }
    }

    /// Parses one operand: an expression in parentheses, a number, a function call or a selector.
    fn side(&mut self) -> Result<Expr, ExprError> {
        if self.takes("(") {
            // The lowest precedence, 0, allows every operator inside the parentheses.
            let inner = self.operation(0)?;
            self.needs(")")?;
            return Ok(inner);
        }
        if self.trimmed().starts_with(|c: char| c.is_ascii_digit()) {
            return self.number().map(Expr::Number);
        }

        let before = self.left;
        let name = self.name();
        let fold = match name {
            "" => return Err(self.wrong("expected a metric, a number or a parenthesis")),
            "time" if self.takes("(") => {
                self.needs(")")?;
                return Ok(Expr::Time);
            }
            "rate" | "increase" => {
                self.needs("(")?;
                let series = self.series()?;
                self.needs("[")?;
                let range = self.range()?;
                self.needs("]")?;
                self.needs(")")?;
                return Ok(match name {
                    "rate" => series.rate(range),
                    _ => series.increase(range),
                });
            }
            "histogram_quantile" => {
                self.needs("(")?;
                let quantile = self.number()?;
                self.needs(",")?;
                let inner = self.operation(0)?;
                self.needs(")")?;
                return Ok(inner.quantile(quantile));
            }
            "sum" => Fold::Sum,
            "max" => Fold::Max,
            "min" => Fold::Min,
            "count" => Fold::Count,
            _ => {
                // The name is not a function, so it is parsed again as the start of a selector.
                self.left = before;
                return self.series().map(Series::last);
            }
        };
        self.aggregation(fold)
    }

    /// Parses the rest of an aggregation after its name: `by (labels)`, if any, and the operand.
    fn aggregation(&mut self, fold: Fold) -> Result<Expr, ExprError> {
        let mut labels = Vec::new();
        if self.takes("by") {
            self.needs("(")?;
            while !self.takes(")") {
                match self.name() {
                    "" => return Err(self.wrong("expected a label")),
                    label => labels.push(label.to_owned().into()),
                }
                self.takes(",");
            }
        }

        self.needs("(")?;
        let inner = self.operation(0)?;
        self.needs(")")?;
        Ok(Expr::By(fold, labels, Box::new(inner)))
    }

    fn number(&mut self) -> Result<f64, ExprError> {
        let before = self.trimmed();
        let text = self.word(|letter| letter.is_ascii_alphanumeric() || letter == '.');
        text.parse().map_err(|_| {
            self.left = before;
            self.wrong("expected a number")
        })
    }

    fn range(&mut self) -> Result<Duration, ExprError> {
        let before = self.trimmed();
        let number = self.word(|letter| letter.is_ascii_digit());
        let unit = match self.word(char::is_alphabetic) {
            "s" => Some(1),
            "m" => Some(60),
            "h" => Some(3600),
            "d" => Some(86400),
            _ => None,
        };
        let seconds = number.parse::<u64>().ok().zip(unit);
        let seconds = seconds.and_then(|(number, unit)| number.checked_mul(unit));
        seconds.map(Duration::from_secs).ok_or_else(|| {
            self.left = before;
            self.wrong("expected a duration such as 30s or 5m")
        })
    }

    /// Parses a selector, such as `name{label="a",other=~"b|c"}`. The text after `=~` is a list of
    /// exact alternatives, not a general regular expression.
    fn series(&mut self) -> Result<Series, ExprError> {
        let name = self.name();
        if name.is_empty() {
            return Err(self.wrong("expected a metric name"));
        }
        let name = name.strip_prefix("treewarden_").unwrap_or(name);
        let mut series = super::series(name.to_owned());

        if !self.takes("{") {
            return Ok(series);
        }
        while !self.takes("}") {
            let label = self.name();
            if label.is_empty() {
                return Err(self.wrong("expected a label"));
            }

            // `=~` is tried first, because `=` is its prefix.
            let has_several = self.takes("=~");
            if !has_several {
                self.needs("=")?;
            }
            let text = self.quoted()?;
            let values = if has_several {
                text.split('|')
                    .map(|value| value.to_owned().into())
                    .collect()
            } else {
                vec![text.into()]
            };

            series.labels.push((label.to_owned().into(), values));
            // The comma is optional.
            self.takes(",");
        }
        Ok(series)
    }

    fn quoted(&mut self) -> Result<String, ExprError> {
        self.needs("\"")?;
        let mut value = String::new();
        let mut letters = self.left.char_indices();
        while let Some((at, letter)) = letters.next() {
            match letter {
                '"' => {
                    self.left = &self.left[at + 1..];
                    return Ok(value);
                }
                '\\' => match letters.next() {
                    Some((_, 'n')) => value.push('\n'),
                    Some((_, other)) => value.push(other),
                    None => break,
                },
                other => value.push(other),
            }
        }
        Err(self.wrong("unterminated string"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alerts::rules;

    #[test]
    fn each_rule_round_trips_through_its_text() {
        for rule in rules() {
            let text = rule.expr.to_string();
            let read: Expr = text
                .parse()
                .unwrap_or_else(|error| panic!("{text}: {error}"));
            assert_eq!(read, rule.expr, "{text}");
        }
    }

    #[test]
    fn precedence_matches_prometheus_and_prefix_is_optional() {
        for (text, same) in [
            ("a / b - c > 1", "((a / b) - c) > 1"),
            ("a > 1 and b < 2", "(a > 1) and (b < 2)"),
            ("a - b - c", "(a - b) - c"),
            ("treewarden_ready", "ready"),
            ("sum(ready)", "sum by () (ready)"),
            (" up{ job = \"x\" , } ", "up{job=\"x\"}"),
            ("android", "android"),
        ] {
            let read = |text: &str| text.parse::<Expr>();
            assert_eq!(read(text), read(same), "{text}");
            assert!(read(text).is_ok(), "{text}");
        }
    }

    #[test]
    fn syntax_error_reports_its_position() {
        let deep = format!("{}a{}", "(".repeat(100), ")".repeat(100));
        for (text, at) in [
            ("", 1),
            ("a >", 4),
            ("a b", 3),
            ("rate(a)", 7),
            ("rate(a[5])", 8),
            ("a{b=c}", 5),
            ("a{b=\"c}", 6),
            ("sum(a", 6),
            ("ü", 1),
            (&*deep, 33),
        ] {
            let error = text.parse::<Expr>().expect_err(text);
            assert_eq!(error.at, at, "{text}: {error}");
        }
    }
}
