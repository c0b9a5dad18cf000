//! An account: an entity that writes its own journal.
//!
//! The paying account records a transfer, and offers it to the receiving account until that has
//! recorded it too. Transfers are numbered, so the receiver ignores duplicates. In the meantime the
//! money is in flight, and is in neither balance.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::{Entity, EntityContext};
use treewarden_persistence::{Expected, Journal, NewEvent};
use treewarden_runtime::{Failure, Reply};
use treewarden_sharding::Stores;

/// The initial balance of each account.
pub(crate) const INITIAL_BALANCE: u64 = 1000;

const OFFER_TIMEOUT: Duration = Duration::from_secs(2);
/// The time between two offers of the same transfer.
const OFFER_INTERVAL: Duration = Duration::from_secs(3);

#[derive(Serialize, Deserialize)]
pub(crate) enum AccountMsg {
    /// Pays another account. The reply is the number of the transfer, or `None` if the balance is
    /// too low.
    Pay {
        to: u64,
        amount: u64,
        reply: Reply<Option<u64>>,
    },
    /// Offers transfer `number` of the account `from`.
    Receive {
        from: u64,
        number: u64,
        amount: u64,
        reply: Reply<()>,
    },
    /// Confirms that the receiver has recorded the transfer with this number.
    Arrived(u64),
    GetBalance(Reply<Balance>),
    /// Offers this transfer again, unless it has been confirmed.
    Overdue(u64),
}

impl RemoteMessage for AccountMsg {
    const NAME: &'static str = "transfers/account";
    const VERSION: u32 = 1;
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Balance {
    pub(crate) balance: u64,
    /// The amount that this account has paid and the receivers have not confirmed yet.
    pub(crate) in_flight: u64,
    /// The number of transfers that it has made.
    pub(crate) paid: u64,
}

pub(crate) struct Account {
    stores: Stores,
    journal: Option<Journal>,
    state: State,
}

#[derive(Default)]
struct State {
    /// The sequence number of the last event.
    sequence: u64,
    received: u64,
    paid: u64,
    transfers: u64,
    in_flight: BTreeMap<u64, (u64, u64)>,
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
                self.in_flight.insert(self.transfers, (to, amount));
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
                self.in_flight.remove(&number);
            }
        }
    }

    fn balance(&self) -> u64 {
        INITIAL_BALANCE + self.received - self.paid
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
            .ok_or_else(|| Failure::msg("the account balance not started"))?;
        let payload = event.payload();
        let events = [NewEvent::new(event.name(), 1, payload.as_bytes())];
        journal
            .append(Expected::At(self.state.sequence), &events)
            .await?;
        self.state.apply(event);
        Ok(())
    }

    /// Offers a transfer that is still in flight, without blocking the account.
    ///
    /// A timer repeats the offer, because timers stop with their entity. A retrying task would
    /// outlive it, so each move would add another task.
    fn offer(&self, number: u64, cx: &mut EntityContext<Self>) {
        let Some(&(to, amount)) = self.state.in_flight.get(&number) else {
            return;
        };
        cx.send_after(OFFER_INTERVAL, AccountMsg::Overdue(number));
        let (accounts, from) = (cx.entities().clone(), *cx.key());
        tokio::spawn(async move {
            let receive = |reply| AccountMsg::Receive {
                from,
                number,
                amount,
                reply,
            };
            if accounts
                .ask(&to, receive)
                .timeout(OFFER_TIMEOUT)
                .await
                .is_ok()
            {
                // If this fails, the next offer is confirmed again.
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
                state.apply(event.ok_or_else(|| Failure::msg("failed to decode an event"))?);
            }
        }
        (self.journal, self.state) = (Some(journal), state);
        for number in self.state.in_flight.keys() {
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
                let is_covered = self.state.balance() >= amount;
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
                if self.state.in_flight.contains_key(&number) {
                    self.write(Event::Arrived { number }).await?;
                }
            }
            AccountMsg::Overdue(number) => self.offer(number, cx),
            AccountMsg::GetBalance(reply) => reply.send(Balance {
                balance: self.state.balance(),
                in_flight: self
                    .state
                    .in_flight
                    .values()
                    .map(|(_, amount)| amount)
                    .sum(),
                paid: self.state.transfers,
            }),
        }
        Ok(())
    }
}
