//! Converts RPC results between the types of `labrpc` and the types of the node protocol.

use labrpc::RpcError;
use protocol::node::{Answer, ByteBuf, CallError};

/// Converts an RPC result of `labrpc` to an RPC result of the node protocol.
pub(crate) fn to_protocol(answer: labrpc::Answer) -> Answer {
    answer.map(ByteBuf::from).map_err(|error| match error {
        RpcError::Failed => CallError::Failed,
        RpcError::NoMethod(message) => CallError::NoMethod(message),
        RpcError::Codec(message) => CallError::Malformed(message),
    })
}

/// Converts an RPC result of the node protocol to an RPC result of `labrpc`.
pub(crate) fn from_protocol(answer: Answer) -> labrpc::Answer {
    answer.map(ByteBuf::into_vec).map_err(|error| match error {
        CallError::Failed => RpcError::Failed,
        CallError::NoMethod(message) => RpcError::NoMethod(message),
        CallError::Malformed(message) => RpcError::Codec(message),
    })
}
