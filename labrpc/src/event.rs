//! Events of the network in the trace.
//!
//! The trace is the network's log; the same lines go to `tracing` at trace level under the target
//! `labrpc`, for those who watch a run live.

use std::fmt;

use labrt::trace::{self, Kind};
use protocol::trace::TraceEvent;

macro_rules! kinds {
    ($($constant:ident = $event:ident;)*) => {
        $(
            #[doc = concat!("The kind of [`TraceEvent::", stringify!($event), "`].")]
            pub const $constant: Kind = TraceEvent::$event.kind();
        )*
    };
}

kinds! {
    SEND = Send;
    UNREACHABLE = Unreachable;
    REQUEST_LOST = RequestLost;
    HANDLE = Handle;
    REPLY = Reply;
    REPLY_DISCARDED = ReplyDiscarded;
    REPLY_LOST = ReplyLost;
    RECEIVE = Receive;
    CUT_OFF = CutOff;
    MAKE_END = MakeEnd;
    CONNECT = ConnectEnd;
    ENABLE = Enable;
    DISABLE = Disable;
    ADD_SERVER = AddServer;
    DELETE_SERVER = DeleteServer;
    RELIABLE = Reliable;
    LONG_DELAYS = LongDelays;
    LONG_REORDERING = LongReordering;
}

/// Records an event.
pub(crate) fn record(event: TraceEvent, object: u32, data: u64, text: fmt::Arguments<'_>) {
    trace::emit(event, object, data, text);
    tracing::trace!(target: "labrpc", "#{object} {}: {text}", event.kind().name);
}
