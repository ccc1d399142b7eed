//! Defines the API of the durable broadcast lab. Each server must deliver every message exactly
//! once, even after a crash.

use labapi::Contract;
use serde::{Deserialize, Serialize};

/// The contract that each broadcast server implements.
pub struct Broadcast;

impl Contract for Broadcast {
    const KIND: &'static str = "{{ name }}";
    type Init = ();
    type Call = Post;
    type Answer = ();
    type Event = Delivered;
}

/// A request to broadcast a message. The call returns when every server has delivered the message.
#[derive(Debug, Serialize, Deserialize)]
pub struct Post(pub u64);

/// The event that a server emits when it delivers a message.
#[derive(Debug, Serialize, Deserialize)]
pub struct Delivered(pub u64);
