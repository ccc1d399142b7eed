//! Tests of the links, partitions and crashes of a `Mesh`.

use labrpc::{Mesh, Network, RpcError, Service};
use labrt::world::{Config, run};

use crate::common::{new_network, on_both_runtimes};

/// Returns a service that replies with the IDs of the caller and of the server `id`.
fn id_service(id: usize) -> Service {
    Service::new("Node").method_with_sender("Ids", move |sender, (): ()| (sender, id))
}

fn start_mesh(size: usize) -> Mesh {
    let mesh = new_network().mesh(size);
    for id in 0..size {
        mesh.start(id, id_service(id));
    }
    mesh
}

/// Returns, for each server, the IDs of the servers that answer its calls, such as `"012"`.
fn reachable(mesh: &Mesh) -> Vec<String> {
    let size = mesh.ends(0).len();
    let row = |from| {
        let ends = mesh.ends(from);
        let answers = |to: &usize| ends[*to].call("Node.Ids", &()) == Ok((from, *to));
        (0..size).filter(answers).map(|to| to.to_string()).collect()
    };
    (0..size).map(row).collect()
}

fn in_simulation(body: fn()) {
    run(Config::sim(1), body).returned().unwrap();
}

#[test]
fn mesh_partition_separates_the_groups_until_it_is_healed() {
    on_both_runtimes(|| {
        let mesh = start_mesh(3);
        assert_eq!(reachable(&mesh), ["012"; 3]);
        mesh.partition(&[&[0, 1], &[2]]);
        assert_eq!(reachable(&mesh), ["01", "01", "2"]);
        mesh.heal();
        assert_eq!(reachable(&mesh), ["012"; 3]);
    });
}

#[test]
fn mesh_partition_replaces_earlier_cuts_and_groups_the_unlisted_servers() {
    in_simulation(|| {
        let mesh = start_mesh(4);
        mesh.cut(2, 3);
        assert_eq!(reachable(&mesh), ["0123", "0123", "012", "0123"]);
        mesh.partition(&[&[0], &[1]]);
        assert_eq!(reachable(&mesh), ["0", "1", "23", "23"]);
    });
}

#[test]
fn mesh_heal_does_not_connect_a_disconnected_server() {
    in_simulation(|| {
        let mesh = start_mesh(3);
        mesh.partition(&[&[0]]);
        mesh.disconnect(2);
        mesh.heal();
        assert_eq!(reachable(&mesh), ["01", "01", ""]);
        mesh.connect(2);
        assert_eq!(reachable(&mesh), ["012"; 3]);
    });
}

#[test]
fn restarted_server_stays_in_its_partition_and_loses_its_old_client_ends() {
    in_simulation(|| {
        let mesh = start_mesh(3);
        let old_ends = mesh.ends(1);
        mesh.partition(&[&[2]]);
        mesh.crash(1);
        assert_eq!(reachable(&mesh), ["0", "", "2"]);
        mesh.start(1, id_service(1));
        assert_eq!(reachable(&mesh), ["01", "01", "2"]);
        mesh.heal();
        assert_eq!(reachable(&mesh), ["012"; 3]);
        for end in old_ends {
            assert_eq!(end.call::<_, (usize, usize)>("Node.Ids", &()), Err(RpcError::Failed));
        }
    });
}

#[test]
#[should_panic(expected = "there is no server 3. An ID must be less than 3")]
fn mesh_partition_panics_on_an_unknown_server() {
    Network::new().mesh(3).partition(&[&[3]]);
}

#[test]
#[should_panic(expected = "the network already uses the name \"server 0\"")]
fn second_mesh_on_one_network_panics() {
    let network = Network::new();
    network.mesh(2);
    network.mesh(2);
}
