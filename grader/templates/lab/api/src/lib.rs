//! Durable broadcast: each server delivers every message once, also after a crash.

use labapi::Contract;
use serde::{Deserialize, Serialize};

/// The contract of one server.
pub struct Broadcast;

impl Contract for Broadcast {
    const KIND: &'static str = "{{ name }}";
    type Init = ();
    type Call = Post;
    type Answer = ();
    type Event = Delivered;
}

/// Broadcasts a message. It returns when every server has delivered it.
#[derive(Debug, Serialize, Deserialize)]
pub struct Post(pub u64);

/// A server has delivered a message.
#[derive(Debug, Serialize, Deserialize)]
pub struct Delivered(pub u64);
