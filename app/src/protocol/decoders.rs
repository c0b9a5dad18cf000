//! [`Decoders`]: checks whether this release can decode a command, without running it.

use std::collections::BTreeMap;

use super::{Answer, Answered, Part, Recode, Refusal, done};

/// The decoder of each entity type's commands.
#[derive(Default)]
pub(crate) struct Decoders(pub(crate) BTreeMap<&'static str, Recode>);

impl Decoders {
    pub(crate) fn of(&self, entity: &str) -> Option<Recode> {
        self.0.get(type_of(entity)).copied()
    }
}

/// Returns the type of the entity `type/key`.
pub(crate) fn type_of(entity: &str) -> &str {
    entity.split('/').next().unwrap_or_default()
}

impl Answer {
    /// Fails if this release cannot decode the awaiting command with this reply.
    ///
    /// The two can be from different releases. If such a reply were stored, none might ever decode it.
    pub(crate) fn check(&self, decoders: &Decoders) -> Result<(), Refusal> {
        if let Answered::Replied(reply) = &self.result
            && let Some([before, after]) = &self.to.then
            && let Some(decode) = decoders.of(&self.to.entity)
        {
            let start = match self.to.part {
                // The reply is checked as the only item of an array.
                Part::Item { .. } => done(b"\x81"),
                _ => done(b""),
            };
            decode(&[&before[..], &start, reply, after].concat()).map_err(Refusal::unfit)?;
        }
        Ok(())
    }
}
