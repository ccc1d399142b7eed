//! Implements remote procedure calls over a Unix-domain socket.
//!
//! A worker connects and sends a [`Hello`](message::Hello). After that handshake, the coordinator
//! replies to each [`Call`](message::Call) with one [`Answer`](message::Answer), in order. If no
//! task is available, the coordinator delays its answer, so the worker does not need to poll.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`message`] | defines the messages |
//! | [`frame`] | encodes a message as a frame of bounded length |
//! | [`address`] | binds and connects to sockets, even if the path is long |
//! | [`build`] | identifies the build of the running executable |

pub(crate) mod address;
pub(crate) mod build;
pub(crate) mod frame;
pub(crate) mod message;
