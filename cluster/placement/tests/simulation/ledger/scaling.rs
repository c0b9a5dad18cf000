//! Keys and a topic in a cluster that grows from one node to five, suffers faults, and shrinks.

use std::sync::Arc;

use treewarden_base::random::Random;
use treewarden_cluster::membership::State;
use treewarden_test_support::seeds::for_seeds;

use super::actors::{Call, Handling};
use super::book::{End, Severity};
use super::callers::Route;
use super::keys::{self, Holders, KEYS, ROOMS};
use super::presence::{Lobby, TOPICS};
use super::topics::Newsroom;
use super::{Plan, Run};
use crate::simulation::cluster::{Cluster, SECOND, Stop};

const MACHINES: usize = 5;

struct Scaling {
    run: Run,
    holders: Arc<Holders>,
    /// The presence of each process that has run, with its machine.
    lobbies: Vec<(usize, Arc<Lobby>)>,
    newsroom: Arc<Newsroom>,
}

impl Scaling {
    fn new(seed: u64) -> Self {
        let plan = Plan {
            machines: MACHINES,
            ..Plan::new(seed, &mut Random::new(seed))
        };
        Self {
            run: Run::with_plan(seed, plan),
            holders: Arc::default(),
            lobbies: Vec::new(),
            newsroom: Arc::default(),
        }
    }

    fn random(&mut self) -> &mut Random {
        &mut self.run.cluster.random
    }

    fn fork(&mut self) -> Random {
        Random::new(self.random().next_u64())
    }

    fn random_machine(&mut self) -> usize {
        let running = self.run.cluster.running();
        running[self.random().below(running.len())]
    }

    fn start(&mut self, machine: usize) {
        self.run.start(machine);
        self.start_presence(machine);
        let site = self.run.site(machine);
        let hosting = keys::host(site.clone(), machine, self.holders.clone(), self.fork());
        let calling = keys::call_at_random(site.clone(), self.fork());
        let publishing = (self.newsroom.clone()).publish_at_random(site.clone(), self.fork());

        let cluster = &mut self.run.cluster;
        cluster.on(machine, |_| self.newsroom.clone().subscribe(site, machine));
        cluster.on(machine, |_| hosting);
        drop(cluster.spawn(machine, calling));
        drop(cluster.spawn(machine, publishing));
    }

    fn start_presence(&mut self, machine: usize) {
        let site = self.run.site(machine);
        let lobby = Arc::new(Lobby::default());
        for topic in TOPICS {
            let watching = lobby.clone().watch(site.clone(), topic);
            drop(self.run.cluster.spawn(machine, watching));
        }
        let changing = lobby.clone().change_at_random(site, self.fork());
        drop(self.run.cluster.spawn(machine, changing));
        self.lobbies.push((machine, lobby));
    }

    /// Waits until every node lists and has reported exactly the members of the running actors.
    fn check_presence(&mut self) {
        let latest = |machine: usize| self.lobbies.iter().rfind(|(other, _)| *other == machine);
        let running = Vec::from_iter(self.run.cluster.running().into_iter().filter_map(latest));
        running.iter().for_each(|(_, lobby)| lobby.freeze(true));

        for topic in TOPICS {
            let mut expected = Vec::from_iter(running.iter().flat_map(|(_, it)| it.own(topic)));
            expected.sort();
            for (machine, lobby) in &running {
                let site = self.run.site(*machine);
                let is_exact =
                    |_: &Cluster| lobby.views(&site, topic).iter().all(|it| *it == expected);
                self.run.cluster.run_until("presence is exact", is_exact);
            }
        }
        running.iter().for_each(|(_, lobby)| lobby.freeze(false));
    }

    /// Stops a node gracefully. That ends the asks of its callers, and no others.
    fn stop(&mut self, machine: usize) {
        let other = self.random_machine();
        if other != machine {
            let backlog = (self.newsroom.clone()).publish_backlog(self.run.site(other), machine);
            self.run.cluster.on(other, |_| backlog);
        }

        let order = [Stop::TreeFirst, Stop::NodeFirst][self.random().below(2)];
        let site = self.run.site(machine);
        site.stop_calling();
        self.run.cluster.stop(machine, order);
        self.run.book.change_from(0, |entry| {
            entry.has_lost_its_node |= site.has_party(entry.sender);
        });
        self.run.close_accounts(machine);
    }

    /// Stops all nodes at the same time, so that the keys get no further host.
    fn stop_all(&mut self) {
        let order = [Stop::TreeFirst, Stop::NodeFirst][self.random().below(2)];
        let machines = self.run.cluster.running();
        for machine in &machines {
            self.run.site(*machine).stop_calling();
        }

        // Any ask that is under way can fail. The rules for tells still apply.
        let first = self.run.book.first_open_call();
        self.run.cluster.stop_together(&machines, order);
        let book = &self.run.book;
        book.change_from(first, |entry| entry.has_lost_its_node = true);
        for machine in machines {
            self.run.close_accounts(machine);
        }
    }

    /// Waits until all nodes are alive in the views of all others.
    fn until_joined(&mut self) {
        let has_joined = |cluster: &Cluster| {
            let running = cluster.running();
            let node = |machine: &usize| &cluster.program(*machine).node;
            running.iter().map(node).all(|one| {
                let knows = |other: &Arc<treewarden_cluster::Node>| {
                    let member = one.member(other.id().name.as_str());
                    member.is_some_and(|it| it.id == other.id() && it.state == State::Alive)
                };
                let mut others = running
                    .iter()
                    .map(node)
                    .filter(|other| other.id() != one.id());
                one.agent().state() == State::Alive && others.all(knows)
            })
        };
        self.run
            .cluster
            .run_until("all nodes have joined", has_joined);
    }

    fn inject_fault(&mut self) {
        let machine = self.random_machine();
        let is_fatal = self.run.plan.severity == Severity::Fatal;
        match self.random().below(if is_fatal { 3 } else { 4 }) {
            0 if is_fatal => self.kill(machine),
            1 if is_fatal => self.pause(machine),
            2 if is_fatal => self.partition(machine),
            0 => {
                self.stop(machine);
                self.start(machine);
            }
            1 => self.restart_keyed(machine),
            2 => self.run.stall_links(machine),
            _ => self.run.delay_packets(machine),
        }
    }

    fn restart_keyed(&mut self, machine: usize) {
        self.run
            .cluster
            .note(format!("restart the rooms of {machine}"));
        self.run.cluster.on(machine, async |program| {
            program.tree.terminate_child(ROOMS).await.unwrap();
            program.tree.restart_child(ROOMS).await.unwrap();
        });
    }

    fn kill(&mut self, machine: usize) {
        self.run.cluster.kill(machine);
        self.run.close_accounts(machine);
        self.run.run_below(4 * SECOND);
        self.start(machine);
    }

    fn pause(&mut self, machine: usize) {
        let time = self.random().duration_below(12 * SECOND);

        // It stops its actors at its first check, and they need a moment for that.
        let stopped_at = self.run.cluster.now + time + SECOND / 2;
        self.holders.excuse(machine, stopped_at);
        self.run.cluster.pause(machine, time);
    }

    /// Cuts off a minority of one or two nodes.
    fn partition(&mut self, machine: usize) {
        let side = [machine, self.random_machine()];
        self.run.cluster.partition(&side);
        self.run.run_below(16 * SECOND);
        self.run.cluster.partition(&[]);
    }

    /// Checks that a node reaches every key, and the subscribers of all nodes.
    fn check_service(&mut self) {
        self.until_joined();
        self.check_presence();
        let machine = self.random_machine();
        let site = self.run.site(machine);
        let party = site.new_party();

        let nodes = self.run.cluster.running().len();
        let deadline = self.run.cluster.now + 30 * SECOND;
        loop {
            let (site, newsroom) = (site.clone(), self.newsroom.clone());
            let publish = async move |_| newsroom.publish(&site, party, None).await;
            let id = self.run.cluster.on(machine, publish);
            self.run.cluster.run_for(SECOND / 2);
            if self.newsroom.receivers_of(id) == nodes {
                break;
            }
            assert!(self.run.cluster.now < deadline, "the topic misses a node");
        }

        self.newsroom.check_visitors(&mut self.run.cluster);

        // An ask can still meet the last fault, such as a link that is about to close.
        let mut unanswered: Vec<_> = (0..KEYS).map(Route::Key).collect();
        while !unanswered.is_empty() {
            assert!(
                self.run.cluster.now < deadline,
                "no answer from {unanswered:?}"
            );
            let ask = |route: &Route| {
                let is_ask = true;
                let id = site.book.open(party, *route, Handling::Answer, is_ask);
                let call = Call::new(id, Handling::Answer, 8);
                (
                    id,
                    self.run
                        .cluster
                        .spawn(machine, site.clone().ask(*route, call, None)),
                )
            };
            let asks: Vec<_> = unanswered.drain(..).map(|route| ask(&route)).collect();
            for (id, asking) in asks {
                self.run.cluster.join(asking);
                site.book.change(id, |entry| {
                    unanswered.extend((entry.end != Some(End::Answered)).then_some(entry.route));
                });
            }
        }
    }
}

#[test]
fn key_has_one_holder_while_the_cluster_scales_and_fails() {
    for_seeds(3, |seed| {
        let mut scaling = Scaling::new(seed);
        scaling.run.cluster.founds = true;
        scaling.start(0);
        scaling.run.run_below(4 * SECOND);
        for machine in 1..MACHINES {
            scaling.start(machine);
            scaling.run.run_below(SECOND);
        }

        // A partition of fewer nodes could leave a side without a majority that does not know it.
        for _ in 0..2 {
            scaling.until_joined();
            scaling.run.run_below(3 * SECOND);
            scaling.inject_fault();
        }
        scaling.check_service();

        for _ in 1..MACHINES {
            scaling.run.run_below(SECOND);
            let machine = scaling.random_machine();
            scaling.stop(machine);
        }
        scaling.check_service();
        scaling.run.finish();

        let mut violations = scaling.run.book.violations();
        violations.extend(
            scaling
                .lobbies
                .iter()
                .flat_map(|(_, lobby)| lobby.violations()),
        );
        let may_lose = scaling.run.plan.severity == Severity::Fatal;
        violations.extend(scaling.newsroom.violations(may_lose));
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    });
}

#[test]
fn subscriber_gets_each_message_or_a_later_notice() {
    for_seeds(3, |seed| {
        let mut scaling = Scaling::new(seed);
        scaling.run.cluster.founds = true;
        (0..3).for_each(|machine| scaling.start(machine));
        scaling.until_joined();

        // Unlike the loss of a node, a broken link causes a notice only if it has lost a message.
        for _ in 0..3 {
            scaling.run.run_below(3 * SECOND);
            let machine = scaling.random_machine();
            scaling.run.cluster.stall_links(machine, true);
            scaling.run.run_below(3 * SECOND);
            let mut sockets = scaling.run.cluster.sockets();
            sockets.retain(|_| scaling.random().below(3) == 0);
            scaling.run.cluster.reset(&sockets);
            scaling.run.cluster.run_for(SECOND / 10);
            scaling.run.cluster.stall_links(machine, false);
            scaling.newsroom.check_visitors(&mut scaling.run.cluster);
        }

        let may_lose = true;
        let violations = scaling.newsroom.violations(may_lose);
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    });
}

#[test]
fn no_tell_to_a_key_is_lost_when_all_nodes_stop_together() {
    for_seeds(4, |seed| {
        // Every third seed has only graceful faults.
        let mut scaling = Scaling::new(3 * seed);
        scaling.run.cluster.founds = true;
        for machine in 0..=seed as usize % 4 {
            scaling.start(machine);
        }
        scaling.check_service();
        scaling.run.run_below(3 * SECOND);
        let machine = scaling.random_machine();
        let telling = keys::tell_backlogs(scaling.run.site(machine), scaling.fork());
        scaling.run.cluster.on(machine, |_| telling);
        scaling.stop_all();

        let violations = scaling.run.book.violations();
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    });
}

#[test]
fn no_accepted_tell_is_lost_when_keys_stall() {
    for_seeds(2, |seed| {
        // Every third seed has only graceful faults.
        let mut scaling = Scaling::new(3 * seed);
        scaling.run.cluster.founds = true;
        (0..2).for_each(|machine| scaling.start(machine));
        scaling.check_service();

        // A move would not wait for the blocked actors, and random asks would be refused.
        scaling.run.run_below(SECOND);
        scaling.run.finish();
        scaling.run.cluster.run_for(5 * SECOND);

        for machine in 0..2 {
            scaling.run.delay_packets(machine);
            let telling = keys::stall_keys(scaling.run.site(machine), scaling.fork());
            scaling.run.cluster.on(machine, |_| telling);
            scaling.run.finish();
        }

        let violations = scaling.run.book.violations();
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    });
}
