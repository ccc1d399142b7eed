//! Each fault does to a cluster what its method says.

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
    type Call = Call;
    /// Whether the call succeeded.
    type Answer = bool;
    /// The number that a handler got.
    type Event = u32;
}

#[derive(Debug, Serialize, Deserialize)]
enum Call {
    /// Sends this server a number.
    Send(ServerId, u32),
    /// Waits for a second in each way that there is, and checks that by its own clock.
    Wait,
    /// Sends this server a number one way. Its handler adds 100 times the sender.
    Post(ServerId, u32),
    /// Sends this server a number one way, which another thread there posts back.
    Ask(ServerId, u32),
}

/// The number of ways of [`Call::Wait`].
const WAITS: u32 = 5;

struct Node(Env<u32>);

impl Object<Echo> for Node {
    fn call(&self, call: Call) -> bool {
        if let Call::Post(to, number) | Call::Ask(to, number) = call {
            let began = Instant::now();
            let method = if matches!(call, Call::Ask(..)) { "Echo.Ask" } else { "Echo.Post" };
            self.0.peers[to].send(method, &number);
            return began.elapsed() < SECOND / 10;
        }
        let Call::Send(to, number) = call else {
            let (began, (_sender, nothing)) = (Instant::now(), channel::unbounded::<()>());
            sleep(SECOND);
            let _ = (channel::after(SECOND).recv(), nothing.recv_timeout(SECOND));
            labrt::sync::Slot::<()>::new().wait_timeout(SECOND);
            let lock = labrt::sync::Mutex::new(());
            drop(labrt::sync::Condvar::new().wait_timeout(lock.lock(), SECOND));
            return (SECOND * WAITS..SECOND * WAITS + SECOND / 10).contains(&began.elapsed());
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

/// Three servers and client 3, and the numbers that their handlers got.
struct Echoes {
    cluster: Cluster<Objects<Echo>>,
    heard: Arc<Lock<Vec<(ServerId, u32)>>>,
}

impl Echoes {
    fn send(&self, from: ServerId, to: ServerId, number: u32) -> bool {
        self.begin(from, Call::Send(to, number)).join().unwrap()
    }

    /// Lets server 0 ask server 1, and returns how many questions and answers then arrive.
    fn ask(&self) -> [usize; 2] {
        assert!(join(self.begin(0, Call::Ask(1, 7))));
        let heard = self.heard();
        [(1, 7), (0, 107)].map(|event| heard.iter().filter(|it| **it == event).count())
    }

    fn begin(&self, at: ServerId, call: Call) -> JoinHandle<bool> {
        let call = move |it: &Cluster<_>| Ok(it.call(at, &call, 100 * SECOND) == Some(true));
        self.cluster.background("caller".into(), call)
    }

    /// What handlers get up to three seconds from now, and was not asked for before.
    fn heard(&self) -> Vec<(ServerId, u32)> {
        sleep(3 * SECOND);
        let mut heard = std::mem::take(&mut *self.heard.lock());
        heard.sort_unstable();
        heard
    }
}

fn on_cluster(test: fn(&Echoes)) {
    for seed in 0..5 {
        let outcome = world::run(Config::sim(seed), move || {
            let submission =
                Submission::new("echo").implement::<Echo, _>(|(), env| Arc::new(Node(env)));
            let ctx = Context::new(submission, Network::new());
            let heard: Arc<Lock<Vec<_>>> = Arc::default();
            let books = Arc::clone(&heard);
            let note = move |server, number| {
                books.lock().push((server, number));
                Ok(())
            };
            let cluster = Cluster::with_clients(&ctx, 3, 1, || Objects::new(|_| (), note)).unwrap();
            test(&Echoes { cluster, heard });
        });
        outcome.returned().unwrap();
    }
}

#[test]
fn a_held_request_reaches_the_next_life_although_its_sender_is_gone() {
    on_cluster(|it| {
        let hold = it.cluster.hold(Messages::requests().from(0).to(1).method("Say").at_most(2));
        let sent = [(1, 1), (2, 2), (1, 3), (1, 4)].map(|(to, number)| it.send(0, to, number));
        assert_eq!((sent, hold.count()), ([false, true, false, true], 2));
        assert_eq!(it.heard(), [(1, 4), (2, 2)]);
        it.cluster.crash(0);
        it.cluster.restart(1).unwrap();
        assert!(hold.release_oldest());
        assert_eq!(it.heard(), [(1, 1)]);
        it.cluster.heal();
        assert_eq!(it.heard(), [(1, 3)]);
    });
}

#[test]
fn a_held_reply_keeps_its_caller_waiting_until_it_is_released_or_discarded() {
    on_cluster(|it| {
        for is_released in [true, false] {
            let is_seven = |_: &[u8], reply: Option<&[u8]>| {
                reply.and_then(|it| decode(split(it).0)) == Some(7_u32)
            };
            let hold = it.cluster.hold(Messages::replies().to(3).matching(is_seven));
            let caller = it.begin(3, Call::Send(1, 7));
            assert!(hold.wait_for(1, SECOND) && it.send(3, 1, 8) && !hold.wait_for(2, SECOND));
            it.cluster.restart(1).unwrap();
            assert_eq!((it.heard(), caller.is_finished()), (vec![(1, 7), (1, 8)], false));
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
    on_cluster(|it| {
        it.cluster.duplicate(100);
        assert!(it.send(0, 1, 1) && it.send(3, 1, 2));
        assert_eq!(it.heard(), [(1, 1), (1, 1), (1, 2)]);
        assert_eq!(it.cluster.ctx().network().total_count(), 2, "a copy is nobody's call");
        it.cluster.duplicate(25);
        assert!((0..200).all(|number| it.send(0, 1, number)));
        assert!((225..275).contains(&it.heard().len()));
    });
}

#[test]
fn a_link_is_cut_with_or_without_its_replies() {
    on_cluster(|it| {
        it.cluster.cut(0, 1);
        assert_eq!([it.send(0, 1, 1), it.send(1, 0, 2)], [false, true]);
        it.cluster.cut_replies(0, 1);
        assert_eq!([it.send(1, 0, 3), it.send(2, 0, 4)], [false, true]);
        assert_eq!(it.heard(), [(0, 2), (0, 3), (0, 4)]);
        it.cluster.heal_links();
        assert!(it.send(0, 1, 5) && it.send(1, 0, 6));
    });
}

#[test]
fn a_paused_server_does_nothing_until_it_resumes_or_crashes() {
    on_cluster(|it| {
        it.cluster.pause(1);
        let [to, from] = [it.begin(0, Call::Send(1, 1)), it.begin(1, Call::Send(2, 2))];
        assert_eq!((it.heard(), it.cluster.responsive()), (vec![], vec![0, 2]));
        it.cluster.resume(1);
        assert!(join(to) && join(from));
        it.cluster.pause(1);
        it.cluster.restart(1).unwrap();
        assert!(it.send(0, 1, 3));
    });
}

#[test]
fn every_wait_of_a_server_follows_its_clock() {
    on_cluster(|it| {
        for percent in [-10, 10, 0] {
            let (began, caller) = (world::elapsed(), it.begin(1, Call::Wait));
            // The first wait has begun by then, under the drift before.
            sleep(SECOND / 50);
            it.cluster.drift(1, percent);
            assert!(join(caller), "its own clock shows the time that it has asked for");
            let took = world::elapsed().saturating_sub(began).as_secs_f64();
            let expected = f64::from(WAITS) * 100.0 / f64::from(100 + percent);
            assert!((took - expected).abs() < 0.05, "{took} s at {percent} %");
        }
    });
}

#[test]
fn a_one_way_message_names_its_sender_and_meets_the_faults() {
    on_cluster(|it| {
        let post = |from, to, number| assert!(join(it.begin(from, Call::Post(to, number))));
        it.cluster.cut(2, 0);
        let hold = it.cluster.hold(Messages::requests().sent_by_any([1]));
        (1..4).for_each(|from| post(from, 0, 1));
        assert_eq!(it.heard(), [(0, 301)]);
        hold.release();
        assert_eq!(it.heard(), [(0, 101)]);

        it.cluster.reliable(false);
        it.cluster.long_reordering(true);
        (0..90).for_each(|number| post(1, 2, number));
        it.cluster.crash(1);
        sleep(3 * SECOND);
        assert!(!it.heard.lock().is_sorted());
        assert!((60..90).contains(&it.heard().len()));
    });
}

#[test]
fn one_way_answers_are_late_and_their_questions_are_not() {
    on_cluster(|it| {
        it.cluster.long_reordering(true);
        (0..90).for_each(|number| assert!(join(it.begin(0, Call::Ask(1, number)))));
        sleep(SECOND / 10);
        let heard_at = |server| it.heard.lock().iter().filter(|it| it.0 == server).count();
        assert_eq!(heard_at(1), 90);
        assert!((15..50).contains(&heard_at(0)), "{} answers", heard_at(0));
        assert_eq!(it.heard().len(), 180);
    });
}

#[test]
fn a_one_way_answer_crosses_a_cut_as_a_reply_does() {
    on_cluster(|it| {
        it.cluster.cut(1, 0);
        assert_eq!(it.ask(), [1, 1]);
        // No answers: a second message back, and one that comes long after the question.
        for (question, pause) in [(Call::Ask(1, 7), SECOND / 100), (Call::Post(1, 7), SECOND)] {
            assert!(join(it.begin(0, question)));
            sleep(pause);
            assert!(join(it.begin(1, Call::Post(0, 8))));
            assert!(!it.heard().contains(&(0, 108)));
        }
        it.cluster.cut_replies(1, 0);
        assert_eq!(it.ask(), [1, 0]);
    });
}

#[test]
fn a_one_way_answer_is_duplicated_and_held_as_a_reply_is() {
    on_cluster(|it| {
        it.cluster.duplicate(100);
        assert_eq!(it.ask(), [2, 2], "one answer to each copy");
        it.cluster.duplicate(0);
        it.cluster.hold(Messages::requests().from(1));
        assert_eq!(it.ask(), [1, 1]);
        for answers in [Messages::replies().method("Ask"), Messages::requests().method("Post")] {
            let hold = it.cluster.hold(answers);
            assert_eq!(it.ask(), [1, 0]);
            hold.release();
            assert_eq!(it.heard(), [(0, 107)]);
        }

        let hold = it.cluster.hold(Messages::replies());
        assert_eq!(it.ask(), [1, 0]);
        it.cluster.restart(0).unwrap();
        hold.release();
        assert_eq!(it.heard(), [], "the life that has asked is over");
    });
}

#[test]
fn a_second_cluster_takes_no_messages_of_the_first() {
    on_cluster(|it| {
        let second =
            Cluster::<Objects<Echo>>::of(it.cluster.ctx(), 3, |_| (), |_, _| Ok(())).unwrap();
        second.pause(1);
        assert!(it.send(0, 1, 7));
        assert_eq!(second.call(0, &Call::Send(2, 8), SECOND), Some(true));
        assert_eq!(it.heard(), [(1, 7)]);
    });
}

#[test]
fn faults_and_healing_leave_fixed_links_alone() {
    on_cluster(|echoes| {
        let line = Topology::new().group("", 3).clients(1).links([(0, 1), (2, 1)]);
        let objects = || Objects::new(|_| (), |_, _| Ok(()));
        let cluster = Cluster::with_topology(echoes.cluster.ctx(), &line, objects).unwrap();
        let line = Echoes { cluster, heard: Arc::default() };
        let cluster = &line.cluster;
        let pairs = [(0, 1), (1, 2), (2, 1), (0, 0), (3, 2), (0, 2), (2, 0)];
        let reached = || pairs.map(|(from, to)| line.send(from, to, 7));
        let whole = [true, true, true, true, true, false, false];
        assert_eq!(reached(), whole);
        cluster.partition(&[vec![0, 2]]);
        assert_eq!(reached(), [false, false, false, true, true, false, false]);
        cluster.partition(&[vec![0]]);
        cluster.heal();
        assert_eq!(reached(), whole);
        cluster.restart(0).unwrap();
        assert_eq!(reached(), whole);
    });
}
