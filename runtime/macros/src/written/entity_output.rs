impl Counter {
    /// Adds `n`, and returns the new total.
    pub fn add(&mut self, n: u64) -> u64 {
        self.total += n;
        self.total
    }

    /// Returns the total.
    pub fn total(&self) -> u64 {
        self.total
    }
}

/// The commands of `Counter`.
#[derive(serde::Serialize, serde::Deserialize)]
#[serde(deny_unknown_fields)]
pub enum CounterCommand {
    /// Calls `Counter::add`.
    #[serde(rename = "add")]
    Add {
        /// The argument `n`.
        #[serde(rename = "n")]
        n: u64,
    },
    /// Calls `Counter::total`.
    #[serde(rename = "total")]
    Total {},
}

impl DurableEntity for Counter {
    const NAME: &'static str = "counters";
    const MODEL: Model = Model::StateStored;
    type Key = String;
    type Command = CounterCommand;
    type Event = Counter;
    type Client = CounterClient;

    fn apply(&mut self, event: &Self::Event) {
        Clone::clone_from(self, event)
    }

    fn apply_owned(&mut self, event: Self::Event) {
        *self = event;
    }

    async fn handle(&self, command: CounterCommand, cx: &mut Context<Self>) -> Result<(), Failure> {
        match command {
            CounterCommand::Add { n } => {
                let mut next = <Counter as Clone>::clone(self);
                let reply = <Counter>::add(&mut next, n);
                let is_err = Returned(&reply).is_err();
                if is_err {
                    cx.roll_back();
                }
                cx.reply_checked::<u64>(&reply);
                cx.persist_changed(self, next, is_err);
            }
            CounterCommand::Total {} => {
                let reply = <Counter>::total(self);
                let is_err = Returned(&reply).is_err();
                if is_err {
                    cx.roll_back();
                }
                cx.reply_checked::<u64>(&reply);
            }
        }
        Ok(())
    }

    fn repeatable(command: &CounterCommand) -> Repeatable {
        match *command {
            CounterCommand::Add { .. } => Repeatable::Yes,
            CounterCommand::Total { .. } => Repeatable::ReadOnly,
        }
    }
}

/// A reference to one `Counter`, with a method for each command.
#[derive(Clone, fmt::Debug)]
pub struct CounterClient(EntityRef<Counter>);

impl CounterClient {
    /// Adds `n`, and returns the new total.
    pub fn add(&self, n: u64) -> Call<Counter, u64>
    where
        u64: serde::de::DeserializeOwned,
    {
        self.0.call(CounterCommand::Add { n })
    }

    /// Returns the total.
    pub fn total(&self) -> Call<Counter, u64>
    where
        u64: serde::de::DeserializeOwned,
    {
        self.0.call(CounterCommand::Total {})
    }
}

impl From<EntityRef<Counter>> for CounterClient {
    fn from(entity: EntityRef<Counter>) -> Self {
        Self(entity)
    }
}

impl AsRef<EntityRef<Counter>> for CounterClient {
    fn as_ref(&self) -> &EntityRef<Counter> {
        &self.0
    }
}
