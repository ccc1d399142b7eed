//! Answers to requests, as `labrpc` and as the protocol write them.

use labrpc::RpcError;
use protocol::node::{Answer, ByteBuf, CallError};

/// Turns an answer of `labrpc` into one of the protocol.
///
/// # Errors
/// Those of the request.
pub fn encoded(answer: labrpc::Answer) -> Answer {
    answer.map(ByteBuf::from).map_err(|error| match error {
        RpcError::Failed => CallError::Failed,
        RpcError::NoMethod(why) => CallError::NoMethod(why),
        RpcError::Codec(why) => CallError::Malformed(why),
    })
}

/// Turns an answer of the protocol into one of `labrpc`.
///
/// # Errors
/// Those of the request.
pub fn decoded(answer: Answer) -> labrpc::Answer {
    answer.map(ByteBuf::into_vec).map_err(|error| match error {
        CallError::Failed => RpcError::Failed,
        CallError::NoMethod(why) => RpcError::NoMethod(why),
        CallError::Malformed(why) => RpcError::Codec(why),
    })
}
