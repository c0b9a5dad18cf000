//! The systems. Each has its default settings, and implements every workload in the same three files.

pub(crate) mod erlang;
mod on_actix;
mod on_kameo;
#[cfg(feature = "ractor")]
mod on_ractor;
mod on_tokio;
mod on_treewarden;

use tokio::runtime::Runtime;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum System {
    Treewarden,
    Tokio,
    #[cfg(feature = "ractor")]
    Ractor,
    Kameo,
    Actix,
    Erlang,
}

impl System {
    /// In the order of the report.
    pub(crate) const ALL: &[System] = &[
        System::Treewarden,
        System::Tokio,
        #[cfg(feature = "ractor")]
        System::Ractor,
        System::Kameo,
        System::Actix,
        System::Erlang,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            System::Treewarden => "treewarden",
            System::Tokio => "tokio",
            #[cfg(feature = "ractor")]
            System::Ractor => "ractor",
            System::Kameo => "kameo",
            System::Actix => "actix",
            System::Erlang => "erlang",
        }
    }

    /// Returns whether the lead is measured against this system. Plain tokio has no actors.
    pub(crate) fn is_peer(self) -> bool {
        !matches!(self, System::Treewarden | System::Tokio)
    }

    /// Runs a workload in this process, and returns its result.
    pub(crate) fn run(self, workload: &str, size: u64) -> Result<u64, String> {
        // This is the runtime of `#[tokio::main]`. Its shutdown is not measured, so it is leaked.
        let runtime = || &*Box::leak(Box::new(Runtime::new().expect("a runtime starts")));
        match self {
            System::Treewarden => {
                let result = runtime().block_on(on_treewarden::run(workload, size));
                result.map_err(|error| error.to_string())
            }
            System::Tokio => Ok(runtime().block_on(on_tokio::run(workload, size))),
            #[cfg(feature = "ractor")]
            System::Ractor => {
                let result = runtime().block_on(on_ractor::run(workload, size));
                result.map_err(|error| error.to_string())
            }
            System::Kameo => Ok(runtime().block_on(on_kameo::run(workload, size))),
            System::Actix => {
                let system = Box::leak(Box::new(actix::System::new()));
                Ok(system.block_on(on_actix::run(workload, size)))
            }
            System::Erlang => Err("Erlang runs in its own process; use --system erlang".into()),
        }
    }
}

/// Defines `run`, which selects one of the workloads of a system by its name.
macro_rules! define_run {
    () => {
        pub(super) async fn run(workload: &str, n: u64) -> Outcome {
            match workload {
                "pingpong" => messaging::pingpong::run(n).await,
                "ring" => messaging::ring::run(n).await,
                "counting" => messaging::counting::run(n).await,
                "throughput" => messaging::throughput::run(n).await,
                "creation" => messaging::creation::run(n).await,
                "skynet" => messaging::skynet::run(n).await,
                "chameneos" => coordination::chameneos::run(n).await,
                "big" => coordination::big::run(n).await,
                "buffer" => coordination::buffer::run(n).await,
                "philosophers" => coordination::philosophers::run(n).await,
                "banking" => coordination::banking::run(n).await,
                "pipeline" => services::pipeline::run::<Vec<u8>>(n).await,
                "pipeline-inline" => services::pipeline::run::<[u8; 1024]>(n).await,
                "broadcast" => services::broadcast::run(n).await,
                "deadlines" => services::deadlines::run(n).await,
                "timers" => services::timers::run(n).await,
                "churn" => services::churn::run(n).await,
                "sessions" => services::sessions::run(n).await,
                "supervisor" => services::supervisor::run(n).await,
                _ => unreachable!("the command line accepts only these names"),
            }
        }
    };
}
use define_run;
