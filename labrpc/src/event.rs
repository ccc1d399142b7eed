//! Records network events in the trace.
//!
//! The trace serves as the network's log. Each event is also logged through `tracing`, at trace
//! level with the target `labrpc`, so that a run can be watched live.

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

/// Records a network event in the trace, and logs it through `tracing`.
#[inline(never)]
pub(crate) fn record(event: TraceEvent, object: u32, data: u64, text: fmt::Arguments<'_>) {
    trace::emit(event, object, data, text);
    if tracing::enabled!(target: "labrpc", tracing::Level::TRACE) {
        log(event, object, text);
    }
}

#[cold]
#[inline(never)]
fn log(event: TraceEvent, object: u32, text: fmt::Arguments<'_>) {
    tracing::trace!(target: "labrpc", "#{object} {}: {text}", event.kind().name);
}
