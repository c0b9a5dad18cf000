//! Checks the sources, the documentation and the manifests as text.

mod guarantees;
mod layers;
mod manifests;
mod manual;
mod readme;
mod statics;
