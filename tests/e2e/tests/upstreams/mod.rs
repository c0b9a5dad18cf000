//! Calls to HTTP and gRPC servers of other projects. Each server counts its effects, and no error
//! may call a handled request safe to retry.

mod grpc;
mod http;

use std::time::Duration;

use treewarden::resilience::dependency::{Dependency, DependencyConfig};

fn dependency(attempt_timeout: Duration) -> Dependency {
    DependencyConfig::new(attempt_timeout).build().unwrap()
}
