//! Tests RPC calls on a reliable network without faults.

use crate::common::{DOUBLE_METHOD, Doubler, connect_end, new_network, on_both_runtimes};
use labrpc::{RpcError, Server, Service};

#[test]
fn rpc_handler_can_call_another_server() {
    on_both_runtimes(|| {
        let network = new_network();
        let doubler = Doubler::default();
        network.add_server("doubler", doubler.server());
        let inner = connect_end(&network, "proxy to doubler", "doubler");
        let proxy = Service::new("Proxy")
            .method("Double", move |n: u64| inner.call::<_, u64>(DOUBLE_METHOD, &n).ok());
        network.add_server("proxy", Server::new().service(proxy));
        let end = connect_end(&network, "client", "proxy");
        assert_eq!(end.call("Proxy.Double", &4_u64), Ok(Some(8_u64)));
    });
}

#[test]
fn error_for_an_unknown_method_lists_the_registered_methods() {
    on_both_runtimes(|| {
        let network = new_network();
        network.add_server("doubler", Doubler::default().server());
        network.add_server("empty", Server::new());
        let to_doubler = connect_end(&network, "client", "doubler");
        let to_empty = connect_end(&network, "other client", "empty");
        let messages = ["Doubler.Triple", "Doubler", "Tripler.Double"]
            .map(|method| to_doubler.call::<_, u64>(method, &1_u64).unwrap_err());
        assert!(matches!(messages[1], RpcError::NoMethod(_)));
        assert_eq!(
            messages[0].to_string(),
            "server \"doubler\" has no method \"Doubler.Triple\". Registered RPC methods: \
             Doubler.Double"
        );
        assert_eq!(
            to_empty.call::<_, u64>(DOUBLE_METHOD, &1_u64).unwrap_err().to_string(),
            r#"server "empty" has no method "Doubler.Double". Registered RPC methods: none"#
        );
        assert_eq!(network.rpc_count("doubler"), 3, "the calls did arrive");
    });
}

#[test]
fn error_for_a_wrong_message_type_includes_the_method_and_type() {
    on_both_runtimes(|| {
        let network = new_network();
        let doubler = Doubler::default();
        network.add_server("doubler", doubler.server());
        let end = connect_end(&network, "client", "doubler");
        let arguments = end.call::<_, u64>(DOUBLE_METHOD, &"many").unwrap_err();
        assert!(
            arguments.to_string().starts_with(
                "cannot decode the arguments of the RPC `Doubler.Double` as the type `u64`: "
            ),
            "{arguments}"
        );
        let reply = end.call::<_, (u64, u64)>(DOUBLE_METHOD, &1_u64).unwrap_err();
        assert!(
            reply.to_string().starts_with(
                "cannot decode the reply of the RPC `Doubler.Double` as the type `(u64, u64)`: "
            ),
            "{reply}"
        );
        assert!(matches!(reply, RpcError::Codec(_)));
        assert_eq!(doubler.received_numbers(), [1], "the handler sees only arguments of its type");
    });
}

#[test]
fn registering_a_method_twice_replaces_the_first_handler() {
    on_both_runtimes(|| {
        let network = new_network();
        let answer = |n: u8| Service::new("A").method("Answer", move |(): ()| n);
        let both = answer(1).method("Answer", |(): ()| 2_u8);
        network.add_server("one", Server::new().service(both));
        network.add_server("two", Server::new().service(answer(1)).service(answer(3)));
        assert_eq!(connect_end(&network, "a", "one").call("A.Answer", &()), Ok(2_u8));
        assert_eq!(connect_end(&network, "b", "two").call("A.Answer", &()), Ok(3_u8));
    });
}
