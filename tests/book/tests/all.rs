//! Checks the documentation and the manifests against the repository.

mod guarantees;
mod manifests;
mod manual;
mod readme;
mod support;
