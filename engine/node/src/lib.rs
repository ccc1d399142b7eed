//! The program that hosts a submission, and knows no test.
//!
//! A judge starts it. Most of its processes are *nodes*: each hosts one life of one server, speaks
//! the [node protocol](node_protocol) with the judge, and has nothing else to do with anybody.
//! Inside it is a simulated world, whose time is the judge's.
//!
//! | module | what |
//! | --- | --- |
//! | [`program`] | the part that each process of the program plays |
//! | [`offer`] | the contracts that the submission implements |
//! | [`private`] | keeps pipes of a process from the submission in it |
//! | [`template`] | the process from which lives are split off |
//! | `life` | one life, from its first event to its end: [`live`] |
//! | [`answer`] | answers to requests |
//! | `mail` | events from the judge, and outputs for it |
//! | `known` | the part of the server's log that the judge knows already |
//! | `link` | the pipes, and the judge as host of the world |
//! | `server` | a Raft server with its peers |
//! | `bare` | calls into a Raft server from inside |
//! | `bank` | a bank |
//! | [`weather`] | a weather aggregator |
//! | [`mapreduce`] | a coordinator or a worker; these are no nodes, as they talk to each other |
//! | [`threads`] | what its threads are doing, on the way to the judge |
//! | `verdict` | faults that the runtime finds, as the protocol writes them |
//! | [`log`] | where `tracing` events go |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it makes the world and speaks for it: its own locks are no points of choice"
)]

pub mod answer;
mod bank;
mod bare;
mod known;
mod life;
mod link;
pub mod log;
mod mail;
pub mod mapreduce;
pub mod offer;
pub mod private;
pub mod program;
mod server;
pub mod template;
pub mod threads;
mod verdict;
pub mod weather;

pub use life::live;
pub use link::Pipes;
pub use program::main;
