//! Finds loop iterations that have no side effects, so that the simulated clock can skip ahead
//! during a busy wait.
//!
//! Code is *idle* if it only reads memory, declares variables, takes and releases locks, polls
//! channels that are not ready, and calls idle unexported functions. Code that reads the time is
//! not idle.
//!
//! The analysis uses only tokens, and treats all unknown code as not idle. `runtime/spin.go` parks
//! a loop whose iterations are idle.

use std::collections::BTreeSet;
use std::path::Path;

use super::loops::parse_header;
use crate::plan::syntax::{Token, TokenKind, tokenize, top_level_indices};

/// Standard library methods that do not count as a side effect in a busy loop, if they are called
/// without arguments.
const IDLE_METHODS: [&str; 5] = ["Load", "Lock", "RLock", "RUnlock", "Unlock"];
/// Name of the method `Context.Done`. A call of it has no side effects if it is in a `select` case.
const CONTEXT_DONE: &str = "Done";
/// Built-in Go functions and conversions that have no side effects.
const IDLE_BUILT_INS: [&str; 8] =
    ["cap", "len", "int", "int32", "int64", "uint", "uint32", "uint64"];
/// Go keywords that make a simple statement non-idle. Statements with these keywords either have
/// side effects, or are analysed separately by [`IdleAnalysis::block_changes`].
const NON_IDLE_KEYWORDS: [&str; 6] = ["for", "func", "go", "goto", "range", "select"];

/// Maximum number of tokens in a block that is analysed. It limits the work on malicious sources.
const MAX_BLOCK_TOKENS: usize = 1000;
/// Maximum length of a call chain that is analysed. It limits the work on malicious sources.
const MAX_CALL_DEPTH: usize = 32;

/// Identifies a Go function by its name. For an unexported function, the key also has the package's
/// folder, and whether the function is a method.
type FunctionKey<'a> = (Option<(&'a Path, bool)>, &'a str);

/// The set of a lab's functions that are idle, which means that a busy loop can call them without
/// side effects.
///
/// The analysis has no type information, so a name is idle only if all functions with that name are
/// idle.
#[derive(Debug, Default)]
pub(super) struct IdleAnalysis<'a> {
    idle_functions: BTreeSet<FunctionKey<'a>>,
}

impl<'a> IdleAnalysis<'a> {
    /// Finds the functions without side effects in `files`, which yields the path and the text of
    /// each source file of a lab.
    pub(super) fn from_sources(files: impl Iterator<Item = (&'a Path, &'a str)>) -> Self {
        let files: Vec<_> = files.map(|(file, text)| (file, tokenize(text))).collect();
        let bodies: Vec<_> = files
            .iter()
            .flat_map(|(file, file_tokens)| {
                function_bodies(file, file_tokens).map(|(name, body)| (*file, name, body))
            })
            .collect();
        // Consider only the lab's unexported functions, because an exported name may also refer to
        // a method in Go's standard library.
        let lab_functions = bodies.iter().map(|(_, name, _)| *name);
        let library_methods =
            IDLE_METHODS.into_iter().chain([CONTEXT_DONE]).map(|name| (None, name));
        let mut analysis = Self {
            idle_functions: lab_functions
                .filter(|key| key.0.is_some())
                .chain(library_methods)
                .collect(),
        };
        for (file, file_tokens) in &files {
            // If a name appears anywhere without a call, assume that calling the name has side
            // effects. The name may be a variable or a field, which can hold any function.
            let mut end_of_struct = 0;
            for (index, token) in file_tokens
                .iter()
                .enumerate()
                .filter(|(index, _)| !is_token_at(file_tokens, index + 1, "("))
            {
                if token.is("struct")
                    && index >= end_of_struct
                    && is_token_at(file_tokens, index + 1, "{")
                {
                    end_of_struct = index
                        + 2
                        + split_before(&file_tokens[index + 2..], |candidate| candidate.is("}"))
                            .0
                            .len();
                }
                analysis.idle_functions.remove(&function_key(
                    file,
                    token.text,
                    index < end_of_struct,
                ));
            }
        }
        for _ in 0..MAX_CALL_DEPTH {
            let count = analysis.idle_functions.len();
            for (file, name, body) in &bodies {
                if analysis.idle_functions.contains(name)
                    && analysis.block_changes(file, body).is_none_or(|changes| !changes.is_empty())
                {
                    analysis.idle_functions.remove(name);
                }
            }
            if analysis.idle_functions.len() == count {
                return analysis;
            }
        }
        Self::default()
    }

    /// Analyses the loop in `file` whose header is at the start of `rest`. Returns the byte offsets
    /// of the branches that may have side effects, or `None` if every iteration may have side
    /// effects.
    pub(super) fn loop_changes(&self, file: &Path, rest: &[Token<'_>]) -> Option<Vec<usize>> {
        let (_, body, _) = self.split_compound(file, &rest[..rest.len().min(MAX_BLOCK_TOKENS)])?;
        self.block_changes(file, body)
    }

    /// Analyses the statements in `rest`. Returns the byte offset of each nested block or case that
    /// may have side effects. Returns `None` if a statement outside these blocks may have side
    /// effects.
    fn block_changes(&self, file: &Path, mut rest: &[Token<'_>]) -> Option<Vec<usize>> {
        let mut changes = (rest.len() <= MAX_BLOCK_TOKENS).then(Vec::new)?;
        while let Some(first) = rest.first() {
            if first.kind == TokenKind::StatementEnd || first.is("else") {
                rest = &rest[1..];
            } else if first.is("if") || first.is("{") {
                let (start, body, after) =
                    self.split_compound(file, &rest[usize::from(first.is("if"))..])?;
                changes.extend(self.block_changes(file, body).unwrap_or_else(|| vec![start]));
                rest = after;
            } else if first.is("switch") || first.is("select") {
                let (_, body, after) = self.split_compound(file, &rest[1..])?;
                changes.extend(self.case_changes(file, body, first.is("select"))?);
                rest = after;
            } else {
                let (statement, after) =
                    split_before(rest, |token| token.kind == TokenKind::StatementEnd);
                self.is_idle(file, statement).then_some(())?;
                rest = after;
            }
        }
        Some(changes)
    }

    /// Splits a compound statement, such as an `if` or a `for`. `rest` contains the tokens after
    /// the keyword. Returns the byte offset of the body, the body's tokens, and the tokens after
    /// the body. Returns `None` if the header may have side effects.
    fn split_compound<'t, 'w>(
        &self,
        file: &Path,
        rest: &'t [Token<'w>],
    ) -> Option<(usize, &'t [Token<'w>], &'t [Token<'w>])> {
        let (_, brace) = parse_header(rest)?;
        let index = rest.iter().position(|token| token.start == brace.start)?;
        self.is_idle(file, &rest[..index]).then_some(())?;
        let (body, after) = split_before(&rest[index + 1..], |token| token.is("}"));
        Some((brace.start + 1, body, after.get(1..)?))
    }

    /// Like [`block_changes`](Self::block_changes), but for the body of a `switch` or a `select`.
    fn case_changes(&self, file: &Path, body: &[Token<'_>], is_select: bool) -> Option<Vec<usize>> {
        let starts_clause = |token: &Token<'_>| token.is("case") || token.is("default");
        let (mut changes, mut rest) = (Vec::new(), split_before(body, starts_clause).1);
        while let Some((first, after)) = rest.split_first() {
            let clause;
            (clause, rest) = split_before(after, starts_clause);
            let is_colon =
                |index: &usize| clause[*index].is(":") && !is_token_at(clause, index + 1, "=");
            let colon = top_level_indices(clause).find(is_colon)?;
            let (case, start) = (&clause[..colon], clause[colon].start + 1);
            if is_select && first.is("case") {
                self.is_idle_unless_chosen(file, case).then_some(())?;
                changes.push(start);
            } else {
                self.is_idle(file, case).then_some(())?;
                let inner = self.block_changes(file, &clause[colon + 1..]);
                changes.extend(inner.unwrap_or_else(|| vec![start]));
            }
        }
        Some(changes)
    }

    /// Returns whether the expressions of a `select` case have no side effects if the case is not
    /// chosen.
    fn is_idle_unless_chosen(&self, file: &Path, case: &[Token<'_>]) -> bool {
        let arrow = top_level_indices(case)
            .find(|&index| case[index].is("<") && is_token_at(case, index + 1, "-"));
        let Some(arrow) = arrow else { return false };
        let (left, right) = (&case[..arrow], &case[arrow + 2..]);
        let right = match right {
            [context @ .., dot, name, _, _] if dot.is(".") && name.is(CONTEXT_DONE) => {
                if self.idle_functions.contains(&(None, CONTEXT_DONE)) { context } else { right }
            }
            _ => right,
        };
        let is_assigned = left.last().is_some_and(|token| token.is("="));
        (is_assigned || self.is_idle(file, left)) && self.is_idle(file, right)
    }

    /// Returns whether `code`, an expression or a simple statement, has no side effects other than
    /// locking.
    fn is_idle(&self, file: &Path, code: &[Token<'_>]) -> bool {
        code.iter().enumerate().all(|(index, token)| {
            let is_preceded_by = |back: usize, text| index >= back && code[index - back].is(text);
            match token.text {
                "=" => {
                    let compares = ["<", ">"].iter().any(|candidate| {
                        is_preceded_by(1, candidate) && !is_preceded_by(2, candidate)
                    });
                    compares
                        || [":", "=", "!"].iter().any(|candidate| is_preceded_by(1, candidate))
                        || is_token_at(code, index + 1, "=")
                }
                "+" => !is_preceded_by(1, "+"),
                "-" => !is_preceded_by(1, "-") && !is_preceded_by(1, "<"),
                "(" => self.is_idle_call(file, &code[..index], is_token_at(code, index + 1, ")")),
                word => !NON_IDLE_KEYWORDS.contains(&word),
            }
        })
    }

    /// Checks an opening parenthesis that follows the tokens `callee`. Returns `true` if the
    /// parenthesis does not start a call, or if the called function has no side effects.
    fn is_idle_call(&self, file: &Path, callee: &[Token<'_>], has_no_arguments: bool) -> bool {
        match callee {
            [] => true,
            [.., last] if !last.can_end_statement() || last.is("return") => true,
            [.., package, dot, name] if package.is("atomic") && dot.is(".") => {
                name.text.starts_with("Load")
            }
            [.., name] if IDLE_METHODS.contains(&name.text) && !has_no_arguments => false,
            [.., dot, name] if dot.is(".") && IDLE_BUILT_INS.contains(&name.text) => false,
            [.., name] if IDLE_BUILT_INS.contains(&name.text) => true,
            [before @ .., name] => {
                let is_method = before.last().is_some_and(|token| token.is("."));
                !name.is(CONTEXT_DONE)
                    && self.idle_functions.contains(&function_key(file, name.text, is_method))
            }
        }
    }
}

/// Returns the key of the function or method that `name` refers to in `file`.
fn function_key<'a>(file: &'a Path, name: &'a str, is_method: bool) -> FunctionKey<'a> {
    let is_exported = name.starts_with(char::is_uppercase);
    ((!is_exported).then(|| (file.parent().unwrap_or(file), is_method)), name)
}

/// Returns the `FunctionKey` and the body of each function and method in a source file. `path` is
/// the path of the file, and `file` contains its tokens.
fn function_bodies<'t, 'a>(
    path: &'a Path,
    file: &'t [Token<'a>],
) -> impl Iterator<Item = (FunctionKey<'a>, &'t [Token<'a>])> {
    let starts = top_level_indices(file).filter(|&index| file[index].is("func"));
    starts.filter(|&index| index > 0 && file[index - 1].kind == TokenKind::StatementEnd).filter_map(
        |index| {
            let (declaration, _) =
                split_before(&file[index + 1..], |token| token.kind == TokenKind::StatementEnd);
            let name = top_level_indices(declaration)
                .find(|&index| declaration[index].kind == TokenKind::Word)?;
            let brace =
                top_level_indices(declaration).filter(|&index| declaration[index].is("{")).last();
            // If a function has no body, use its `func` token as the body, so that the function is
            // treated as having side effects.
            let body = brace.and_then(|brace| declaration.get(brace + 1..declaration.len() - 1));
            Some((
                function_key(path, declaration[name].text, name > 0),
                body.unwrap_or(&file[index..=index]),
            ))
        },
    )
}

fn is_token_at(code: &[Token<'_>], index: usize, text: &str) -> bool {
    code.get(index).is_some_and(|token| token.is(text))
}

/// Splits `code` before the first token outside brackets for which `is_end` returns true. If there
/// is no such token, the second part is empty.
fn split_before<'t, 'a>(
    code: &'t [Token<'a>],
    is_end: impl Fn(&Token<'a>) -> bool,
) -> (&'t [Token<'a>], &'t [Token<'a>]) {
    code.split_at(top_level_indices(code).find(|&index| is_end(&code[index])).unwrap_or(code.len()))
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

    /// Returns the first loop in `code` with `#` inserted at each branch that may have side
    /// effects. Returns `None` if every iteration may have side effects.
    fn mark_changes(code: &str) -> Option<String> {
        let (file, functions) = (Path::new("a/a.go"), format!("package a\n{FUNCTIONS}"));
        let analysis = IdleAnalysis::from_sources([(file, &*functions)].into_iter());
        let mut marked = code.to_owned();
        for offset in analysis.loop_changes(file, &tokenize(code)[1..])?.into_iter().rev() {
            marked.insert(offset, '#');
        }
        Some(marked)
    }

    #[test]
    fn idle_loop_analysis_marks_each_branch_with_a_side_effect() {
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
            assert_eq!(mark_changes(&expected.replace('#', "")).as_deref(), Some(expected));
        }
    }

    #[test]
    fn loop_with_possible_side_effects_is_not_treated_as_idle() {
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
            assert_eq!(mark_changes(&format!("for {{ {code} }}")), None, "{code}");
        }
        for code in ["for ; ; i++ {}", "for range all {}", "for n.count() {}"] {
            assert_eq!(mark_changes(code), None, "{code}");
        }
    }
}
