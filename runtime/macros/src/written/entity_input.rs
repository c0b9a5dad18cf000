#[treewarden::entity(name = "counters", key = String)]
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
