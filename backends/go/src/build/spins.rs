//! Finds the rounds of loops that change nothing, so that the clock can jump over an idle spin.
//!
//! Code is *idle* if all it does is read memory, declare variables, take and release locks, find
//! that no channel is ready, and call unexported functions that are idle. That is read from the
//! tokens, and whatever is not known to be idle is not. Reading the time is not. `runtime/spin.go`
//! parks a loop whose rounds are idle.

use std::collections::BTreeSet;
use std::path::Path;

use super::loops::header;
use crate::plan::syntax::{Kind, Token, tokens};

/// Methods of Go's library that are idle without arguments.
const METHODS: [&str; 5] = ["Load", "Lock", "RLock", "RUnlock", "Unlock"];
/// The method of a context, which is idle in a case of a `select`.
const DONE: &str = "Done";
/// Functions and conversions that are idle.
const BUILT_IN: [&str; 8] = ["cap", "len", "int", "int32", "int64", "uint", "uint32", "uint64"];
/// Keywords of statements that are never idle, or that only [`Spins::block`] can judge.
const KEYWORDS: [&str; 6] = ["for", "func", "go", "goto", "range", "select"];

/// Limits to the work on sources that were made to be hard: the tokens of a block, and the length
/// of a chain of calls.
const LONGEST_BLOCK: usize = 1000;
const LONGEST_CHAIN: usize = 32;

/// A function's name. If other packages cannot call it, also the folder of its own, and whether it
/// is a method.
type Function<'a> = (Option<(&'a Path, bool)>, &'a str);

/// The functions of a lab that are idle. Types are not known, so a name stands for all functions
/// that have it.
#[derive(Debug, Default)]
pub(super) struct Spins<'a> {
    idle: BTreeSet<Function<'a>>,
}

impl<'a> Spins<'a> {
    /// Reads all `files` of a lab, each a path and a text.
    pub(super) fn of(files: impl Iterator<Item = (&'a Path, &'a str)>) -> Self {
        let files: Vec<_> = files.map(|(file, text)| (file, tokens(text))).collect();
        let bodies: Vec<_> = files
            .iter()
            .flat_map(|(file, all)| functions(file, all).map(|(name, body)| (*file, name, body)))
            .collect();
        // A name that other packages can call may also be that of a method in Go's library.
        let own = bodies.iter().map(|(_, name, _)| *name);
        let known = METHODS.into_iter().chain([DONE]).map(|name| (None, name));
        let mut spins = Self { idle: own.filter(|it| it.0.is_some()).chain(known).collect() };
        for (file, all) in &files {
            // Where it is not called, the name may be that of a variable or a field with any
            // function in it.
            let mut end_of_struct = 0;
            for (at, token) in all.iter().enumerate().filter(|(at, _)| !is_at(all, at + 1, "(")) {
                if token.is("struct") && at >= end_of_struct && is_at(all, at + 1, "{") {
                    end_of_struct = at + 2 + split(&all[at + 2..], |it| it.is("}")).0.len();
                }
                spins.idle.remove(&function(file, token.text, at < end_of_struct));
            }
        }
        for _ in 0..LONGEST_CHAIN {
            let count = spins.idle.len();
            for (file, name, body) in &bodies {
                if spins.block(file, body).is_none_or(|changes| !changes.is_empty()) {
                    spins.idle.remove(name);
                }
            }
            if spins.idle.len() == count {
                return spins;
            }
        }
        Self::default()
    }

    /// If the loop in `file` whose header begins with `rest` can have idle rounds: the places that
    /// each other round passes, in bytes.
    pub(super) fn changes(&self, file: &Path, rest: &[Token<'_>]) -> Option<Vec<usize>> {
        let (_, body, _) = self.compound(file, &rest[..rest.len().min(LONGEST_BLOCK)])?;
        self.block(file, body)
    }

    /// The places of the blocks and cases among these statements that may change something; none if
    /// a statement outside of them may.
    fn block(&self, file: &Path, mut rest: &[Token<'_>]) -> Option<Vec<usize>> {
        let mut changes = (rest.len() <= LONGEST_BLOCK).then(Vec::new)?;
        while let Some(first) = rest.first() {
            if first.kind == Kind::End || first.is("else") {
                rest = &rest[1..];
            } else if first.is("if") || first.is("{") {
                let (start, body, after) =
                    self.compound(file, &rest[usize::from(first.is("if"))..])?;
                changes.extend(self.block(file, body).unwrap_or_else(|| vec![start]));
                rest = after;
            } else if first.is("switch") || first.is("select") {
                let (_, body, after) = self.compound(file, &rest[1..])?;
                changes.extend(self.cases(file, body, first.is("select"))?);
                rest = after;
            } else {
                let (statement, after) = split(rest, |token| token.kind == Kind::End);
                self.is_idle(file, statement).then_some(())?;
                rest = after;
            }
        }
        Some(changes)
    }

    /// Splits a statement after its keyword, if its header is idle: the place at which its body
    /// begins, the body, and what follows.
    fn compound<'t, 'w>(
        &self,
        file: &Path,
        rest: &'t [Token<'w>],
    ) -> Option<(usize, &'t [Token<'w>], &'t [Token<'w>])> {
        let (_, brace) = header(rest)?;
        let at = rest.iter().position(|token| token.start == brace.start)?;
        self.is_idle(file, &rest[..at]).then_some(())?;
        let (body, after) = split(&rest[at + 1..], |token| token.is("}"));
        Some((brace.start + 1, body, after.get(1..)?))
    }

    /// Does for the body of a `switch` or a `select` what [`block`](Self::block) does for others.
    fn cases(&self, file: &Path, body: &[Token<'_>], selects: bool) -> Option<Vec<usize>> {
        let begins = |token: &Token<'_>| token.is("case") || token.is("default");
        let (mut changes, mut rest) = (Vec::new(), split(body, begins).1);
        while let Some((first, after)) = rest.split_first() {
            let clause;
            (clause, rest) = split(after, begins);
            let is_colon = |at: &usize| clause[*at].is(":") && !is_at(clause, at + 1, "=");
            let colon = outermost(clause).find(is_colon)?;
            let (case, start) = (&clause[..colon], clause[colon].start + 1);
            if selects && first.is("case") {
                self.is_idle_unless_chosen(file, case).then_some(())?;
                changes.push(start);
            } else {
                self.is_idle(file, case).then_some(())?;
                let inner = self.block(file, &clause[colon + 1..]);
                changes.extend(inner.unwrap_or_else(|| vec![start]));
            }
        }
        Some(changes)
    }

    /// Whether what a `select` evaluates of this case is idle.
    fn is_idle_unless_chosen(&self, file: &Path, case: &[Token<'_>]) -> bool {
        let arrow = outermost(case).find(|&at| case[at].is("<") && is_at(case, at + 1, "-"));
        let Some(arrow) = arrow else { return false };
        let (left, right) = (&case[..arrow], &case[arrow + 2..]);
        let right = match right {
            [context @ .., dot, name, _, _] if dot.is(".") && name.is(DONE) => {
                if self.idle.contains(&(None, DONE)) { context } else { right }
            }
            _ => right,
        };
        let is_assigned = left.last().is_some_and(|token| token.is("="));
        (is_assigned || self.is_idle(file, left)) && self.is_idle(file, right)
    }

    /// Whether an expression or a simple statement is idle.
    fn is_idle(&self, file: &Path, code: &[Token<'_>]) -> bool {
        code.iter().enumerate().all(|(at, token)| {
            let before = |back: usize, text| at >= back && code[at - back].is(text);
            match token.text {
                "=" => {
                    let compares = ["<", ">"].iter().any(|it| before(1, it) && !before(2, it));
                    compares
                        || [":", "=", "!"].iter().any(|it| before(1, it))
                        || is_at(code, at + 1, "=")
                }
                "+" => !before(1, "+"),
                "-" => !before(1, "-") && !before(1, "<"),
                "(" => self.is_idle_call(file, &code[..at], is_at(code, at + 1, ")")),
                word => !KEYWORDS.contains(&word),
            }
        })
    }

    /// Whether a parenthesis after `callee` is no call, or an idle one.
    fn is_idle_call(&self, file: &Path, callee: &[Token<'_>], has_no_arguments: bool) -> bool {
        match callee {
            [] => true,
            [.., last] if !last.may_end() || last.is("return") => true,
            [.., package, dot, name] if package.is("atomic") && dot.is(".") => {
                name.text.starts_with("Load")
            }
            [.., name] if METHODS.contains(&name.text) && !has_no_arguments => false,
            [.., dot, name] if dot.is(".") && BUILT_IN.contains(&name.text) => false,
            [.., name] if BUILT_IN.contains(&name.text) => true,
            [before @ .., name] => {
                let is_method = before.last().is_some_and(|token| token.is("."));
                !name.is(DONE) && self.idle.contains(&function(file, name.text, is_method))
            }
        }
    }
}

/// The function that `name` means in `file`.
fn function<'a>(file: &'a Path, name: &'a str, is_method: bool) -> Function<'a> {
    let is_exported = name.starts_with(char::is_uppercase);
    ((!is_exported).then(|| (file.parent().unwrap_or(file), is_method)), name)
}

/// The names and bodies of the functions and methods in the `file` at `path`.
fn functions<'t, 'a>(
    path: &'a Path,
    file: &'t [Token<'a>],
) -> impl Iterator<Item = (Function<'a>, &'t [Token<'a>])> {
    let starts = outermost(file).filter(|&at| file[at].is("func"));
    starts.filter(|&at| at > 0 && file[at - 1].kind == Kind::End).filter_map(|at| {
        let (declaration, _) = split(&file[at + 1..], |token| token.kind == Kind::End);
        let name = outermost(declaration).find(|&at| declaration[at].kind == Kind::Word)?;
        let brace = outermost(declaration).filter(|&at| declaration[at].is("{")).last();
        // Without a body, the keyword stands for one that is not idle.
        let body = brace.and_then(|brace| declaration.get(brace + 1..declaration.len() - 1));
        Some((function(path, declaration[name].text, name > 0), body.unwrap_or(&file[at..=at])))
    })
}

fn is_at(code: &[Token<'_>], at: usize, text: &str) -> bool {
    code.get(at).is_some_and(|token| token.is(text))
}

/// The indices of the tokens that follow no open bracket.
fn outermost(code: &[Token<'_>]) -> impl Iterator<Item = usize> {
    let mut depth = 0_isize;
    (0..code.len()).filter(move |&at| {
        let is_outside = depth == 0;
        depth += isize::from(["(", "[", "{"].iter().any(|mark| code[at].is(mark)));
        depth -= isize::from([")", "]", "}"].iter().any(|mark| code[at].is(mark)));
        is_outside
    })
}

/// Splits `code` before the first outermost token that `ends` it, or at its end.
fn split<'t, 'a>(
    code: &'t [Token<'a>],
    ends: impl Fn(&Token<'a>) -> bool,
) -> (&'t [Token<'a>], &'t [Token<'a>]) {
    code.split_at(outermost(code).find(|&at| ends(&code[at])).unwrap_or(code.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FUNCTIONS: &str = "
        func (n *node) killed() bool { z := atomic.LoadInt32(&n.dead); return z == 1 }
        func (n *node) state() []int { n.mu.Lock(); defer n.mu.Unlock(); return n.all }
        func (n *node) isOver() bool { return n.killed() || len(n.state()) >= 3 }
        func (n *node) count() bool { if n.counts { n.calls++ }; return true }
        func (n *node) indirect() bool { return n.count() }
        func (n *node) twice() bool { return true }
        func (o *other) twice() bool { o.n = 1; return true }
        func (n *node) hook() bool { return true }
        type other struct { hook func() bool }
        func plain() bool { killed := false; return killed }
        func shadowed() bool { return true }
        func with(shadowed func() bool) {}
        func (n *node) Scan() bool { return true }
        func (n *node) RLock() { n.readers++ }
    ";

    /// The first loop in `code` with `#` where it may change something; none if it always may.
    fn marked(code: &str) -> Option<String> {
        let (file, functions) = (Path::new("a/a.go"), format!("package a\n{FUNCTIONS}"));
        let spins = Spins::of([(file, &*functions)].into_iter());
        let mut marked = code.to_owned();
        for at in spins.changes(file, &tokens(code)[1..])?.into_iter().rev() {
            marked.insert(at, '#');
        }
        Some(marked)
    }

    #[test]
    fn each_path_with_a_change_is_marked() {
        for expected in [
            "for plain() {}",
            "for n.killed() == false {\n}",
            "for !n.isOver() && (a <= b || c != -d) {}",
            "for !stop.Load() { mu.Lock(); x := n.x; mu.Unlock(); if x { return } }",
            "for { if a { if b {# f() } } else if c {# x = 1 } else {# x++\n} }",
            "for { switch s := n.state(); s[0] { case 1, 2:# x++\n case 3: default:# go f() } }",
            "for { select { case x, ok := <-a:# case b <- 1:# case <-c.Done():# default: } }",
            "for { select { case <-a:# return; default: if x {# for {} } } }",
        ] {
            assert_eq!(marked(&expected.replace('#', "")).as_deref(), Some(expected));
        }
    }

    #[test]
    fn what_is_not_known_to_be_idle_is_not() {
        for code in [
            "x++",
            "x--",
            "x = 1",
            "x += 1",
            "x <<= 1",
            "x := <-a",
            "a <- 1",
            "go n.killed()",
            "atomic.AddInt32(&x, 1)",
            "wg.Done()",
            "files.Load(name)",
            "hooks[0]()",
            "if time.Now().After(end) { break }",
            "if time.Since(begun) > limit { break }",
            "if a {} else if n.count() {}",
            "switch { case n.count(): }",
            "select { case <-time.After(limit): default: }",
            "select { case a <- <-b: default: }",
            "n.count()",
            "n.indirect()",
            "n.twice()",
            "n.hook()",
            "shadowed()",
            "n.Scan()",
            "n.RLock()",
            "n.len()",
            "unknown()",
        ] {
            assert_eq!(marked(&format!("for {{ {code} }}")), None, "{code}");
        }
        for code in ["for ; ; i++ {}", "for range all {}", "for n.count() {}"] {
            assert_eq!(marked(code), None, "{code}");
        }
    }
}
