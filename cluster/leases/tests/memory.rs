//! Leases in memory.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease::Lease;
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::memory::Memory;

struct InMemory(Memory);

type Coming<'s, T> = Pin<Box<dyn Future<Output = T> + Send + 's>>;

impl Subject for InMemory {
    fn client(&self) -> Arc<dyn Lease> {
        Arc::new(self.0.clone())
    }

    fn ttl(&self) -> Duration {
        Duration::from_secs(10)
    }

    fn is_clock_moved(&self) -> bool {
        true
    }

    fn set_running(&self, is_running: bool) -> Coming<'_, bool> {
        self.0.set_available(is_running);
        Box::pin(async { true })
    }

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        self.0.end(name);
        Box::pin(async { true })
    }
}

#[tokio::test(start_paused = true)]
async fn memory_conforms() {
    conformance::run(&InMemory(Memory::new())).await;
}
