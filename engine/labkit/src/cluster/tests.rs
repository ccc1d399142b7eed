//! Tests that each fault method of `Cluster` behaves as documented.

use labapi::{Contract, Env, Object, Submission};
use labrpc::describe::split;
use labrpc::tap::decode;
use labrpc::{Network, Service};
use labrt::channel;
use labrt::thread::sleep;
use labrt::time::{Duration, Instant};
use labrt::world::{self, Config};
use serde::{Deserialize, Serialize};

use super::*;
use crate::threads::join;

const SECOND: Duration = Duration::from_secs(1);

struct Echo;

impl Contract for Echo {
    const KIND: &'static str = "echo";
    type Init = ();
    type Call = EchoCall;
    /// Whether the call succeeded.
    type Answer = bool;
    /// The number that an RPC handler received.
    type Event = u32;
}

#[derive(Debug, Serialize, Deserialize)]
enum EchoCall {
    /// Sends the number to the given server in an RPC.
    Send(ServerId, u32),
    /// Waits one second with each blocking primitive, and checks the total time on the server's own
    /// clock.
    Wait,
    /// Sends the number to the given server as a one-way message. The handler emits the number plus
    /// 100 times the sender's ID.
    Post(ServerId, u32),
    /// Sends the number to the given server as a one-way message. The receiver sends the number
    /// back from another thread.
    Ask(ServerId, u32),
}

/// Number of one-second waits that [`EchoCall::Wait`] performs.
const WAIT_COUNT: u32 = 5;

struct EchoServer(Env<u32>);

impl Object<Echo> for EchoServer {
    fn call(&self, call: EchoCall) -> bool {
        if let EchoCall::Post(to, number) | EchoCall::Ask(to, number) = call {
            let start = Instant::now();
            let method = if matches!(call, EchoCall::Ask(..)) { "Echo.Ask" } else { "Echo.Post" };
            self.0.peers[to].send(method, &number);
            return start.elapsed() < SECOND / 10;
        }
        let EchoCall::Send(to, number) = call else {
            let (start, (_sender, receiver)) = (Instant::now(), channel::unbounded::<()>());
            sleep(SECOND);
            let _ = (channel::after(SECOND).recv(), receiver.recv_timeout(SECOND));
            labrt::sync::Slot::<()>::new().wait_timeout(SECOND);
            let lock = labrt::sync::Mutex::new(());
            drop(labrt::sync::Condvar::new().wait_timeout(lock.lock(), SECOND));
            return (SECOND * WAIT_COUNT..SECOND * WAIT_COUNT + SECOND / 10)
                .contains(&start.elapsed());
        };
        self.0.peers[to].call("Echo.Say", &number) == Ok(number)
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let events = self.0.events.clone();
        let post = move |from: usize, number: u32| events.emit(100 * from as u32 + number);
        let node = Arc::clone(&self);
        let ask = move |from: usize, number: u32| {
            node.0.events.emit(number);
            let asker = node.0.peers[from].clone();
            labrt::thread::spawn(move || asker.send("Echo.Post", &number));
        };
        let say = move |number: u32| {
            self.0.events.emit(number);
            number
        };
        let service = Service::new("Echo").method("Say", say);
        vec![service.method_with_sender("Post", post).method_with_sender("Ask", ask)]
    }
}

/// A test cluster with three servers and one client (ID 3), and the numbers that their handlers
/// received.
struct EchoCluster {
    cluster: Cluster<Objects<Echo>>,
    received: Arc<Lock<Vec<(ServerId, u32)>>>,
}

impl EchoCluster {
    fn send(&self, from: ServerId, to: ServerId, number: u32) -> bool {
        self.spawn_call(from, EchoCall::Send(to, number)).join().unwrap()
    }

    /// Sends a one-way question from server 0 to server 1. Returns the number of questions and the
    /// number of answers that arrive.
    fn ask(&self) -> [usize; 2] {
        assert!(join(self.spawn_call(0, EchoCall::Ask(1, 7))));
        let received = self.take_received();
        [(1, 7), (0, 107)].map(|event| received.iter().filter(|other| **other == event).count())
    }

    fn spawn_call(&self, server: ServerId, call: EchoCall) -> JoinHandle<bool> {
        let call =
            move |cluster: &Cluster<_>| Ok(cluster.call(server, &call, 100 * SECOND) == Some(true));
        self.cluster.background("caller".into(), call)
    }

    /// Waits three seconds, then removes and returns the (server, number) pairs that the handlers
    /// have received, sorted.
    fn take_received(&self) -> Vec<(ServerId, u32)> {
        sleep(3 * SECOND);
        let mut received = std::mem::take(&mut *self.received.lock());
        received.sort_unstable();
        received
    }
}

fn with_echo_cluster(test: fn(&EchoCluster)) {
    for seed in 0..5 {
        let outcome = world::run(Config::sim(seed), move || {
            let submission =
                Submission::new("echo").implement::<Echo, _>(|(), env| Arc::new(EchoServer(env)));
            let ctx = Context::new(submission, Network::new());
            let received: Arc<Lock<Vec<_>>> = Arc::default();
            let event_log = Arc::clone(&received);
            let record_event = move |server, number| {
                event_log.lock().push((server, number));
                Ok(())
            };
            let cluster =
                Cluster::with_clients(&ctx, 3, 1, || Objects::new(|_| (), record_event)).unwrap();
            test(&EchoCluster { cluster, received });
        });
        outcome.returned().unwrap();
    }
}

#[test]
fn held_request_reaches_a_restarted_server_after_the_sender_crashes() {
    with_echo_cluster(|echo| {
        let hold = echo.cluster.hold(Messages::requests().from(0).to(1).method("Say").at_most(2));
        let sent = [(1, 1), (2, 2), (1, 3), (1, 4)].map(|(to, number)| echo.send(0, to, number));
        assert_eq!((sent, hold.count()), ([false, true, false, true], 2));
        assert_eq!(echo.take_received(), [(1, 4), (2, 2)]);
        echo.cluster.crash(0);
        echo.cluster.restart(1).unwrap();
        assert!(hold.release_oldest());
        assert_eq!(echo.take_received(), [(1, 1)]);
        echo.cluster.heal();
        assert_eq!(echo.take_received(), [(1, 3)]);
    });
}

#[test]
fn held_reply_blocks_the_caller_until_released_or_discarded() {
    with_echo_cluster(|echo| {
        for is_released in [true, false] {
            let is_seven = |_: &[u8], reply: Option<&[u8]>| {
                reply.and_then(|bytes| decode(split(bytes).0)) == Some(7_u32)
            };
            let hold = echo.cluster.hold(Messages::replies().to(3).matching(is_seven));
            let caller = echo.spawn_call(3, EchoCall::Send(1, 7));
            assert!(hold.wait_for(1, SECOND) && echo.send(3, 1, 8) && !hold.wait_for(2, SECOND));
            echo.cluster.restart(1).unwrap();
            assert_eq!((echo.take_received(), caller.is_finished()), (vec![(1, 7), (1, 8)], false));
            if is_released {
                hold.release();
            } else {
                hold.discard();
            }
            assert_eq!(join(caller), is_released);
        }
    });
}

#[test]
fn only_requests_between_servers_are_duplicated() {
    with_echo_cluster(|echo| {
        echo.cluster.duplicate(100);
        assert!(echo.send(0, 1, 1) && echo.send(3, 1, 2));
        assert_eq!(echo.take_received(), [(1, 1), (1, 1), (1, 2)]);
        assert_eq!(echo.cluster.ctx().network().total_count(), 2, "a copy is nobody's call");
        echo.cluster.duplicate(25);
        assert!((0..200).all(|number| echo.send(0, 1, number)));
        assert!((225..275).contains(&echo.take_received().len()));
    });
}

#[test]
fn cut_link_drops_replies_only_if_configured() {
    with_echo_cluster(|echo| {
        echo.cluster.cut(0, 1);
        assert_eq!([echo.send(0, 1, 1), echo.send(1, 0, 2)], [false, true]);
        echo.cluster.cut_replies(0, 1);
        assert_eq!([echo.send(1, 0, 3), echo.send(2, 0, 4)], [false, true]);
        assert_eq!(echo.take_received(), [(0, 2), (0, 3), (0, 4)]);
        echo.cluster.heal_links();
        assert!(echo.send(0, 1, 5) && echo.send(1, 0, 6));
    });
}

#[test]
fn paused_server_handles_no_messages_until_resumed_or_restarted() {
    with_echo_cluster(|echo| {
        echo.cluster.pause(1);
        let [to, from] =
            [echo.spawn_call(0, EchoCall::Send(1, 1)), echo.spawn_call(1, EchoCall::Send(2, 2))];
        assert_eq!((echo.take_received(), echo.cluster.responsive()), (vec![], vec![0, 2]));
        echo.cluster.resume(1);
        assert!(join(to) && join(from));
        echo.cluster.pause(1);
        echo.cluster.restart(1).unwrap();
        assert!(echo.send(0, 1, 3));
    });
}

#[test]
fn clock_drift_scales_every_sleep_and_timeout_of_a_server() {
    with_echo_cluster(|echo| {
        for percent in [-10, 10, 0] {
            let (start, caller) = (world::elapsed(), echo.spawn_call(1, EchoCall::Wait));
            // Sleep briefly, so that the first wait starts under the previous drift setting.
            sleep(SECOND / 50);
            echo.cluster.drift(1, percent);
            assert!(join(caller), "its own clock shows the time that it has asked for");
            let elapsed = world::elapsed().saturating_sub(start).as_secs_f64();
            let expected = f64::from(WAIT_COUNT) * 100.0 / f64::from(100 + percent);
            assert!((elapsed - expected).abs() < 0.05, "{elapsed} s at {percent} %");
        }
    });
}

#[test]
fn network_faults_apply_to_one_way_messages() {
    with_echo_cluster(|echo| {
        let post =
            |from, to, number| assert!(join(echo.spawn_call(from, EchoCall::Post(to, number))));
        echo.cluster.cut(2, 0);
        let hold = echo.cluster.hold(Messages::requests().sent_by_any([1]));
        (1..4).for_each(|from| post(from, 0, 1));
        assert_eq!(echo.take_received(), [(0, 301)]);
        hold.release();
        assert_eq!(echo.take_received(), [(0, 101)]);

        echo.cluster.reliable(false);
        echo.cluster.long_reordering(true);
        (0..90).for_each(|number| post(1, 2, number));
        echo.cluster.crash(1);
        sleep(3 * SECOND);
        assert!(!echo.received.lock().is_sorted());
        assert!((60..90).contains(&echo.take_received().len()));
    });
}

#[test]
fn long_reordering_delays_one_way_replies_but_not_requests() {
    with_echo_cluster(|echo| {
        echo.cluster.long_reordering(true);
        (0..90).for_each(|number| assert!(join(echo.spawn_call(0, EchoCall::Ask(1, number)))));
        sleep(SECOND / 10);
        let count_at =
            |server| echo.received.lock().iter().filter(|event| event.0 == server).count();
        assert_eq!(count_at(1), 90);
        assert!((15..50).contains(&count_at(0)), "{} answers", count_at(0));
        assert_eq!(echo.take_received().len(), 180);
    });
}

#[test]
fn cut_link_treats_a_one_way_reply_like_an_rpc_reply() {
    with_echo_cluster(|echo| {
        echo.cluster.cut(1, 0);
        assert_eq!(echo.ask(), [1, 1]);
        // Two messages must not count as answers, so the cut link drops them. One is a second
        // message back to the asker, and the other is sent long after the question.
        for (question, pause) in
            [(EchoCall::Ask(1, 7), SECOND / 100), (EchoCall::Post(1, 7), SECOND)]
        {
            assert!(join(echo.spawn_call(0, question)));
            sleep(pause);
            assert!(join(echo.spawn_call(1, EchoCall::Post(0, 8))));
            assert!(!echo.take_received().contains(&(0, 108)));
        }
        echo.cluster.cut_replies(1, 0);
        assert_eq!(echo.ask(), [1, 0]);
    });
}

#[test]
fn one_way_reply_is_duplicated_and_held_like_an_rpc_reply() {
    with_echo_cluster(|echo| {
        echo.cluster.duplicate(100);
        assert_eq!(echo.ask(), [2, 2], "one answer to each copy");
        echo.cluster.duplicate(0);
        echo.cluster.hold(Messages::requests().from(1));
        assert_eq!(echo.ask(), [1, 1]);
        for answers in [Messages::replies().method("Ask"), Messages::requests().method("Post")] {
            let hold = echo.cluster.hold(answers);
            assert_eq!(echo.ask(), [1, 0]);
            hold.release();
            assert_eq!(echo.take_received(), [(0, 107)]);
        }

        let hold = echo.cluster.hold(Messages::replies());
        assert_eq!(echo.ask(), [1, 0]);
        echo.cluster.restart(0).unwrap();
        hold.release();
        assert_eq!(echo.take_received(), [], "the life that has asked is over");
    });
}

#[test]
fn second_cluster_does_not_receive_messages_of_the_first_cluster() {
    with_echo_cluster(|echo| {
        let second =
            Cluster::<Objects<Echo>>::of(echo.cluster.ctx(), 3, |_| (), |_, _| Ok(())).unwrap();
        second.pause(1);
        assert!(echo.send(0, 1, 7));
        assert_eq!(second.call(0, &EchoCall::Send(2, 8), SECOND), Some(true));
        assert_eq!(echo.take_received(), [(1, 7)]);
    });
}

#[test]
fn cluster_keeps_a_custom_topology_after_partitions_and_restarts() {
    with_echo_cluster(|echoes| {
        let line = Topology::new().group("", 3).clients(1).links([(0, 1), (2, 1)]);
        let objects = || Objects::new(|_| (), |_, _| Ok(()));
        let cluster = Cluster::with_topology(echoes.cluster.ctx(), &line, objects).unwrap();
        let line = EchoCluster { cluster, received: Arc::default() };
        let cluster = &line.cluster;
        let pairs = [(0, 1), (1, 2), (2, 1), (0, 0), (3, 2), (0, 2), (2, 0)];
        let reached = || pairs.map(|(from, to)| line.send(from, to, 7));
        let when_healthy = [true, true, true, true, true, false, false];
        assert_eq!(reached(), when_healthy);
        cluster.partition(&[vec![0, 2]]);
        assert_eq!(reached(), [false, false, false, true, true, false, false]);
        cluster.partition(&[vec![0]]);
        cluster.heal();
        assert_eq!(reached(), when_healthy);
        cluster.restart(0).unwrap();
        assert_eq!(reached(), when_healthy);
    });
}
