//! Puts the hooks of `runtime/record.go` into a lab's functions, so that its runs are recorded.
//!
//! The functions are recognised by their signatures:
//!
//! | recorded | is found as |
//! | --- | --- |
//! | a request and its fate | `Call(method string, args, reply any)`, or the client of `net/rpc` |
//! | its receiver and its reply | a handler: an exported method such as `Get(args A, reply *R)` |
//! | a start | a function that makes an object with handlers, or a new process |
//! | a crash | `Kill`, `Stop`, a copy of the server's storage, or the end of its process |
//! | what is applied | whatever is received from a channel that the starting function was given |
//! | what is saved | a method `Save…` or `Write…` that takes only bytes |
//! | a client's operations | the exported methods of an object that makes calls |
//! | partitions | the network's `Enable(end, on)` |
//!
//! The tester's own handlers get no hooks. They are those in `config.go`, in a file with `test` in
//! its name, and in a folder with `test` in its name, unless that is the tested package. A hook is
//! put on the line of its function's brace, so all lines keep their numbers.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

use recording::{Class, Hook};

use super::shapes::{Function, Parameter, Signature, functions};
use crate::plan::syntax::tokens;

const IMPORT: &str = "; import graderHooks \"runtime\"";

/// The types of a lab that take part in its runs.
#[derive(Debug)]
pub(super) struct Hooks<'a> {
    /// The functions that the course has named as those that send a request.
    calls: &'a [String],
    /// The folder of the tested package.
    tested: &'a Path,
    /// The classes of types, by the folder of their package and their name.
    classes: BTreeMap<(&'a Path, String), Class>,
}

/// The name and the values that a hook records of a function.
struct Recorded {
    hook: Hook,
    class: Class,
    name: String,
    /// Expressions for the beginning of a call, and for its end before the results.
    first: Vec<String>,
    last: Vec<String>,
}

impl<'a> Hooks<'a> {
    /// Reads the `files` of a lab, each with its text.
    pub(super) fn of(
        files: impl Iterator<Item = (&'a Path, &'a str)>,
        tested: &'a Path,
        calls: &'a [String],
    ) -> Self {
        let mut hooks = Self { calls, tested, classes: BTreeMap::new() };
        for (file, text) in files {
            let tokens = tokens(text);
            let all = functions(&tokens);
            if hooks.is_testers(file) || all.iter().any(is_call) {
                continue;
            }
            for function in &all {
                if let Some((of, class)) = function.owner().zip(hooks.class_shown_by(function)) {
                    let known = hooks.classes.entry((folder(file), of.to_owned())).or_insert(class);
                    *known = class.max(*known);
                }
            }
        }
        hooks
    }

    /// Whether a type has the shape of a Raft.
    pub(super) fn has_raft(&self) -> bool {
        self.classes.values().any(|class| *class == Class::Raft)
    }

    /// The class that a method shows its type to have.
    fn class_shown_by(&self, method: &Function<'_>) -> Option<Class> {
        if is_handler(method) {
            let votes = method.name.to_lowercase().contains("vote");
            return Some(if votes { Class::Raft } else { Class::Server });
        }
        let mut senders = ["Call", "call"].into_iter().chain(self.calls.iter().map(|it| &**it));
        senders.any(|name| method.has(&[name, "("])).then_some(Class::Client)
    }

    /// Whether a package is the tester's library, whose own calls are not the lab's.
    fn is_in_tester(&self, file: &Path) -> bool {
        let name = folder(file).file_name().unwrap_or_default().to_string_lossy();
        name.contains("test") && folder(file) != self.tested
    }

    fn is_testers(&self, file: &Path) -> bool {
        let name = file.file_stem().unwrap_or_default().to_string_lossy();
        name.contains("test") || name == "config" || self.is_in_tester(file)
    }

    /// The `text` of `file`, with its hooks.
    pub(super) fn hooked(&self, file: &Path, text: &str) -> String {
        let tokens = tokens(text);
        let all = functions(&tokens);
        let mut added = Vec::new();
        for function in &all {
            let recorded = (self.of_call(file, function))
                .or_else(|| of_network(function, &all).filter(|_| !self.is_in_tester(file)))
                .or_else(|| of_storage(function, &all))
                .or_else(|| self.of_object(file, function).filter(|_| !self.is_testers(file)));
            added.extend(recorded.and_then(|it| insertions(function, it)).into_iter().flatten());
        }
        let name = tokens.get(1).filter(|_| tokens[0].is("package") && !added.is_empty());
        let Some(name) = name else { return text.to_owned() };
        added.push((name.start + name.text.len(), IMPORT.to_owned()));
        super::loops::inserted(text, added)
    }

    /// The hook of a function that sends a request.
    fn of_call(&self, file: &Path, function: &Function<'_>) -> Option<Recorded> {
        let is_named = self.calls.iter().any(|name| name == function.name);
        if !is_named && (!is_call(function) || self.is_in_tester(file)) {
            return None;
        }
        let all = &function.signature.parameters;
        let (method, message) = match all.iter().rposition(|it| it.of == "string") {
            Some(at) if at + 1 < all.len() => (value(&all[at]), &all[at + 1..]),
            _ => (format!("{:?}", function.name), &all[all.len().saturating_sub(1)..]),
        };
        let part = |at: usize| message.get(at).map_or_else(|| "nil".to_owned(), value);
        let first = vec![method, part(0)];
        // Without a parameter for the reply, that may be the first result.
        let mut results = function.signature.results.iter().take(1);
        let is_returned =
            message.len() < 2 && results.any(|it| !matches!(&*it.of, "bool" | "error"));
        let last = if is_returned { Vec::new() } else { vec![part(1)] };
        Some(Recorded { first, last, ..Recorded::of(Hook::Call, function) })
    }

    /// The hook of a constructor or a method of a server or a client.
    fn of_object(&self, file: &Path, function: &Function<'_>) -> Option<Recorded> {
        let in_package = |((of, _), _): &(&(&Path, String), &Class)| *of == folder(file);
        let mut classes = self.classes.iter().filter(in_package).map(|((_, of), it)| (of, *it));
        let parameters = &function.signature.parameters;
        if function.receiver.is_some() {
            let (_, class) = classes.find(|(of, _)| Some(&***of) == function.owner())?;
            if is_handler(function) {
                let (first, last) = (vec![place(&parameters[0])], vec![value(&parameters[1])]);
                return Some(Recorded {
                    class,
                    first,
                    last,
                    ..Recorded::of(Hook::Handler, function)
                });
            }
            let is_told = function.is_exported() || function.name == "kill";
            return is_told.then(|| Recorded { class, ..Recorded::of(Hook::Method, function) });
        }
        // A Raft's constructor may leave it to another to make the object.
        let takes = |of: &str| parameters.iter().any(|it| it.of.starts_with(of));
        let is_of_raft = takes("[]*") && takes("int") && takes("chan");
        let makes = |(of, class): &(&String, Class)| {
            function.has(&[of, "{"])
                || function.has(&["new", "(", of, ")"])
                || *class == Class::Raft && is_of_raft
        };
        let class = classes.filter(makes).map(|(_, class)| class).max()?;
        let package = folder(file).file_name().unwrap_or_default().to_string_lossy();
        let names = parameters.iter().map(|it| it.name.unwrap_or("_"));
        let name = names.fold(package.replace(' ', "_"), |all, name| all + " " + name);
        let returns = !function.signature.results.is_empty();
        returns.then(|| Recorded { class, name, ..Recorded::of(Hook::Constructor, function) })
    }
}

impl Recorded {
    /// All parameters and results of `function`.
    fn of(hook: Hook, function: &Function<'_>) -> Self {
        let first = function.signature.parameters.iter().map(place).collect();
        Self { hook, class: Class::Client, name: function.name.to_owned(), first, last: Vec::new() }
    }
}

fn folder(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

/// The expression for what a parameter holds.
pub(super) fn value(of: &Parameter<'_>) -> String {
    of.name.filter(|name| *name != "_").unwrap_or("nil").to_owned()
}

/// The expression for its address, which can be put into an interface without a copy.
fn place(of: &Parameter<'_>) -> String {
    of.name.filter(|name| *name != "_").map_or_else(|| "nil".to_owned(), |name| format!("&{name}"))
}

/// Whether it is a network's `Call(method, args, reply)`.
pub(super) fn is_call(function: &Function<'_>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    function.name == "Call"
        && matches!(&**parameters, [m, a, b] if m.of == "string" && a.is_any() && b.is_any())
        && matches!(&**results, [ok] if ok.of == "bool" || ok.of == "error")
}

/// Whether labrpc or `net/rpc` would take it for a handler.
fn is_handler(function: &Function<'_>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    function.is_exported()
        && matches!(&**parameters, [_, reply] if reply.of.starts_with('*'))
        && results.iter().all(|it| it.of == "error")
        && results.len() < 2
}

/// The hook of a method that makes, connects or switches the ends whose `Call` is among `all`.
fn of_network(function: &Function<'_>, all: &[Function<'_>]) -> Option<Recorded> {
    let end = all.iter().find(|it| is_call(it))?.receiver.as_ref()?;
    let Signature { parameters, results, .. } = &function.signature;
    let is_of_ends = match (&**parameters, &**results) {
        ([_], [made]) => made.of == end.of,
        ([.., on], []) => on.of == "bool" || function.name == "Connect",
        _ => false,
    };
    (is_of_ends && function.is_exported()).then(|| Recorded::of(Hook::Network, function))
}

/// Whether it is a method that writes to a stable storage, as those of a `Persister` do.
pub(super) fn is_save(function: &Function<'_>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    function.owner().is_some()
        && ["Save", "Write"].iter().any(|verb| function.name.starts_with(verb))
        && !parameters.is_empty()
        && parameters.iter().all(|parameter| parameter.of == "[]byte")
        && results.is_empty()
}

/// Whether it copies a stable storage whose other methods are among `all`.
pub(super) fn is_copy(function: &Function<'_>, all: &[Function<'_>]) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    parameters.is_empty()
        && matches!(&**results, [copy] if copy.of.strip_prefix('*') == function.owner())
        && all.iter().any(|other| other.owner() == function.owner() && is_save(other))
}

/// The hook of a method that writes or copies a stable storage.
fn of_storage(function: &Function<'_>, all: &[Function<'_>]) -> Option<Recorded> {
    if is_save(function) {
        return Some(Recorded::of(Hook::Save, function));
    }
    is_copy(function, all).then(|| Recorded::of(Hook::Copy, function))
}

/// The words that hook `function`, and their places. A hook reads results by their names, so they
/// get some. That would let a wrong `return` compile, and such a function stays as it is.
fn insertions(function: &Function<'_>, recorded: Recorded) -> Option<Vec<(usize, String)>> {
    let Recorded { hook, class, name, first, mut last } = recorded;
    let Signature { results, bare_result, .. } = &function.signature;
    if results.iter().any(|it| it.name.is_none()) && function.has_bare_return() {
        return None;
    }
    let mut added = Vec::new();
    added.extend(bare_result.iter().flat_map(|it| [(it.start, "(".into()), (it.end, ")".into())]));
    for (number, result) in results.iter().enumerate() {
        // A result called `_` keeps that as the end of its new name.
        let (new, space) =
            (format!("graderResult{number}"), if result.name.is_none() { " " } else { "" });
        match result.name {
            Some(own) if own != "_" => last.push(format!("&{own}")),
            blank => {
                last.push(format!("&{new}{}", blank.unwrap_or_default()));
                added.push((result.start, new + space));
            }
        }
    }
    let receiver = function.receiver.as_ref().filter(|it| it.of.starts_with('*'));
    let receiver = receiver.map_or_else(|| "nil".to_owned(), value);
    let mut call = format!("'{}', {}, {name:?}, {receiver}", hook as u8 as char, class as u8);
    for expression in first {
        let _ = write!(call, ", {expression}");
    }
    let last = last.join(", ");
    added.push((function.top, format!(" defer graderHooks.GraderEnter({call}).Leave({last});")));
    Some(added)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The `files` of a lab as they are compiled, in short.
    fn hooked(files: &[(&str, &str)], calls: &[String]) -> String {
        let texts: Vec<_> =
            files.iter().map(|(it, text)| (Path::new(it), format!("package a\n{text}"))).collect();
        let all = texts.iter().map(|(file, text)| (*file, &**text));
        let hooks = Hooks::of(all.clone(), Path::new("lab/raft"), calls);
        let all: String = all.map(|(file, text)| hooks.hooked(file, text) + "\n").collect();
        let all = all.replace(IMPORT, "").replace("package a\n", "").replace("graderResult", "r");
        all.replace(" defer graderHooks.GraderEnter", "")
    }

    #[test]
    fn a_raft_is_known_by_its_shape() {
        let raft = "func Make(peers []*End, me int, ch chan M) Api { return build() }\n\
                    func (r *R) AskVote(a A, b *B) {}\n\
                    func (r *R) Start(c any) (_ int, ok bool) {}\n\
                    func (r *R) Wrong() int { return }\n\
                    func (r *R) helper() {}";
        let expected = "func Make(peers []*End, me int, ch chan M) (r0 Api) {('M', 2, \"raft peers \
                        me ch\", nil, &peers, &me, &ch).Leave(&r0); return build() }\n\
                        func (r *R) AskVote(a A, b *B) {('H', 2, \"AskVote\", r, &a).Leave(b);}\n\
                        func (r *R) Start(c any) (r0_ int, ok bool) {('X', 2, \"Start\", r, &c)\
                        .Leave(&r0_, &ok);}\n\
                        func (r *R) Wrong() int { return }\n\
                        func (r *R) helper() {}\n";
        assert_eq!(hooked(&[("lab/raft/raft.go", raft)], &[]), expected);
    }

    #[test]
    fn the_testers_own_calls_and_handlers_stay_as_they_are() {
        let call = "func (e *E) Call(m string, a, r any) bool {}";
        let handler = "func (t *T) Check(a A, b *B) {}";
        let files = [("lab/tester/a.go", call), ("lab/raft/test.go", handler)];
        assert_eq!(hooked(&files, &[]), format!("{call}\n{handler}\n"));
        assert!(
            hooked(&[("lab/rpc/a.go", call)], &[]).contains("\"Call\", e, m, a).Leave(r, &r0)")
        );
    }

    #[test]
    fn a_course_can_name_what_sends_a_request() {
        let text = "func ask(to, m string, a, r any) {}\nfunc Post(to int, m Mail) {}";
        let hooked = hooked(&[("lab/a.go", text)], &["ask".into(), "Post".into()]);
        assert!(hooked.contains("\"ask\", nil, m, a).Leave(r);"), "{hooked}");
        assert!(hooked.contains("\"Post\", nil, \"Post\", m).Leave(nil);"), "{hooked}");
    }
}
