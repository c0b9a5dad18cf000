//! The names of event types, and the numbers that stand for them in records.

use std::collections::HashMap;
use std::sync::Arc;

/// Maps event types between names and numbers. A name is written to the log once, before or with
/// its first use.
#[derive(Clone, Debug, Default)]
pub(crate) struct Types {
    names: Vec<Type>,
    numbers: HashMap<Arc<str>, u32>,
    unwritten: Vec<u32>,
}

#[derive(Clone, Debug, Default)]
struct Type {
    name: Arc<str>,
    /// The segment that has the name, or 0 if it was not written yet.
    home: u32,
}

impl Types {
    pub(crate) fn find(&self, name: &str) -> Option<u32> {
        self.numbers.get(name).copied()
    }

    /// Returns the number of a type, and assigns one if the type is new.
    pub(crate) fn number(&mut self, name: &str) -> u32 {
        if let Some(number) = self.find(name) {
            return number;
        }
        let number = self.names.len() as u32;
        self.define(number, name.into(), 0);
        self.unwritten.push(number);
        number
    }

    pub(crate) fn define(&mut self, number: u32, name: Arc<str>, home: u32) {
        let at = number as usize;
        if self.names.len() <= at {
            self.names.resize_with(at + 1, Type::default);
        }
        self.numbers.insert(name.clone(), number);
        self.names[at] = Type { name, home };
    }

    pub(crate) fn name(&self, number: u32) -> Option<&Arc<str>> {
        self.names.get(number as usize).map(|found| &found.name)
    }

    /// Returns all names, indexed by their numbers.
    pub(crate) fn names(&self) -> Vec<Arc<str>> {
        self.names.iter().map(|found| found.name.clone()).collect()
    }

    /// Returns the types whose names have yet to be written.
    pub(crate) fn unwritten(&self) -> Vec<(u32, Arc<str>)> {
        let name = |&number: &u32| (number, self.names[number as usize].name.clone());
        self.unwritten.iter().map(name).collect()
    }

    /// Returns the number, the name and the segment of each type that is in the log.
    pub(crate) fn durable(&self) -> Vec<(u32, Arc<str>, u32)> {
        let written = (0..).zip(&self.names).filter(|(_, entry)| entry.home != 0);
        written
            .map(|(number, entry)| (number, entry.name.clone(), entry.home))
            .collect()
    }

    /// Returns the types whose names are in this segment.
    pub(crate) fn in_segment(&self, segment: u32) -> Vec<(u32, Arc<str>)> {
        let types = self.names.iter().zip(0..);
        let here = types.filter(|(found, _)| found.home == segment);
        here.map(|(found, number)| (number, found.name.clone()))
            .collect()
    }

    /// Marks the names in a segment to be written again, because the segment will be retired.
    pub(crate) fn write_again(&mut self, segment: u32) {
        for (number, _) in self.in_segment(segment) {
            if !self.unwritten.contains(&number) {
                self.unwritten.push(number);
            }
        }
    }

    /// Records that the name of this type was written to `segment`.
    pub(crate) fn wrote(&mut self, number: u32, segment: u32) {
        self.names[number as usize].home = segment;
        self.unwritten.retain(|&other| other != number);
    }
}
