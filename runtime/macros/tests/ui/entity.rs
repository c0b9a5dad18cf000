use treewarden::app::{Context, Stored};

#[derive(Clone, Default, serde::Serialize, serde::Deserialize, Stored)]
#[stored(name = "order", version = 1)]
struct Order;

#[treewarden::entity(name = "orders", key = u64, event = ())]
impl Order {
    fn apply(&mut self, _: &()) {}

    pub fn valid(&self) {}

    pub fn changes(&mut self) {}

    pub fn consumes(self) {}

    pub fn generic<T>(&self, _value: T) {}

    pub fn borrows(&self, _id: &u64) -> Option<&str> {
        None
    }

    pub fn pattern(&self, (_a, _b): (u8, u8)) {}

    pub fn owns_context(&self, _cx: Context<Self>) {}

    pub fn same_argument(&self, _a: u8, #[command(alias = "a")] _b: u8) {}

    #[command(alias = "valid")]
    pub fn same_command(&self) {}

    #[command(rename = "other")]
    pub fn unknown_option(&self) {}

    #[command(name = "hidden")]
    fn private(&self) {}
}

// A valid command is still generated.
fn use_client(order: OrderClient) {
    let _ = order.valid();
}

struct Other<T = ()>(T);

#[treewarden::entity(name = "others")]
impl Other {}

#[treewarden::entity(name = "others", key = u64, snapshot_every = 10)]
impl Other {}

#[treewarden::entity(name = others, key = u64, event = (), snapshot_every = 0)]
impl Other {}

#[treewarden::entity(name = "others", key = u64, event = ())]
impl Other {}

#[treewarden::entity(name = "others", key = u64)]
impl<T> Other<T> {}

#[treewarden::entity(name = "others", key = u64)]
struct NotABlock;

#[derive(Clone, Default, serde::Serialize, serde::Deserialize, Stored)]
#[stored(name = "empty", version = 1)]
struct Empty;

#[treewarden::entity(name = "empty", key = u64)]
impl Empty {
    fn not_public(&self) {}
}

fn main() {}
