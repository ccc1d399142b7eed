//! Serializes and deserializes messages and commands.

use contracts::raft::{Command, ServerId};
use protobuf::Message as _;
use raft::eraftpb::{Entry, Message, MessageType};

/// Name of the only RPC method, without the service prefix.
pub(crate) const METHOD_NAME: &str = "Step";
/// Name of the only RPC method, including the service prefix.
pub(crate) const QUALIFIED_METHOD_NAME: &str = "Raft.Step";

/// A message of the `raft` library, encoded with protobuf.
pub(crate) type EncodedMessage = Vec<u8>;

pub(crate) fn encode_message(message: &Message) -> EncodedMessage {
    message.write_to_bytes().expect("a message has all its fields")
}

/// Decodes each of `packets` into a message.
pub(crate) fn decode_messages(packets: &[EncodedMessage]) -> Vec<Message> {
    packets.iter().map(|packet| decode_message(packet)).collect()
}

pub(crate) fn decode_message(packet: &[u8]) -> Message {
    Message::parse_from_bytes(packet).expect("servers of one cluster speak the same language")
}

/// Returns whether `message` is a response. A response can be sent in the RPC reply to its request.
pub(crate) fn is_response(message: &Message) -> bool {
    matches!(
        message.get_msg_type(),
        MessageType::MsgAppendResponse
            | MessageType::MsgHeartbeatResponse
            | MessageType::MsgRequestVoteResponse
            | MessageType::MsgRequestPreVoteResponse
    )
}

/// Converts a server ID to a node ID of the `raft` library, whose IDs start at 1.
pub(crate) fn to_node_id(server: ServerId) -> u64 {
    server as u64 + 1
}

/// Converts a node ID of the `raft` library to a server ID.
pub(crate) fn to_server_id(node: u64) -> ServerId {
    (node - 1) as ServerId
}

pub(crate) fn encode_command(command: &Command) -> Vec<u8> {
    postcard::to_vec(command).expect("a command can be encoded")
}

/// Decodes the command in `entry`. Returns `None` for the empty entry that a leader appends at the
/// start of its term.
pub(crate) fn decode_command(entry: &Entry) -> Option<Command> {
    let data = &entry.data;
    (!data.is_empty()).then(|| postcard::from_bytes(data).expect("an entry holds a command"))
}
