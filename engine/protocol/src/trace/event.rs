//! Which events there are.

/// A kind of event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kind {
    /// Number of the event, which is unique in the program. The runtime has 1–99, and a
    /// [`TraceEvent`] has its own; a submission that emits events of its own takes 1000 and above.
    pub code: u16,
    /// Name for people.
    pub name: &'static str,
}

impl Kind {
    /// The last [`code`](Self::code) of the runtime's own events, those of threads and locks.
    pub const LAST_OF_THE_RUNTIME: u16 = 99;
}

macro_rules! events {
    ($($(#[$doc:meta])* $event:ident = $code:literal, $name:literal;)*) => {
        /// An event that is written outside the runtime.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum TraceEvent {
            $($(#[$doc])* $event,)*
        }

        impl TraceEvent {
            /// All of them.
            pub const ALL: &[Self] = &[$(Self::$event),*];

            /// Returns the event's number and name.
            pub const fn kind(self) -> Kind {
                match self {
                    $(Self::$event => Kind { code: $code, name: $name },)*
                }
            }

            /// The event of this number; none when it is another crate's or a submission's.
            pub const fn of(code: u16) -> Option<Self> {
                match code {
                    $($code => Some(Self::$event),)*
                    _ => None,
                }
            }
        }
    };
}

// Of the network: the object of a message's events is the number of its call, from 0; of the
// others, the number of the end or server, in order of creation.
events! {
    /// A caller sends a request. Data: hash of the encoded arguments.
    Send = 100, "send";
    /// A call fails because its request reached nobody. Data: 0.
    Unreachable = 101, "unreachable";
    /// A call fails because its request was lost. Data: 0.
    RequestLost = 102, "request lost";
    /// A handler starts. Data: the server's number.
    Handle = 103, "handle";
    /// A handler has ended and its reply is on its way. Data: hash of the encoded reply; 0 for an
    /// error.
    Reply = 104, "reply";
    /// A handler has ended whose call had failed before; the reply is discarded. Data: as for a
    /// reply.
    ReplyDiscarded = 105, "reply discarded";
    /// A call fails because its reply was lost. Data: 0.
    ReplyLost = 106, "reply lost";
    /// A reply reaches its caller. Data: 0.
    Receive = 107, "receive";
    /// A call fails because its server was removed or its end disabled before the handler ended.
    /// Data: 0.
    CutOff = 108, "cut off";
    /// A call fails because the network holds its request. Data: 0.
    RequestHeld = 109, "request held";
    /// A client end is made. Data: 0.
    MakeEnd = 110, "make end";
    /// An end is led to a server. Data: the server's number.
    ConnectEnd = 111, "connect";
    /// An end is enabled. Data: 0.
    Enable = 112, "enable";
    /// An end is disabled. Data: how many calls that cut off.
    Disable = 113, "disable";
    /// A server is added or replaced. Data: how many calls that cut off.
    AddServer = 114, "add server";
    /// A server is removed. Data: how many calls that cut off.
    DeleteServer = 115, "delete server";
    /// The network becomes reliable (1) or unreliable (0). Object: 0.
    Reliable = 116, "reliable";
    /// Long delays are switched on (1) or off (0). Object: 0.
    LongDelays = 117, "long delays";
    /// Long reordering is switched on (1) or off (0). Object: 0.
    LongReordering = 118, "long reordering";
    /// A held request arrives, as a new call that nobody waits for. Data: its first call's number.
    Released = 119, "released";
    /// A request arrives once more, as a new call that nobody waits for. Data: its first call's
    /// number.
    Duplicate = 120, "duplicate";
    /// The request that was just sent wants no reply. Data: 0.
    OneWay = 121, "one way";

    /// A test has reached a step. Object: the number of steps before it, text:
    /// [`Step`](super::Step).
    Step = 200, "step";
    /// A test starts a server. Object: the server, data: 1 if it is a client, else 0. The text
    /// may be a [`Lane`](super::Lane).
    Start = 201, "start server";
    /// A test crashes a server. Object: the server.
    Crash = 202, "crash server";
    /// A test connects a server. Object: the server.
    Connect = 203, "connect server";
    /// A test disconnects a server. Object: the server.
    Disconnect = 204, "disconnect server";
    /// A server has applied a command. Object: the server, data: a hash of command and index, text:
    /// [`Applied`](super::Applied).
    Apply = 205, "apply";
    /// A server has accepted a command. Object: the server, data: a hash of command and index,
    /// text: [`Accepted`](super::Accepted).
    Accept = 206, "accept";
    /// Enough servers agree on a command. Object: how many, data: a hash of command and index.
    Agree = 207, "agree";
    /// A server was seen as leader of a term for the first time. Object: the server, data: the
    /// term.
    Leader = 208, "leader";
    /// Calls of a server no longer reach another. Object: the server, data: the other.
    Cut = 209, "cut link";
    /// Nothing is cut any more.
    Mend = 210, "mend links";
    /// A server sends a request. Not hashed. Object: the sender, data: the number of the call,
    /// text: the message, as its lab writes it.
    Request = 211, "request";
    /// A server has handled a request. Not hashed. Object: the server, data: the number of the
    /// call, text: the message, as its lab writes it.
    Answer = 212, "answer";
    /// A test is over and stops a server. Object: the server.
    Stop = 213, "stop server";
    /// A server has told its test something. Object: the server, data: a hash of the event.
    Told = 214, "event";
    /// A state machine takes or restores a snapshot. Object: the server, data: the index.
    Snapshot = 215, "snapshot";
    /// A client begins an operation. Object: the client, data: the operation's number, from 0.
    Invoke = 216, "invoke";
    /// An operation returns. Object and data: as when it began.
    Return = 217, "return";
    /// An operation is one of those that show a violation. Not hashed. Data: its number.
    Blame = 218, "blame";
    /// A test begins a fault that lasts (data 1), or ends it (0). Object: a number that both events
    /// share, text: what is done.
    Fault = 219, "fault";
    /// The roles that a lab gives a server have changed. Not hashed. Object: the server, text: its
    /// roles now, or nothing.
    Roles = 220, "roles";

    /// A server writes to its stable storage. Not hashed. Object: the server, text: how much.
    Save = 250, "save";

    /// A line of the submission's log. Not hashed. Object: its [`Level`](super::log::Level), text:
    /// its [`Target`](super::log::Target), the message and the fields.
    Log = 300, "log";

    /// A thread passes a line of the submission. Not hashed, and written only for a probe. Object:
    /// the microseconds for which it is delayed there, text: `file:line`.
    ThreadStep = 251, "thread step";
    /// No handler takes a request: its method is unknown, or its arguments have another type. Not
    /// hashed. Object: the number of the call, text: why.
    Rejected = 122, "rejected request";
}

impl From<TraceEvent> for Kind {
    fn from(event: TraceEvent) -> Self {
        event.kind()
    }
}

/// A mode of the network that a test switches on and off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetworkMode {
    /// No message is lost or delayed.
    Reliable,
    /// A call to a server that cannot be reached takes long to fail.
    LongDelays,
    /// Some replies come very late.
    LongReordering,
}

impl NetworkMode {
    /// The event with which it is switched.
    pub const fn event(self) -> TraceEvent {
        match self {
            Self::Reliable => TraceEvent::Reliable,
            Self::LongDelays => TraceEvent::LongDelays,
            Self::LongReordering => TraceEvent::LongReordering,
        }
    }

    /// The mode that `event` switches, if any.
    pub fn of(event: TraceEvent) -> Option<Self> {
        let all = [Self::Reliable, Self::LongDelays, Self::LongReordering];
        all.into_iter().find(|mode| mode.event() == event)
    }

    /// Its name for people.
    pub const fn name(self) -> &'static str {
        self.event().kind().name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_means_one_event() {
        for event in TraceEvent::ALL {
            assert_eq!(TraceEvent::of(event.kind().code), Some(*event));
        }
        assert_eq!(TraceEvent::of(1), None);
    }
}
