//! The systems that are compared, and the commands that start their measurement processes.
//!
//! Every Rust system has one file with the same layout: its actors (counter, relay, idle, fragile),
//! and then its [`Peer`] implementation. `wakes` and `no_supervisor` are not systems, but baselines
//! for a few workloads.
//!
//! [`Peer`]: crate::peer::Peer

use std::process::Command;
use std::{env, io};

use crate::measure::measure;
use crate::workload::{Measurement, RuntimeKind, Scale, Workload};

mod actix;
pub(crate) mod erlang;
mod kameo;
mod least;
mod no_supervisor;
#[cfg(feature = "ractor")]
mod ractor;
#[cfg(feature = "ractor")]
mod ractor_supervisor;
mod tokio_channel;
mod treewarden;
mod wakes;
mod xtra;

/// A system under measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum System {
    Treewarden,
    /// Treewarden with full handler observability: a tracing subscriber and a metrics recorder.
    TreewardenObserved,
    Ractor,
    /// ractor with the ractor-supervisor crate, for the workloads that need a supervisor.
    RactorSupervisor,
    Kameo,
    /// actix with actors and clients in different arbiters, if the runtime is `multi`.
    Actix,
    /// actix with everything in one arbiter.
    ActixOne,
    Xtra,
    Tokio,
    /// The baseline cost of plain tokio tasks.
    Least,
    /// Treewarden's children, started and stopped without a supervisor.
    NoSupervisor,
    /// Tokio tasks that only wake each other.
    Wakes,
    /// Bare Erlang processes.
    Erlang,
    /// Erlang's `gen_server`.
    ErlangGen,
}

impl System {
    /// In the order in which they are measured.
    pub(crate) const ALL: [System; 14] = [
        System::Treewarden,
        System::TreewardenObserved,
        System::Ractor,
        System::RactorSupervisor,
        System::Kameo,
        System::Actix,
        System::ActixOne,
        System::Xtra,
        System::Tokio,
        System::Least,
        System::NoSupervisor,
        System::Wakes,
        System::Erlang,
        System::ErlangGen,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            System::Treewarden => "treewarden",
            System::TreewardenObserved => "observed",
            System::Ractor => "ractor",
            System::RactorSupervisor => "ractor-sup",
            System::Kameo => "kameo",
            System::Actix => "actix",
            System::ActixOne => "actix-one",
            System::Xtra => "xtra",
            System::Tokio => "tokio",
            System::Least => "least",
            System::NoSupervisor => "no-supervisor",
            System::Wakes => "wakes",
            System::Erlang => "erlang",
            System::ErlangGen => "erlang-gen",
        }
    }

    pub(crate) fn is_erlang(self) -> bool {
        self.erlang_variant().is_some()
    }

    fn erlang_variant(self) -> Option<erlang::Variant> {
        match self {
            System::Erlang => Some(erlang::Variant::Bare),
            System::ErlangGen => Some(erlang::Variant::GenServer),
            _ => None,
        }
    }

    /// Returns whether this system runs the measurement on this runtime.
    pub(crate) fn has(self, measurement: Measurement, kind: RuntimeKind) -> bool {
        match self {
            System::Ractor | System::RactorSupervisor if !cfg!(feature = "ractor") => false,
            // On `current`, this would be the same as `actix`.
            System::ActixOne if kind == RuntimeKind::Current => false,
            // These systems do not restart after a panic, which ends the actor or actix's whole
            // arbiter.
            System::Actix | System::ActixOne | System::Xtra => !measurement.is_of_supervision(),
            // These have no supervisor. Their crashes are measured with a plain restart loop.
            System::Tokio | System::Erlang => {
                !matches!(measurement, Measurement::Restart | Measurement::Family)
            }
            System::RactorSupervisor => measurement.is_of_supervision(),
            System::NoSupervisor => measurement == Measurement::Family,
            System::Wakes => matches!(measurement, Measurement::Ask1 | Measurement::Ask64),
            System::Least => matches!(
                measurement,
                Measurement::Ask1
                    | Measurement::Ask64
                    | Measurement::PingPong
                    | Measurement::Ring
                    | Measurement::FanOut
                    | Measurement::Lives
            ),
            // The per-message overhead of observability does not depend on the workload.
            System::TreewardenObserved => {
                matches!(measurement, Measurement::Tell1 | Measurement::Ask1)
            }
            _ => true,
        }
    }

    /// Returns the command for one measurement. Each output line has a workload name and its
    /// result.
    pub(crate) fn command(
        self,
        measurement: Measurement,
        kind: RuntimeKind,
        scale: Scale,
        erlang: Option<&erlang::Compiled>,
    ) -> io::Result<Command> {
        if let (Some(variant), Some(erlang)) = (self.erlang_variant(), erlang) {
            return Ok(erlang.command(variant, measurement, kind, scale));
        }
        let mut command = Command::new(env::current_exe()?);
        // Do not measure backtrace capture, even if the user's environment enables it.
        command.env("RUST_BACKTRACE", "0");
        command.args([
            "--measure",
            self.name(),
            measurement.name(),
            kind.name(),
            scale.name(),
        ]);
        Ok(command)
    }

    /// Runs one measurement in this process.
    pub(crate) fn measure(
        self,
        measurement: Measurement,
        kind: RuntimeKind,
        scale: Scale,
    ) -> Option<Vec<(Workload, f64)>> {
        match self {
            System::Treewarden => {
                measure::<treewarden::Treewarden<false>>(measurement, kind, scale)
            }
            System::TreewardenObserved => {
                treewarden::observe();
                measure::<treewarden::Treewarden<true>>(measurement, kind, scale)
            }
            #[cfg(feature = "ractor")]
            System::Ractor => measure::<ractor::Ractor>(measurement, kind, scale),
            #[cfg(not(feature = "ractor"))]
            System::Ractor | System::RactorSupervisor => None,
            #[cfg(feature = "ractor")]
            System::RactorSupervisor => {
                ractor_supervisor::measure(measurement, kind, scale.crashes, scale.children)
            }
            System::Kameo => measure::<kameo::Kameo>(measurement, kind, scale),
            System::Actix => measure::<actix::Actix<2>>(measurement, kind, scale),
            System::ActixOne => measure::<actix::Actix<1>>(measurement, kind, scale),
            System::Xtra => measure::<xtra::Xtra>(measurement, kind, scale),
            System::Tokio => measure::<tokio_channel::TokioChannel>(measurement, kind, scale),
            System::Least => measure::<least::Least>(measurement, kind, scale),
            System::NoSupervisor => no_supervisor::measure(kind, scale.children),
            System::Wakes => Some(wakes::measure(measurement, kind, scale.budget)),
            System::Erlang | System::ErlangGen => None,
        }
    }
}
