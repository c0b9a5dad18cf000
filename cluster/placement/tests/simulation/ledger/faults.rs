//! What happens to the cluster while the calls are under way.

use std::time::Duration;

use tokio::time::sleep;

use super::Run;
use super::actors::{BACK, Call, Clerk, FRONT, Handling, SINGLETON};
use super::book::{End, Severity};
use super::callers::Route;
use crate::simulation::cluster::{SECOND, Stop, past_deadline};

struct Fault {
    /// The mildest run in which it can happen.
    severity: Severity,
    machines_min: usize,
    /// Injects the fault on a machine, and repairs it unless calls can work with it.
    inject: fn(&mut Run, usize),
}

const fn fault(severity: Severity, machines_min: usize, inject: fn(&mut Run, usize)) -> Fault {
    Fault {
        severity,
        machines_min,
        inject,
    }
}

const FAULTS: [Fault; 10] = [
    fault(Severity::Graceful, 1, Run::restart_worker),
    fault(Severity::Graceful, 1, Run::hand_over),
    fault(Severity::Graceful, 2, Run::restart_node),
    fault(Severity::Graceful, 2, Run::leave_under_load),
    fault(Severity::Graceful, 2, Run::delay_packets),
    fault(Severity::Graceful, 2, Run::stall_links),
    fault(Severity::Abrupt, 1, Run::interrupt_worker),
    fault(Severity::Abrupt, 2, Run::end_actor_before_a_large_ask),
    fault(Severity::Fatal, 2, Run::kill_node),
    // A second row makes it more likely, because few runs allow it.
    fault(Severity::Fatal, 2, Run::kill_node),
];

impl Run {
    pub(super) fn inject_fault(&mut self) {
        let is_possible = |fault: &&Fault| {
            fault.severity <= self.plan.severity && fault.machines_min <= self.plan.machines
        };
        let possible: Vec<_> = FAULTS.iter().filter(is_possible).collect();
        let fault = possible[self.cluster.random.below(possible.len())];
        let machine = self.cluster.random.below(self.plan.machines);
        (fault.inject)(self, machine);
    }

    fn random_worker(&mut self) -> &'static str {
        [FRONT, BACK][self.cluster.random.below(2)]
    }

    /// The supervisor stops a worker, and starts it again later.
    fn restart_worker(&mut self, machine: usize) {
        let worker = self.random_worker();
        let pause = self.cluster.random.duration_below(SECOND);
        self.cluster
            .note(format!("restart the {worker} of {machine}"));
        let site = self.site(machine);
        self.cluster.on(machine, async move |_| {
            let has_small_mailbox = site.plan.settings.is_some();
            site.book.change_from(site.book.first_open_call(), |entry| {
                let is_under_way = entry.end.is_none() && site.has_party(entry.sender);
                entry.may_wait_for_capacity |= has_small_mailbox && is_under_way;
            });
            site.workers().terminate_child(worker).await.unwrap();
            sleep(pause).await;
            site.workers().restart_child(worker).await.unwrap();
        });
    }

    /// A worker stops ahead of its mailbox or is killed, and is restarted at once.
    fn interrupt_worker(&mut self, machine: usize) {
        if !self.plan.take_restart() {
            return;
        }
        let worker = self.random_worker();
        let is_killed = self.cluster.random.one_in(2);
        self.cluster
            .note(format!("interrupt the {worker} of {machine}"));
        let actor = self.site(machine).actor(worker);
        self.cluster.on(machine, async move |_| {
            if is_killed {
                actor.kill();
            } else {
                actor.stop();
            }
        });
    }

    /// The holder of the singleton resigns, and becomes a candidate again.
    fn hand_over(&mut self, _: usize) {
        self.until_known();
        let holds = |machine: &usize| {
            let node = &self.cluster.program(*machine).node;
            let found = node.groups().whereis(SINGLETON);
            found.is_some_and(|found| found.address.node == node.id())
        };
        let Some(holder) = self.cluster.nodes().into_iter().find(holds) else {
            return;
        };

        self.cluster
            .note(format!("hand the singleton of {holder} over"));
        self.cluster.on(holder, async |program| {
            program.tree.terminate_child(SINGLETON).await.unwrap();
            sleep(SECOND / 2).await;
            program.tree.restart_child(SINGLETON).await.unwrap();
        });
    }

    fn restart_node(&mut self, machine: usize) {
        let order =
            [Stop::TreeFirst, Stop::TreeFirst, Stop::NodeFirst][self.cluster.random.below(3)];
        let site = self.site(machine);
        site.stop_calling();

        let first_affected = self.book.first_open_call();
        if let Stop::TreeFirst = order {
            let site = site.clone();
            self.cluster.on(machine, async move |program| {
                program.tree.shutdown().await;
                site.workers().shutdown().await;
            });
        }
        let for_stop = site.clone();
        self.cluster.on(machine, async move |program| {
            past_deadline(program.node.shutdown()).await;
            for_stop.workers().shutdown().await;
        });
        self.cluster.stop(machine, order);

        // A node that leaves ends its own asks, and those that its running actors have not answered.
        let is_first = matches!(order, Stop::NodeFirst);
        self.book.change_from(first_affected, |entry| {
            entry.has_lost_its_node |= is_first || site.has_party(entry.sender);
        });
        self.replace_process(machine);
    }

    /// A node leaves while its actors run, and its callers continue for a while after that.
    fn leave_under_load(&mut self, machine: usize) {
        self.cluster.note(format!("let {machine} leave under load"));
        let site = self.site(machine);
        let first_affected = self.book.first_open_call();
        let first_during_leave = self.book.next_id();

        let for_leave = site.clone();
        self.cluster.on(machine, async move |program| {
            past_deadline(program.node.leave()).await.unwrap();
            sleep(SECOND).await;
            for_leave.stop_calling();
            for_leave.workers().shutdown().await;
        });
        self.cluster.stop(machine, Stop::NodeFirst);

        self.book
            .change_from(first_affected, |entry| entry.has_lost_its_node = true);
        self.book.change_from(first_during_leave, |entry| {
            entry.has_running_receiver = entry.route == Route::Front(machine);
        });
        self.replace_process(machine);
    }

    fn kill_node(&mut self, machine: usize) {
        self.cluster.kill(machine);
        self.replace_process(machine);
    }

    /// Closes the accounts of a process that has ended, and starts its successor.
    fn replace_process(&mut self, machine: usize) {
        self.close_accounts(machine);
        self.run_below(SECOND / 2);
        self.start(machine);
        self.start_caller(machine);
    }

    pub(super) fn close_accounts(&mut self, machine: usize) {
        let ended = self.sites[machine].take().expect("the machine ran");
        self.book.add_counted(ended.counted_losses());
        self.book.change_from(0, |entry| {
            if entry.end.is_none() && ended.has_party(entry.sender) {
                entry.end = Some(End::Abandoned);
            }
        });
    }

    pub(super) fn delay_packets(&mut self, machine: usize) {
        let delay = self
            .cluster
            .random
            .duration_below(Duration::from_millis(250));
        self.cluster.delay_packets(machine, delay);
    }

    /// Holds back the links of a machine. The next fault can begin in the meantime.
    pub(super) fn stall_links(&mut self, machine: usize) {
        self.cluster.note(format!("stall the links of {machine}"));
        let time = self.cluster.random.duration_below(SECOND);
        self.cluster.stall_links_for(machine, time);
    }

    /// An actor ends. Its caller then sends a small ask, and one that outlasts a round trip.
    fn end_actor_before_a_large_ask(&mut self, machine: usize) {
        const LARGE_BYTES: usize = 13_000_000;
        self.cluster
            .note(format!("end a temporary actor of {machine}"));
        let site = self.site(machine);
        let (node, name, actor) = self.cluster.on(machine, async move |program| {
            let actor = program.node.system().spawn(Clerk::new(&site));
            let name = format!("temporary-{}", actor.id());
            program.node.expose(&name, &actor).unwrap();
            (program.node.id(), name, actor)
        });

        let caller = (machine + 1) % self.plan.machines;
        let site = self.site(caller);
        let handle = site.program.node.remote(&node, &name).into();
        site.handles.set(Route::Temporary, handle);
        let asker = site.new_party();
        let ask = |bytes| {
            let is_ask = true;
            let id = site
                .book
                .open(asker, Route::Temporary, Handling::Answer, is_ask);
            let call = Call::new(id, Handling::Answer, bytes);
            site.clone().ask(Route::Temporary, call, None)
        };

        self.cluster.on(caller, |_| ask(8));
        self.cluster.on(machine, async move |_| {
            actor.stop();
            actor.closed().await;
        });
        for bytes in [8, LARGE_BYTES] {
            drop(self.cluster.spawn(caller, ask(bytes)));
        }
    }
}
