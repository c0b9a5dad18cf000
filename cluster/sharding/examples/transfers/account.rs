//! An account: an entity with a journal of its own.
//!
//! A transfer is written down by whoever pays, and offered to the other account until that one has written it down too. It has a number, so being offered
//! twice does no harm. Until then the money is under way, and belongs to nobody else.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entity, EntityContext};
use treewarden_persistence::{Expected, Journal, NewEvent};
use treewarden_runtime::{Failure, Reply};
use treewarden_sharding::Stores;

/// What each account has in the beginning.
pub(crate) const BEGIN: u64 = 1000;

const ANSWER_MAX: Duration = Duration::from_secs(2);
/// From one offer of a transfer to the next.
const OFFER_AGAIN: Duration = Duration::from_secs(3);

#[derive(Serialize, Deserialize)]
pub(crate) enum AccountMsg {
    /// Pays another account, and answers with the number of that transfer. `None`: there isn't enough.
    Pay {
        to: u64,
        amount: u64,
        reply: Reply<Option<u64>>,
    },
    /// Somebody pays: number `number` of his transfers.
    Receive {
        from: u64,
        number: u64,
        amount: u64,
        reply: Reply<()>,
    },
    /// This transfer has arrived.
    Arrived(u64),
    Look(Reply<Balance>),
    /// It is time to offer this transfer again, unless it has arrived.
    Overdue(u64),
}

impl RemoteMessage for AccountMsg {
    const NAME: &'static str = "transfers/account";
    const VERSION: u32 = 1;
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Balance {
    pub(crate) has: u64,
    /// Paid, and not written down by others yet.
    pub(crate) under_way: u64,
    /// How often it has paid.
    pub(crate) paid: u64,
}

pub(crate) struct Account {
    stores: Stores,
    journal: Option<Journal>,
    state: State,
}

#[derive(Default)]
struct State {
    /// Of the last event.
    sequence: u64,
    received: u64,
    paid: u64,
    transfers: u64,
    under_way: BTreeMap<u64, (u64, u64)>,
    known: BTreeSet<(u64, u64)>,
}

#[derive(Clone, Copy)]
enum Event {
    Paid { to: u64, amount: u64 },
    Received { from: u64, number: u64, amount: u64 },
    Arrived { number: u64 },
}

impl Event {
    fn name(&self) -> &'static str {
        match self {
            Self::Paid { .. } => "paid",
            Self::Received { .. } => "received",
            Self::Arrived { .. } => "arrived",
        }
    }

    fn payload(&self) -> String {
        match self {
            Self::Paid { to, amount } => format!("{to} {amount}"),
            Self::Received {
                from,
                number,
                amount,
            } => format!("{from} {number} {amount}"),
            Self::Arrived { number } => number.to_string(),
        }
    }

    fn read(name: &str, payload: &[u8]) -> Option<Self> {
        let words = std::str::from_utf8(payload).ok()?.split(' ');
        let numbers: Vec<u64> = words.map(str::parse).collect::<Result<_, _>>().ok()?;
        Some(match (name, &numbers[..]) {
            ("paid", &[to, amount]) => Self::Paid { to, amount },
            ("received", &[from, number, amount]) => Self::Received {
                from,
                number,
                amount,
            },
            ("arrived", &[number]) => Self::Arrived { number },
            _ => return None,
        })
    }
}

impl State {
    fn apply(&mut self, event: Event) {
        self.sequence += 1;
        match event {
            Event::Paid { to, amount } => {
                self.transfers += 1;
                self.paid += amount;
                self.under_way.insert(self.transfers, (to, amount));
            }
            Event::Received {
                from,
                number,
                amount,
            } => {
                self.received += amount;
                self.known.insert((from, number));
            }
            Event::Arrived { number } => {
                self.under_way.remove(&number);
            }
        }
    }

    fn has(&self) -> u64 {
        BEGIN + self.received - self.paid
    }
}

impl Account {
    pub(crate) fn new(stores: Stores) -> Self {
        Self {
            stores,
            journal: None,
            state: State::default(),
        }
    }

    async fn write(&mut self, event: Event) -> Result<(), Failure> {
        let journal = self
            .journal
            .as_ref()
            .ok_or_else(|| Failure::msg("it has not started"))?;
        let payload = event.payload();
        let events = [NewEvent::new(event.name(), 1, payload.as_bytes())];
        journal
            .append(Expected::At(self.state.sequence), &events)
            .await?;
        self.state.apply(event);
        Ok(())
    }

    /// Offers a transfer, if it is under way. The account goes on meanwhile.
    ///
    /// A timer repeats that, and ends with the account. A task that did would outlive it: each move would add another one, when the nodes can bear it least.
    fn offer(&self, number: u64, cx: &mut EntityContext<Self>) {
        let Some(&(to, amount)) = self.state.under_way.get(&number) else {
            return;
        };
        cx.send_after(OFFER_AGAIN, AccountMsg::Overdue(number));
        let (accounts, from) = (cx.entities().clone(), *cx.key());
        tokio::spawn(async move {
            let receive = |reply| AccountMsg::Receive {
                from,
                number,
                amount,
                reply,
            };
            if accounts.ask(&to, receive).timeout(ANSWER_MAX).await.is_ok() {
                // If that fails, the next offer is answered too.
                let _ = accounts.tell(&from, AccountMsg::Arrived(number)).await;
            }
        });
    }
}

impl Entity for Account {
    type Key = u64;
    type Msg = AccountMsg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let journal = self.stores.journal(cx.key(), cx.token()).await?;
        let mut state = State::default();
        let mut replay = journal.replay(..);
        while let Some(events) = replay.next().await? {
            for event in events.iter() {
                let event = Event::read(event.name, event.payload);
                state.apply(event.ok_or_else(|| Failure::msg("an event makes no sense"))?);
            }
        }
        (self.journal, self.state) = (Some(journal), state);
        for number in self.state.under_way.keys() {
            self.offer(*number, cx);
        }
        Ok(())
    }

    async fn handle(
        &mut self,
        message: AccountMsg,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        match message {
            AccountMsg::Pay { to, amount, reply } => {
                let is_covered = self.state.has() >= amount;
                if is_covered {
                    self.write(Event::Paid { to, amount }).await?;
                    self.offer(self.state.transfers, cx);
                }
                reply.send(is_covered.then_some(self.state.transfers));
            }
            AccountMsg::Receive {
                from,
                number,
                amount,
                reply,
            } => {
                if !self.state.known.contains(&(from, number)) {
                    let event = Event::Received {
                        from,
                        number,
                        amount,
                    };
                    self.write(event).await?;
                }
                reply.send(());
            }
            AccountMsg::Arrived(number) => {
                if self.state.under_way.contains_key(&number) {
                    self.write(Event::Arrived { number }).await?;
                }
            }
            AccountMsg::Overdue(number) => self.offer(number, cx),
            AccountMsg::Look(reply) => reply.send(Balance {
                has: self.state.has(),
                under_way: self
                    .state
                    .under_way
                    .values()
                    .map(|(_, amount)| amount)
                    .sum(),
                paid: self.state.transfers,
            }),
        }
        Ok(())
    }
}
