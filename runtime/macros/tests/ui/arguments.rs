#![allow(unused)]
use treewarden::prelude::*;

struct Unknown;

#[treewarden::actor(mesage = UnknownMsg)]
impl Unknown {
    #[tell]
    fn go(&mut self) {}
}

struct Twice;

#[treewarden::actor(message = One, message = Other)]
impl Twice {
    #[tell]
    fn go(&mut self) {}
}

struct NoValue;

#[treewarden::actor(client)]
impl NoValue {
    #[tell]
    fn go(&mut self) {}
}

struct NoVisibility;

#[treewarden::actor(vis = Name)]
impl NoVisibility {
    #[tell]
    fn go(&mut self) {}
}

struct NoName;

#[treewarden::actor("NoName")]
impl NoName {
    #[tell]
    fn go(&mut self) {}
}

struct SameName;

#[treewarden::actor(message = Name, client = Name)]
impl SameName {
    #[tell]
    fn go(&mut self) {}
}

struct NotInParentheses;

#[treewarden::actor(derive = Clone)]
impl NotInParentheses {
    #[tell]
    fn go(&mut self) {}
}

struct InParentheses;

#[treewarden::actor(message(Name))]
impl InParentheses {
    #[tell]
    fn go(&mut self) {}
}

struct NoComma;

#[treewarden::actor(message = One client = OneClient)]
impl NoComma {
    #[tell]
    fn go(&mut self) {}
}

struct ValueMissing;

#[treewarden::actor(message =)]
impl ValueMissing {
    #[tell]
    fn go(&mut self) {}
}

struct Text;

#[treewarden::actor(message = "Name")]
impl Text {
    #[tell]
    fn go(&mut self) {}
}

struct Reserved;

#[treewarden::actor(client = type)]
impl Reserved {
    #[tell]
    fn go(&mut self) {}
}

struct Several;

#[treewarden::actor(mesage = One, clint = Other, vis = pub, vis = pub)]
impl Several {
    #[tell]
    fn go(&mut self) {}
}

fn main() {}
