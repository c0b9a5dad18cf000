//! Credentials never appear in `Debug` output or errors, and tolerate what editors add.

use std::time::Duration;

use treewarden_base::lease::Lease;
use treewarden_leases::{Access, SettingError};
use treewarden_leases::{consul::Consul, etcd::Etcd, kubernetes::Kubernetes};
use treewarden_leases::{postgres::Postgres, zookeeper::ZooKeeper};
use treewarden_test_support::free_port;

/// Checks the constructor's result, and the error of a request, which is all that `hold` logs.
async fn assert_redacted(provider: Result<impl Lease, SettingError>) {
    let mut text = format!("{provider:?}");
    if let Ok(provider) = provider {
        let result = provider.acquire("a", "me", Duration::from_millis(90)).await;
        text += &format!("{:?} {provider:?}", result.expect_err("no server listens"));
    }
    assert!(!text.contains("s3cret"), "{text}");
}

#[tokio::test]
async fn no_provider_reveals_credentials() {
    let host = format!("127.0.0.1:{}", free_port());
    for scheme in ["", "http://"] {
        let plain = Access::at(format!("{scheme}{host}"));
        for access in [
            plain.clone().password("app", "s3cret"),
            plain.clone().token("s3cret"),
            plain.token("s3cret\ns3cret"),
            Access::at(format!("{scheme}app:s3cret@{host}")),
            Access::at(format!("{scheme}app:s3cret,s3cret/s3cret@{host}")),
            Access::at(format!("{scheme}{host}/?token=s3cret,s3cret")),
            Access::at(format!("{scheme}{host}/?token=a@s3cret")),
        ] {
            assert!(!format!("{access:?}").contains("s3cret"), "{access:?}");
            assert_redacted(Etcd::new(access.clone())).await;
            assert_redacted(Consul::new(access.clone())).await;
            assert_redacted(Kubernetes::new(access.clone(), "shop")).await;
            assert_redacted(ZooKeeper::new(access)).await;
        }
    }
    for url in [
        format!("postgres://app:s3cret@{host}/shop"),
        format!("postgres://{host}/shop?password=s3cret@s3cret"),
        format!("postgres://{host}/shop?password=s3cret&s3cret=s3cret"),
        format!("host={host} password=s3cret"),
    ] {
        assert_redacted(Postgres::new(&url)).await;
    }
}
