//! Pages opened in a real browser, for tests: headless Chromium, driven by its `chromedriver`.
//!
//! | module | what |
//! | --- | --- |
//! | [`tools`] | programs and scripts that must be installed, and how to get them |
//! | [`trial`] | a test that needs a browser, and what becomes of it without one |
//! | `chromium` | a running browser, for one page after the other |
//! | `driver` | the driver's process |
//! | `session` | the commands that it takes |
//! | [`page`] | what a person sees of a page and does to it, and what it does behind their back |
//! | `axe` | whether people with disabilities can use it |
//!
//! Nothing here is fetched from anywhere: pages are files, and a test asks that they ask for
//! nothing either.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it lives outside every world: it starts processes and waits for them"
)]

mod axe;
mod chromium;
mod driver;
pub mod page;
mod session;
pub mod tools;
pub mod trial;

pub use page::{Appearance, Page};
pub use trial::{run, trials};
