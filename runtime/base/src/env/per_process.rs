//! Statics of which each simulated process has its own copy.

use std::any::Any;
use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::{Arc, LazyLock, Mutex};

use crate::sync::MutexExt;

/// The type of a `static` that simulated processes must not share.
pub struct PerProcess<T> {
    real: LazyLock<T>,
    create: fn() -> T,
}

/// The statics of a simulated process, by the addresses of the real ones.
#[derive(Default)]
pub struct Statics(Mutex<BTreeMap<usize, Value>>);

type Value = Arc<dyn Any + Send + Sync>;

impl Statics {
    fn get(&self, address: usize, create: &dyn Fn() -> Value) -> Value {
        let mut values = self.0.locked();
        values.entry(address).or_insert_with(create).clone()
    }

    /// Drops all values, after the process has exited.
    pub fn clear(&self) {
        let values = std::mem::take(&mut *self.0.locked());
        drop(values);
    }
}

impl<T: Send + Sync + 'static> PerProcess<T> {
    /// Creates a static that `create` initializes on its first use in each process.
    pub const fn new(create: fn() -> T) -> Self {
        let real = LazyLock::new(create);
        Self { real, create }
    }

    /// Returns the value of the current process.
    #[inline]
    pub fn get(&'static self) -> ProcessRef<T> {
        let Some(process) = super::simulated() else {
            return ProcessRef::Real(&self.real);
        };
        let address = std::ptr::from_ref(self).addr();
        let value = process
            .statics()
            .get(address, &|| Arc::new((self.create)()));
        ProcessRef::Simulated(value.downcast().expect("a static has one type"))
    }
}

/// A reference to the value of a [`PerProcess`].
pub enum ProcessRef<T: 'static> {
    /// The value of the real process.
    Real(&'static T),
    /// The value of a simulated process.
    Simulated(Arc<T>),
}

impl<T> Deref for ProcessRef<T> {
    type Target = T;

    #[inline]
    fn deref(&self) -> &T {
        match self {
            Self::Real(value) => value,
            Self::Simulated(value) => value,
        }
    }
}
