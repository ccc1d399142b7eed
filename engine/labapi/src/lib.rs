//! The types that a lab's API is written with. Submissions link this crate, and no test.
//!
//! A lab declares a [`Contract`]: the types that its tests and a solution exchange. A solution is
//! an [`Object`] of that contract. Tests reach it through an [`Instance`], whether it lives in
//! their own process or in a node.
//!
//! ```
//! use std::sync::Arc;
//!
//! use labapi::{Contract, Env, Object, Submission};
//! use labrt::world::{Config, run};
//!
//! struct Adder;
//! impl Contract for Adder {
//!     const KIND: &'static str = "adder";
//!     type Init = u64;
//!     type Call = u64;
//!     type Answer = u64;
//!     type Event = ();
//! }
//!
//! struct Mine(u64);
//! impl Object<Adder> for Mine {
//!     fn call(&self, number: u64) -> u64 {
//!         self.0 + number
//!     }
//! }
//!
//! let submission = Submission::new("mine").implement::<Adder, _>(|base, _| Arc::new(Mine(base)));
//! let sum = run(Config::sim(1), move || {
//!     submission.start::<Adder>("adder", &40, Env::default()).map(|adder| adder.call(&2))
//! });
//! assert_eq!(sum.returned().unwrap(), Some(42));
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | `contract` | a lab's types, and what an object is given |
//! | `persister` | the stable storage of one server |
//! | `submission` | the contracts that a package implements |
//! | `instance` | an object, as a test calls it |
//! | [`host`] | runs an object, in a node or beside the test |
//! | [`logged`] | counts the lines that a submission logs |

mod contract;
pub mod host;
mod instance;
pub mod logged;
mod persister;
mod submission;

pub use contract::{Contract, Env, Events, Message, Object, decode, encode};
pub use instance::{Instance, Process};
pub use persister::Persister;
pub use submission::{Launcher, Program, Submission};

/// Why something went wrong: one line that names the culprit, such as a file.
pub type Error = Box<dyn std::error::Error + Send + Sync>;
