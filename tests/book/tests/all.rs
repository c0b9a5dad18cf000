//! Checks the documentation and the manifests against the repository.

mod guarantees;
mod layers;
mod manifests;
mod manual;
mod readme;
mod statics;
mod support;
