//! URLs and environment variables, without a server.

use std::time::Duration;

use crate::{Address, AddressError};

fn parse(url: &str, variables: &[(&str, &str)]) -> Result<Address, AddressError> {
    let variable = |name: &str| {
        Some(
            variables
                .iter()
                .find(|variable| variable.0 == name)?
                .1
                .to_owned(),
        )
    };
    Address::parse_in(url, &variable, None)
}

#[test]
fn url_names_the_servers_the_database_and_the_password() {
    for (url, place, password) in [
        ("postgresql://app:pw@db:6432/shop", "db:6432/shop", "pw"),
        (
            "\u{feff}postgres://app:pw@db/shop\r\n",
            "db:5432/shop",
            "pw",
        ),
        ("postgres://app:a/b?c=d:%40@db", "db:5432/app", "a/b?c=d:@"),
        ("postgres://db/shop?password=a@b", "db:5432/shop", "a@b"),
        ("postgres://a:pw@db/shop?user=a@b", "db:5432/shop", "pw"),
        ("postgres://a,[::1]:1/x", "a:5432,[::1]:1/x", ""),
        ("postgres://a,b/x?port=1", "a:1,b:1/x", ""),
        ("postgres://a/x?host=b&port=1", "a:5432,b:1/x", ""),
        ("postgres:///x?host=a&host=b&port=1,2", "a:1,b:2/x", ""),
        ("postgres://%2Frun%2Fpg/it's", "/run/pg:5432/it's", ""),
        ("postgres:///x?hostaddr=127.0.0.1", "127.0.0.1:5432/x", ""),
        (
            "postgres://db/x?gssencmode=disable&target_session_attrs=primary",
            "db:5432/x",
            "",
        ),
    ] {
        let address = parse(url, &[]).expect(url);
        assert_eq!(address.place(), format!("postgres://{place}"));
        assert_eq!(format!("{address:?}"), address.place());
        assert_eq!(
            address.config.get_password().unwrap_or_default(),
            password.as_bytes()
        );
    }
}

#[test]
fn url_overrides_the_environment_and_the_defaults() {
    let variables = [
        ("PGAPPNAME", "env"),
        ("PGPASSWORD", "env"),
        ("PGSSLMODE", "wrong"),
    ];
    let url = "postgres://a:url@db/?tcp_user_timeout=1000&connect_timeout=3&keepalives_idle=7\
               &application_name=url&sslmode=require";
    let config = parse(url, &variables).expect(url).config;
    assert_eq!(config.get_tcp_user_timeout(), Some(&Duration::from_secs(1)));
    assert_eq!(config.get_connect_timeout(), Some(&Duration::from_secs(3)));
    assert_eq!(config.get_keepalives_idle(), Duration::from_secs(7));
    assert_eq!(config.get_application_name(), Some("url"));
    assert_eq!(config.get_password(), Some(&b"url"[..]));

    let config = parse("postgres://db", &[]).expect("it is valid").config;
    assert_eq!(
        config.get_tcp_user_timeout(),
        Some(&Duration::from_secs(30))
    );
    assert_eq!(config.get_keepalives_idle(), Duration::from_secs(15));
}

#[test]
fn environment_does_not_redirect_a_url_that_names_a_host() {
    let variables = [
        ("PGHOST", "other"),
        ("PGPORT", "1"),
        ("PGDATABASE", "x"),
        ("PGUSER", "env"),
    ];
    for (url, place, user) in [
        ("postgres://", "postgres://other:1/x", Some("env")),
        ("postgres://app@db", "postgres://db:5432/app", Some("app")),
        ("postgres://db", "postgres://db:5432/", None),
        ("postgres://db/shop", "postgres://db:5432/shop", Some("env")),
    ] {
        let address = parse(url, &variables).expect(url);
        assert_eq!((address.place(), address.config.get_user()), (place, user));
    }
}

#[test]
fn invalid_url_is_explained_without_its_password() {
    for (url, hint) in [
        ("host=db password=s3cret", "postgres://"),
        ("postgres://app:s3cret@1@db/shop", "%40"),
        ("postgres://app:?s3cret@db:port/shop", "port"),
        ("postgres://app:s3cret/shop", "port"),
        ("postgres://app:s3cret@[::1/shop", "IPv6"),
        ("postgres://db/shop?password=a&s3cret", "%26"),
        ("postgres://db/shop?password=a&s3cret=b", "%26"),
        ("postgres://db/shop?sslcrl=x&password=s3cret@a", "sslcrl"),
        (
            "postgres://db/shop?sslmode=require?password=s3cret",
            "verify-full",
        ),
        (
            "postgres://db/shop?connect_timeout=s3cret",
            "connect_timeout",
        ),
        ("postgres://db/shop?gssencmode=require", "GSSAPI"),
        ("postgres://db/shop?uselibpqcompat=s3cret", "true or false"),
        (
            "postgres://db/?uselibpqcompat=1&sslrootcert=system&sslmode=require",
            "verify-full",
        ),
        ("postgres://app:s3cret@/shop", "?host="),
        ("postgres://db/shop&password=s3cret", "first option"),
        ("postgres://db;Password=s3cret", "first option"),
        ("postgres://db/?dbname=shop;pwd=s3cret", "first option"),
        (
            "postgres://db/?sslrootcert=a?password=s3cret",
            "first option",
        ),
        ("postgres://db/?password=s3cret&sslcrl=x", "sslcrl"),
        ("postgres://db/?sslpassword=s3cret&s3cret=x", "sslpassword"),
        ("postgres:///shop?host=@s3cret", "abstract"),
    ] {
        let error = parse(url, &[]).expect_err(url).to_string();
        assert!(
            error.contains(hint) && !error.contains("s3cret"),
            "{url}: {error}"
        );
    }
}

#[test]
fn error_names_the_variables_that_may_have_caused_it() {
    let error = parse("postgres://db/shop", &[("PGSSLMODE", "on")]).expect_err("it is invalid");
    assert!(error.to_string().contains("sets PGSSLMODE"), "{error}");
}

#[test]
fn each_option_of_libpq_is_accepted_or_refused_by_name() {
    let accepted = "user=a passfile=a channel_binding=require connect_timeout=1 dbname=a host=a \
        port=1 client_encoding=UTF8 options=a application_name=a fallback_application_name=a \
        keepalives=1 keepalives_idle=1 keepalives_interval=1 keepalives_count=1 tcp_user_timeout=1 \
        hostaddr=::1 sslmode=require sslnegotiation=direct sslcompression=0 sslcert=a sslkey=a \
        sslcertmode=allow sslrootcert=a sslsni=0 min_protocol_version=3.0 max_protocol_version=latest \
        ssl_min_protocol_version=TLSv1.2 ssl_max_protocol_version=TLSv1.3 gssencmode=disable \
        krbsrvname=a gsslib=a gssdelegation=0 replication=false target_session_attrs=any \
        load_balance_hosts=random";
    for option in accepted.split(' ') {
        parse(&format!("postgres://db/?password=a&{option}"), &[]).expect(option);
    }
    let refused = "service=a sslcertmode=require sslpassword=a sslcrl=a sslcrldir=a requirepeer=a \
        require_auth=md5 min_protocol_version=3.2 ssl_min_protocol_version=TLSv1.3 \
        ssl_max_protocol_version=TLSv1.2 gssencmode=require replication=database scram_client_key=a \
        scram_server_key=a oauth_issuer=a oauth_client_id=a oauth_client_secret=a oauth_scope=a \
        sslkeylogfile=a keepalives_count=a";
    for option in refused.split(' ') {
        let error = parse(&format!("postgres://db/?password=a&{option}"), &[]).expect_err(option);
        let (name, _) = option.split_once('=').expect(option);
        assert!(error.to_string().contains(name), "{error}");
    }
    let url = "postgres://db?keepalives_count=7&fallback_application_name=shop";
    let config = parse(url, &[]).expect(url).config;
    assert_eq!(config.get_keepalives_retries(), Some(7));
    assert_eq!(config.get_application_name(), Some("shop"));
}
