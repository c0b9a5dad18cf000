use std::time::Duration;

use super::*;

fn section(document: &str) -> Section {
    Section::new(&Field::parse(document).unwrap())
}

#[test]
fn a_text_is_read_as_tolerantly_as_a_file() {
    let expected = Field::parse("a = 1\n[b]\nc = 'x'\n");
    assert!(expected.is_ok());
    for document in ["\u{feff}a = 1\r\n[b]\r\nc = 'x'", "a = 1\r[b]\rc = 'x'\r"] {
        assert_eq!(Field::parse(document), expected, "{document:?}");
    }
}

#[test]
fn a_syntax_error_names_its_line_and_look_alike_characters() {
    let error = Field::parse("a = 1\n\nb = \u{201c}x\u{201d}").unwrap_err();
    assert_eq!(error.place, Place::Line(3));
    assert!(error.message().contains("U+201C"), "{error}");
}

#[test]
fn an_unknown_field_gets_a_suggestion_or_the_list_of_fields() {
    for (name, hint) in [
        ("timout", "did you mean \"timeout\"?"),
        ("TIMEOUT", "did you mean \"timeout\"?"),
        ("color", "there are: timeout, tries"),
    ] {
        let mut whole = section(&format!("\n[bank]\n{name} = 1"));
        let mut bank = whole.section_or_empty("bank").unwrap();
        assert_eq!(
            (
                bank.field("tries").is_none(),
                bank.field("timeout").is_none()
            ),
            (true, true)
        );
        let expected = format!("line 3: bank.{name}: there is no such field; {hint}");
        assert_eq!(bank.finish().unwrap_err().to_string(), expected);
    }
}

#[test]
fn only_a_lenient_section_converts_between_types() {
    let document = "n = '1_000'\nis = 'yes'\ntext = 1.50\nlist = 'a'\nshare = '0.5'";
    let mut lenient = section(document).lenient();
    assert_eq!(lenient.integer("n", 0..=1000), Ok(Some(1000)));
    assert_eq!(lenient.boolean("is"), Ok(Some(true)));
    assert_eq!(lenient.string("text"), Ok(Some("1.50".into())));
    assert_eq!(lenient.strings("list"), Ok(Some(vec!["a".into()])));
    assert_eq!(lenient.float("share", 0.0..=1.0), Ok(Some(0.5)));
    let mut strict = section(document);
    let error = strict.integer("n", 0..=1000).unwrap_err().to_string();
    assert_eq!(
        error,
        "line 1: n: it has to be a whole number, but it is a string"
    );
    assert!(strict.boolean("is").is_err() && strict.string("text").is_err());
    assert!(strict.strings("list").is_err() && strict.float("share", 0.0..=1.0).is_err());
}

#[test]
fn a_number_without_digits_is_not_reported_as_too_large() {
    let message = |document: &str| Field::parse(document).unwrap_err().message().to_owned();
    assert_eq!(message("a = 0x"), "the number is invalid");
    let huge = format!("a = {}", "9".repeat(40));
    assert_eq!(message(&huge), "the number is too large");
}

#[test]
fn integers_cover_i64_and_u64_in_every_notation() {
    let mut whole = section("a = 18446744073709551615\nb = -1_0");
    assert_eq!(whole.integer("a", 0..=u64::MAX), Ok(Some(u64::MAX)));
    assert_eq!(whole.integer("b", -10..=0), Ok(Some(-10)));
    assert_eq!(section("c = 0xff").integer("c", 0..=255), Ok(Some(255)));
}

#[test]
fn an_invalid_duration_names_its_bounds_and_the_remedy() {
    let bounds = Duration::ZERO..=Duration::from_secs(3600);
    let error = section("t = '5M'").duration("t", bounds).unwrap_err();
    let expected = "it is \"5M\"; it has to be a duration from 0s to 1h; the unit M is ambiguous";
    assert!(error.message().starts_with(expected), "{error}");
}
