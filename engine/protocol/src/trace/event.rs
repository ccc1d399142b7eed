//! Defines the kinds of trace events.

/// The numeric code and the name of a kind of trace event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kind {
    /// The code of this kind of event, which is unique within the program. The runtime uses 1 to
    /// 99, and each [`TraceEvent`] has a fixed code. A submission that emits custom events uses
    /// 1000 and above.
    pub code: u16,
    /// The display name of this kind of event.
    pub name: &'static str,
}

impl Kind {
    /// The highest [`code`](Self::code) that is reserved for the runtime's own events, such as
    /// thread and lock events.
    pub const LAST_OF_THE_RUNTIME: u16 = 99;
}

macro_rules! events {
    ($($(#[$doc:meta])* $event:ident = $code:literal, $name:literal;)*) => {
        /// A kind of trace event that is emitted outside the runtime, for example by the network or
        /// by a test.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum TraceEvent {
            $($(#[$doc])* $event,)*
        }

        impl TraceEvent {
            /// All variants of `TraceEvent`.
            pub const ALL: &[Self] = &[$(Self::$event),*];

            /// Returns the event's code and name.
            #[inline]
            pub const fn kind(self) -> Kind {
                match self {
                    $(Self::$event => Kind { code: $code, name: $name },)*
                }
            }

            /// Returns the event with the given `code`, or `None` if no `TraceEvent` has that code.
            /// For example, the code may belong to the runtime or to a submission.
            pub const fn of(code: u16) -> Option<Self> {
                match code {
                    $($code => Some(Self::$event),)*
                    _ => None,
                }
            }
        }
    };
}

// In a network event about a message, the `object` field is the zero-based ID of the call. In the
// other network events, it is the ID of the client end or server, assigned in order of creation.
events! {
    /// A caller sends a request. `data` is the hash of the encoded arguments.
    Send = 100, "send";
    /// A call fails because the server is unreachable. `data` is 0.
    Unreachable = 101, "unreachable";
    /// A call fails because its request was lost. `data` is 0.
    RequestLost = 102, "request lost";
    /// An RPC handler starts. `data` is the server's ID.
    Handle = 103, "handle";
    /// An RPC handler has returned, and its reply is sent. `data` is the hash of the encoded reply,
    /// or 0 for an error.
    Reply = 104, "reply";
    /// An RPC handler has returned after its call had already failed, so the reply is discarded.
    /// `data` is the hash of the encoded reply, or 0 for an error.
    ReplyDiscarded = 105, "reply discarded";
    /// A call fails because its reply was lost or withheld. `data` is 0.
    ReplyLost = 106, "reply lost";
    /// A reply reaches its caller. `data` is 0.
    Receive = 107, "receive";
    /// A call fails because its server was removed or its client end was disabled before the
    /// handler returned. `data` is 0.
    CutOff = 108, "cut off";
    /// A call fails because the network is holding back its request. `data` is 0.
    RequestHeld = 109, "request held";
    /// A client end (`ClientEnd`) is created. `data` is 0.
    MakeEnd = 110, "make end";
    /// A client end is connected to a server. `data` is the server's ID.
    ConnectEnd = 111, "connect";
    /// A client end is enabled. `data` is 0.
    Enable = 112, "enable";
    /// A client end is disabled. `data` is the number of pending calls that fail as a result.
    Disable = 113, "disable";
    /// A server is added or replaced. `data` is the number of pending calls that fail as a result.
    AddServer = 114, "add server";
    /// A server is removed. `data` is the number of pending calls that fail as a result.
    DeleteServer = 115, "delete server";
    /// The network becomes reliable (`data` is 1) or unreliable (`data` is 0). `object` is 0.
    Reliable = 116, "reliable";
    /// Long delays are enabled (`data` is 1) or disabled (`data` is 0). `object` is 0.
    LongDelays = 117, "long delays";
    /// Long reordering is enabled (`data` is 1) or disabled (`data` is 0). `object` is 0.
    LongReordering = 118, "long reordering";
    /// A held request is delivered as a new call whose reply is discarded. `data` is the ID of the
    /// original call.
    Released = 119, "released";
    /// A duplicate of a request is delivered as a new call whose reply is discarded. `data` is the
    /// ID of the original call.
    Duplicate = 120, "duplicate";
    /// The request that was just sent is a one-way message, which gets no reply. `data` is 0.
    OneWay = 121, "one way";

    /// A test has reached a step. `object` is the step's zero-based index, and `text` is a
    /// [`Step`](super::Step).
    Step = 200, "step";
    /// A test starts a server or a client. `object` is its ID, and `data` is 1 for a client or 0
    /// for a server. `text` may be a [`Lane`](super::Lane).
    Start = 201, "start server";
    /// A test crashes a server. `object` is the server's ID.
    Crash = 202, "crash server";
    /// A test connects a server. `object` is the server's ID.
    Connect = 203, "connect server";
    /// A test disconnects a server. `object` is the server's ID.
    Disconnect = 204, "disconnect server";
    /// A server has applied a command. `object` is the server's ID, `data` is a hash of the command
    /// and its index, and `text` is an [`Applied`](super::Applied).
    Apply = 205, "apply";
    /// A server has accepted a command. `object` is the server's ID, `data` is a hash of the
    /// command and its index, and `text` is an [`Accepted`](super::Accepted).
    Accept = 206, "accept";
    /// Enough servers agree on a command. `object` is the number of servers that the test required,
    /// and `data` is a hash of the command and its index.
    Agree = 207, "agree";
    /// A server was observed as the leader of a term for the first time. `object` is the server's
    /// ID, and `data` is the term.
    Leader = 208, "leader";
    /// The link from one server to another is cut. `object` is the caller's ID, and `data` is the
    /// receiver's ID.
    Cut = 209, "cut link";
    /// All cut links are restored.
    Mend = 210, "mend links";
    /// A server sends a request. `object` is the sender's ID, `data` is the call's ID, and `text`
    /// is the message as formatted by the lab. This event is not part of the trace hash.
    Request = 211, "request";
    /// A server has handled a request. `object` is the server's ID, `data` is the call's ID, and
    /// `text` is the reply as formatted by the lab. This event is not part of the trace hash.
    Answer = 212, "answer";
    /// A test has finished and stops a server. `object` is the server's ID.
    Stop = 213, "stop server";
    /// A server has reported something to the test, such as an event or an answer. `object` is the
    /// server's ID, and `data` is a hash of the reported value, or 0 if there is no such value.
    Told = 214, "event";
    /// A state machine takes or restores a snapshot. `object` is the server's ID, and `data` is the
    /// snapshot's log index.
    Snapshot = 215, "snapshot";
    /// A client starts an operation. `object` is the client's ID, and `data` is the operation's
    /// zero-based index.
    Invoke = 216, "invoke";
    /// A client's operation returns. `object` is the client's ID, and `data` is the operation's
    /// zero-based index.
    Return = 217, "return";
    /// Marks a client operation as evidence of a violation. `data` is the operation's index. This
    /// event is not part of the trace hash.
    Blame = 218, "blame";
    /// A test starts (`data` is 1) or ends (`data` is 0) a lasting fault. `object` is an ID that
    /// the start and end events share, and `text` describes the action.
    Fault = 219, "fault";
    /// The lab-defined roles of a server have changed. `object` is the server's ID, and `text`
    /// lists its current roles, if any. This event is not part of the trace hash.
    Roles = 220, "roles";
    /// A thread begins to stall because of a scenario's stall event. `text` specifies the thread,
    /// the duration and the source line. This event is not part of the trace hash.
    Stall = 230, "stall";

    /// A server writes to its persistent storage. `object` is the server's ID, and `text` gives the
    /// size. This event is not part of the trace hash.
    Save = 250, "save";

    /// A line of the submission's log. `object` is the [`Level`](super::log::Level). `text`
    /// contains the [`Target`](super::log::Target), the message and the fields. This event is not
    /// part of the trace hash.
    Log = 300, "log";

    /// A thread executes a line of the submission's code. `object` is the injected delay in
    /// microseconds, and `text` is `file:line`. This event is only written for a `Probe`, and is
    /// not part of the trace hash.
    ThreadStep = 251, "thread step";
    /// A request is rejected because its method is unknown or its arguments have the wrong type.
    /// `object` is the call's ID, and `text` is the reason. This event is not part of the trace
    /// hash.
    Rejected = 122, "rejected request";

    // The next four events describe a test without a cluster, and are not part of the trace hash.
    // The label of the line names the actor, which is a thread or a process.
    /// An actor starts a call. `data` is an ID that is unique within the run. `text` is the call
    /// with its arguments, such as `deposit(1, 50)`.
    Call = 221, "call";
    /// A call returns. `data` is the call's ID. `text` is the returned value, or is empty if the
    /// call returns nothing.
    CallReturn = 222, "call return";
    /// An actor does something that is not a call. `text` starts with a verb, such as
    /// `exits with code 1`.
    Action = 223, "action";
    /// Marks calls as evidence of the failure. If `object` is 0, `data` is the ID of the marked
    /// call. Otherwise `object` is a count N, and the actor's last N calls are marked.
    BlameCall = 224, "blame call";
}

impl From<TraceEvent> for Kind {
    #[inline]
    fn from(event: TraceEvent) -> Self {
        event.kind()
    }
}

/// A mode of the network that a test switches on and off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetworkMode {
    /// The network does not lose messages at random, and does not add the short random delays of an
    /// unreliable network.
    Reliable,
    /// A call to an unreachable server takes a long time to fail.
    LongDelays,
    /// Some replies are delayed by a long time.
    LongReordering,
}

impl NetworkMode {
    /// Returns the trace event that records a change of this mode.
    pub const fn event(self) -> TraceEvent {
        match self {
            Self::Reliable => TraceEvent::Reliable,
            Self::LongDelays => TraceEvent::LongDelays,
            Self::LongReordering => TraceEvent::LongReordering,
        }
    }

    /// Returns the mode whose change `event` records, if any.
    pub fn of(event: TraceEvent) -> Option<Self> {
        let modes = [Self::Reliable, Self::LongDelays, Self::LongReordering];
        modes.into_iter().find(|mode| mode.event() == event)
    }

    /// Returns the display name of this mode.
    pub const fn name(self) -> &'static str {
        self.event().kind().name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_trace_event_has_a_unique_code() {
        for event in TraceEvent::ALL {
            assert_eq!(TraceEvent::of(event.kind().code), Some(*event));
        }
        assert_eq!(TraceEvent::of(1), None);
    }
}
