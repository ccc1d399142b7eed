//! Inserts calls of the hooks in `runtime/record.go` into a lab's functions, so that runs of the
//! lab are recorded.
//!
//! The functions are recognized by their signatures:
//!
//! | recorded event | hooked code |
//! | --- | --- |
//! | a request and its outcome | `Call(method string, args, reply any)`, or the `net/rpc` client |
//! | the receiver and the reply | a handler: an exported method such as `Get(args A, reply *R)` |
//! | a server starts | a function that creates an object with handlers, or a new process |
//! | a server crashes | `Kill`, `Stop`, a copy of the server's storage, or a process exit |
//! | a command is applied | a receive from a channel that was passed to the server's constructor |
//! | state is persisted | a method `Save…` or `Write…` that takes only bytes |
//! | a client operation | an exported method of an object that sends RPCs, or of a `Clerk` |
//! | a network partition | the network's `Enable(end, on)` |
//!
//! The tester's handlers get no hooks. The tester consists of `config.go`, files with `test` in
//! their name, and folders with `test` in their name (except the tested package). Each hook is
//! inserted on the line of the function's opening brace, so line numbers do not change.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::Path;

use recording::{Class, Hook};

use super::shapes::{Function, Parameter, Signature, parse_functions};
use crate::plan::syntax::tokenize;

const HOOKS_IMPORT: &str = "; import graderHooks \"runtime\"";

/// Inserts recording hooks into the sources of a lab. It stores which types are servers, Rafts or
/// clients.
#[derive(Debug)]
pub(super) struct Hooks<'a> {
    /// Names of additional functions that send an RPC, from the `calls` setting.
    rpc_functions: &'a [String],
    /// The folder of the tested package.
    tested_folder: &'a Path,
    /// The class (client, server or Raft) of each recognized type. The key is the folder of the
    /// type's package and the type's name.
    classes: BTreeMap<(&'a Path, String), Class>,
    /// The folders of the packages that contain a Raft.
    raft_folders: BTreeSet<&'a Path>,
    /// The types that have a method like `Get(key string) string`. Each element is the folder of
    /// the type's package and the type's name.
    key_value_types: Vec<(&'a Path, String)>,
}

/// The hook to insert into one function, with the name and the values that the hook records.
struct HookCall {
    hook: Hook,
    class: Class,
    name: String,
    /// Go expressions to record when the function is entered.
    entry_values: Vec<String>,
    /// Go expressions to record when the function returns. The function's results are added after
    /// them.
    exit_values: Vec<String>,
}

impl<'a> Hooks<'a> {
    /// Finds the servers, Rafts and clients in `files`, which yields the path and the text of each
    /// source file of a lab.
    pub(super) fn from_sources(
        files: impl Iterator<Item = (&'a Path, &'a str)>,
        tested_folder: &'a Path,
        rpc_functions: &'a [String],
    ) -> Self {
        let mut hooks = Self {
            rpc_functions,
            tested_folder,
            classes: BTreeMap::new(),
            raft_folders: BTreeSet::new(),
            key_value_types: Vec::new(),
        };
        for (file, text) in files {
            let tokens = tokenize(text);
            let file_functions = parse_functions(&tokens);
            if hooks.is_tester_file(file) || file_functions.iter().any(is_rpc_call) {
                continue;
            }
            for function in &file_functions {
                if let Some(type_name) =
                    function.receiver_type().filter(|_| is_key_lookup(function))
                {
                    hooks.key_value_types.push((parent_folder(file), type_name.to_owned()));
                }
                if let Some((type_name, class)) =
                    function.receiver_type().zip(hooks.infer_class(function))
                {
                    let stored_class = hooks
                        .classes
                        .entry((parent_folder(file), type_name.to_owned()))
                        .or_insert(class);
                    *stored_class = class.max(*stored_class);
                    hooks.raft_folders.extend((class == Class::Raft).then(|| parent_folder(file)));
                }
            }
        }
        hooks
    }

    /// Returns whether any type in the lab has the RPC handlers of a Raft.
    pub(super) fn has_raft(&self) -> bool {
        !self.raft_folders.is_empty()
    }

    /// Returns whether the lab has a client of a key/value store.
    pub(super) fn has_key_value_client(&self) -> bool {
        self.key_value_types.iter().any(|name| self.classes.get(name) == Some(&Class::Client))
    }

    /// Infers from `method` whether its receiver type is a Raft, another server or a client.
    /// Returns `None` if the method neither handles nor sends RPCs, and is not a clerk's `Get`.
    fn infer_class(&self, method: &Function<'_>) -> Option<Class> {
        if is_handler(method) {
            let is_vote_handler = method.name.to_lowercase().contains("vote");
            return Some(if is_vote_handler { Class::Raft } else { Class::Server });
        }
        // The clerk of a sharded service may leave all RPCs to the clerks of the replica groups.
        if is_key_lookup(method) && method.receiver_type() == Some("Clerk") {
            return Some(Class::Client);
        }
        let mut senders =
            ["Call", "call"].into_iter().chain(self.rpc_functions.iter().map(|name| &**name));
        senders.any(|name| method.body_contains(&[name, "("])).then_some(Class::Client)
    }

    /// Returns whether `file` is in a helper package of the lab's tests. Such a package has `test`
    /// in its folder name, and is not the tested package. RPCs inside it are not recorded.
    fn is_in_tester_package(&self, file: &Path) -> bool {
        let name = parent_folder(file).file_name().unwrap_or_default().to_string_lossy();
        name.contains("test") && parent_folder(file) != self.tested_folder
    }

    fn is_tester_file(&self, file: &Path) -> bool {
        let name = file.file_stem().unwrap_or_default().to_string_lossy();
        name.contains("test") || name == "config" || self.is_in_tester_package(file)
    }

    /// Returns the source `text` of `file` with the recording hooks inserted.
    pub(super) fn insert_hooks(&self, file: &Path, text: &str) -> String {
        let tokens = tokenize(text);
        let file_functions = parse_functions(&tokens);
        let rpc_call = file_functions.iter().find(|function| is_rpc_call(function));
        let endpoint = rpc_call.and_then(|function| function.receiver.as_ref());
        let storage_types = storage_types(&file_functions);
        let mut edits = Vec::new();
        for function in &file_functions {
            let hook_call = (self.rpc_hook(file, function))
                .or_else(|| {
                    network_hook(function, endpoint?).filter(|_| !self.is_in_tester_package(file))
                })
                .or_else(|| storage_hook(function, &storage_types))
                .or_else(|| {
                    self.object_hook(file, function).filter(|_| !self.is_tester_file(file))
                });
            edits.extend(
                hook_call.and_then(|call| hook_insertions(function, call)).into_iter().flatten(),
            );
        }
        let name = tokens.get(1).filter(|_| tokens[0].is("package") && !edits.is_empty());
        let Some(name) = name else { return text.to_owned() };
        edits.push((name.start + name.text.len(), HOOKS_IMPORT.to_owned()));
        super::loops::apply_insertions(text, edits)
    }

    /// Returns the hook for `function` if it sends an RPC.
    fn rpc_hook(&self, file: &Path, function: &Function<'_>) -> Option<HookCall> {
        let is_configured = self.rpc_functions.iter().any(|name| name == function.name);
        if !is_configured && (!is_rpc_call(function) || self.is_in_tester_package(file)) {
            return None;
        }
        let parameters = &function.signature.parameters;
        let (method, message) =
            match parameters.iter().rposition(|parameter| parameter.type_name == "string") {
                Some(index) if index + 1 < parameters.len() => {
                    (value_expression(&parameters[index]), &parameters[index + 1..])
                }
                _ => (
                    format!("{:?}", function.name),
                    &parameters[parameters.len().saturating_sub(1)..],
                ),
            };
        let message_part =
            |index: usize| message.get(index).map_or_else(|| "nil".to_owned(), value_expression);
        let entry_values = vec![method, message_part(0)];
        // If the function has no reply parameter, its first result may be the reply.
        let mut results = function.signature.results.iter().take(1);
        let returns_reply = message.len() < 2
            && results.any(|result| !matches!(&*result.type_name, "bool" | "error"));
        let exit_values = if returns_reply { Vec::new() } else { vec![message_part(1)] };
        Some(HookCall { entry_values, exit_values, ..HookCall::for_function(Hook::Call, function) })
    }

    /// Returns the hook for `function` if it is a constructor or a recorded method of a server or a
    /// client.
    fn object_hook(&self, file: &Path, function: &Function<'_>) -> Option<HookCall> {
        let class_of = |type_name: &str| {
            self.classes.get(&(parent_folder(file), type_name.to_owned())).copied()
        };
        let parameters = &function.signature.parameters;
        if function.receiver.is_some() {
            let class = class_of(function.receiver_type()?)?;
            if is_handler(function) {
                let (entry_values, exit_values) = (
                    vec![address_expression(&parameters[0])],
                    vec![value_expression(&parameters[1])],
                );
                return Some(HookCall {
                    class,
                    entry_values,
                    exit_values,
                    ..HookCall::for_function(Hook::Handler, function)
                });
            }
            let is_recorded = function.is_exported() || function.name == "kill";
            return is_recorded
                .then(|| HookCall { class, ..HookCall::for_function(Hook::Method, function) });
        }
        // Also recognize a Raft's constructor by its parameter types, because the constructor may
        // call another function to create the object.
        let has_parameter = |type_prefix: &str| {
            parameters.iter().any(|parameter| parameter.type_name.starts_with(type_prefix))
        };
        let has_raft_parameters =
            has_parameter("[]*") && has_parameter("int") && has_parameter("chan");
        let constructs_raft =
            has_raft_parameters && self.raft_folders.contains(parent_folder(file));
        let classes = constructed_types(function).filter_map(class_of);
        let class = classes.chain(constructs_raft.then_some(Class::Raft)).max()?;
        let package = parent_folder(file).file_name().unwrap_or_default().to_string_lossy();
        let names = parameters.iter().map(|parameter| parameter.name.unwrap_or("_"));
        let name = names.fold(package.replace(' ', "_"), |joined, name| joined + " " + name);
        let has_results = !function.signature.results.is_empty();
        has_results.then(|| HookCall {
            class,
            name,
            ..HookCall::for_function(Hook::Constructor, function)
        })
    }
}

impl HookCall {
    /// Creates a hook that records all parameters and results of `function`.
    fn for_function(hook: Hook, function: &Function<'_>) -> Self {
        let entry_values = function.signature.parameters.iter().map(address_expression).collect();
        Self {
            hook,
            class: Class::Client,
            name: function.name.to_owned(),
            entry_values,
            exit_values: Vec::new(),
        }
    }
}

/// Returns each name `T` that appears as `T{` or as `new(T)` in the body of `function`.
fn constructed_types<'a>(function: &Function<'a>) -> impl Iterator<Item = &'a str> {
    let body = function.body;
    (0..body.len()).filter_map(|index| match &body[index..] {
        [name, brace, ..] if brace.is("{") => Some(name.text),
        [new, open, name, close, ..] if new.is("new") && open.is("(") && close.is(")") => {
            Some(name.text)
        }
        _ => None,
    })
}

fn parent_folder(file: &Path) -> &Path {
    file.parent().unwrap_or(file)
}

/// Returns the Go expression for the value of `parameter`, or `nil` if the parameter has no name.
pub(super) fn value_expression(parameter: &Parameter<'_>) -> String {
    parameter.name.filter(|name| *name != "_").unwrap_or("nil").to_owned()
}

/// Returns the Go expression for the address of `parameter`, or `nil` if the parameter has no name.
/// An address can be stored in an interface without copying the value.
fn address_expression(parameter: &Parameter<'_>) -> String {
    parameter
        .name
        .filter(|name| *name != "_")
        .map_or_else(|| "nil".to_owned(), |name| format!("&{name}"))
}

/// Returns whether `function` has the signature of a network's `Call(method, args, reply)`.
pub(super) fn is_rpc_call(function: &Function<'_>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    function.name == "Call"
        && matches!(&**parameters, [method, args, reply]
            if method.type_name == "string" && args.is_any() && reply.is_any())
        && matches!(&**results, [ok] if ok.type_name == "bool" || ok.type_name == "error")
}

/// Returns whether `function` is a method like `Get(key string) string`.
fn is_key_lookup(function: &Function<'_>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    function.name == "Get"
        && matches!(&**parameters, [key] if key.type_name == "string")
        && results.first().is_some_and(|value| value.type_name == "string")
}

/// Returns whether labrpc or `net/rpc` would treat `function` as an RPC handler.
fn is_handler(function: &Function<'_>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    function.is_exported()
        && matches!(&**parameters, [_, reply] if reply.type_name.starts_with('*'))
        && results.iter().all(|result| result.type_name == "error")
        && results.len() < 2
}

/// Returns the hook for `function` if it creates, connects, enables or disables a network endpoint,
/// or if it sets a network mode. `endpoint` is the receiver of the network's `Call` method.
fn network_hook(function: &Function<'_>, endpoint: &Parameter<'_>) -> Option<HookCall> {
    let Signature { parameters, results, .. } = &function.signature;
    let manages_endpoints = match (&**parameters, &**results) {
        ([_], [result]) => result.type_name == endpoint.type_name,
        ([.., last], []) => last.type_name == "bool" || function.name == "Connect",
        _ => false,
    };
    (manages_endpoints && function.is_exported())
        .then(|| HookCall::for_function(Hook::Network, function))
}

/// Returns whether `function` is a method that writes to stable storage, such as `Persister.Save`.
pub(super) fn is_storage_write(function: &Function<'_>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    function.receiver_type().is_some()
        && ["Save", "Write"].iter().any(|verb| function.name.starts_with(verb))
        && !parameters.is_empty()
        && parameters.iter().all(|parameter| parameter.type_name == "[]byte")
        && results.is_empty()
}

/// Returns the names of the types for which `functions` contains a method that writes to stable
/// storage.
pub(super) fn storage_types<'a>(functions: &'a [Function<'_>]) -> BTreeSet<&'a str> {
    let writes = functions.iter().filter(|function| is_storage_write(function));
    writes.filter_map(Function::receiver_type).collect()
}

/// Returns whether `function` copies an object of one of the `storage_types`, such as a
/// `Persister`.
pub(super) fn is_storage_copy(function: &Function<'_>, storage_types: &BTreeSet<&str>) -> bool {
    let Signature { parameters, results, .. } = &function.signature;
    parameters.is_empty()
        && matches!(&**results, [copy]
            if copy.type_name.strip_prefix('*') == function.receiver_type())
        && function.receiver_type().is_some_and(|name| storage_types.contains(name))
}

/// Returns the hook for `function` if it writes to or copies stable storage.
fn storage_hook(function: &Function<'_>, storage_types: &BTreeSet<&str>) -> Option<HookCall> {
    if is_storage_write(function) {
        return Some(HookCall::for_function(Hook::Save, function));
    }
    is_storage_copy(function, storage_types).then(|| HookCall::for_function(Hook::Copy, function))
}

/// Returns the code to insert for the hook of `function`, as pairs of byte offset and text.
///
/// A hook reads results by name, so this function gives names to unnamed results. Returns `None` if
/// `function` has an unnamed result and a bare `return`. Such code is invalid, and the added names
/// would hide the compiler error.
fn hook_insertions(function: &Function<'_>, hook_call: HookCall) -> Option<Vec<(usize, String)>> {
    let HookCall { hook, class, name, entry_values, mut exit_values } = hook_call;
    let Signature { results, bare_result, .. } = &function.signature;
    if results.iter().any(|result| result.name.is_none()) && function.has_bare_return() {
        return None;
    }
    let mut edits = Vec::new();
    edits.extend(
        bare_result.iter().flat_map(|range| [(range.start, "(".into()), (range.end, ")".into())]),
    );
    for (number, result) in results.iter().enumerate() {
        // The new name is inserted before the old one, so a result named `_` becomes
        // `graderResult0_`.
        let (new_name, space) =
            (format!("graderResult{number}"), if result.name.is_none() { " " } else { "" });
        match result.name {
            Some(result_name) if result_name != "_" => exit_values.push(format!("&{result_name}")),
            blank => {
                exit_values.push(format!("&{new_name}{}", blank.unwrap_or_default()));
                edits.push((result.start, new_name + space));
            }
        }
    }
    let receiver =
        function.receiver.as_ref().filter(|receiver| receiver.type_name.starts_with('*'));
    let receiver = receiver.map_or_else(|| "nil".to_owned(), value_expression);
    let mut call = format!("'{}', {}, {name:?}, {receiver}", hook as u8 as char, class as u8);
    for expression in entry_values {
        let _ = write!(call, ", {expression}");
    }
    let exit_values = exit_values.join(", ");
    edits.push((
        function.body_start,
        format!(" defer graderHooks.GraderEnter({call}).Leave({exit_values});"),
    ));
    Some(edits)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Inserts hooks into `files`, and returns the concatenated sources with the generated code
    /// abbreviated.
    fn hooked_sources(files: &[(&str, &str)], calls: &[String]) -> String {
        let texts: Vec<_> = files
            .iter()
            .map(|(path, text)| (Path::new(path), format!("package a\n{text}")))
            .collect();
        let sources = texts.iter().map(|(file, text)| (*file, &**text));
        let hooks = Hooks::from_sources(sources.clone(), Path::new("lab/raft"), calls);
        let output: String =
            sources.map(|(file, text)| hooks.insert_hooks(file, text) + "\n").collect();
        let output = output
            .replace(HOOKS_IMPORT, "")
            .replace("package a\n", "")
            .replace("graderResult", "r");
        output.replace(" defer graderHooks.GraderEnter", "")
    }

    #[test]
    fn tracing_hooks_are_added_to_raft_functions_recognized_by_signature() {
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
        assert_eq!(hooked_sources(&[("lab/raft/raft.go", raft)], &[]), expected);
    }

    #[test]
    fn tracing_hooks_are_not_added_to_test_harness_code() {
        let call = "func (e *E) Call(m string, a, r any) bool {}";
        let handler = "func (t *T) Check(a A, b *B) {}";
        let files = [("lab/tester/a.go", call), ("lab/raft/test.go", handler)];
        assert_eq!(hooked_sources(&files, &[]), format!("{call}\n{handler}\n"));
        assert!(
            hooked_sources(&[("lab/rpc/a.go", call)], &[])
                .contains("\"Call\", e, m, a).Leave(r, &r0)")
        );
    }

    #[test]
    fn tracing_hooks_are_added_to_rpc_functions_configured_by_the_course() {
        let text = "func ask(to, m string, a, r any) {}\nfunc Post(to int, m Mail) {}";
        let hooked = hooked_sources(&[("lab/a.go", text)], &["ask".into(), "Post".into()]);
        assert!(hooked.contains("\"ask\", nil, m, a).Leave(r);"), "{hooked}");
        assert!(hooked.contains("\"Post\", nil, \"Post\", m).Leave(nil);"), "{hooked}");
    }
}
