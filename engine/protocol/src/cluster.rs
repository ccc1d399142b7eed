//! Defines how suites, checkers and traces refer to the servers of a cluster.

/// One lifetime of a server, from a start to the next crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incarnation {
    /// The ID of the server.
    pub server: usize,
    /// The sequence number of this incarnation. The server's first start has the number 1.
    pub number: u32,
}

/// Formats a list of server IDs as text, such as "server 1", "servers 0, 2 and 3" or "no server".
pub fn name_servers(servers: &[usize]) -> String {
    match servers {
        [] => "no server".to_string(),
        [server] => format!("server {server}"),
        [others @ .., last] => {
            let others: Vec<String> = others.iter().map(usize::to_string).collect();
            format!("servers {} and {last}", others.join(", "))
        }
    }
}
