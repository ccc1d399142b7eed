//! A trace as text: one column a server, time down the side.
//!
//! Each column has a lifeline that shows the server's role by its shape, and by colour where there
//! is colour. What the test does, and its steps, run across all columns.

use std::collections::BTreeMap;
use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use super::cluster::Cluster;
use super::digest;
use super::model::{Driven, End, EventKind, Role, Server, Trace};
use super::rows::{self, Place, Row};
use super::select::Selection;
use super::words::{self, list};
use crate::terminal::Options;
use crate::terminal::text::{Painter, TextStyle, plain, wrap};

/// Narrower columns would hold no word.
const LEAST_TEXT: usize = 8;
/// Nor would lines across.
const LEAST_ACROSS: usize = 20;
/// Columns at least this wide leave room for microseconds.
const ROOMY_TEXT: usize = 20;
/// Lifeline and a space.
const BEFORE_TEXT: usize = 2;
/// Narrower columns have no room for a space after the text.
const ROOM_FOR_GAP: usize = 11;
/// Characters of one event that are shown; a trace has them all.
const MOST_TEXT: usize = 2000;
/// Lines after which a step shows the heading again.
const HEADING_EVERY: usize = 30;

/// Writes what `selection` selects of `trace`. In a window too narrow for its servers lines are
/// longer than it.
///
/// # Errors
/// Those of `out`.
pub fn write(
    trace: &Trace,
    selection: &Selection,
    options: Options,
    out: &mut dyn Write,
) -> io::Result<()> {
    let rows = rows::rows(&digest::entries(trace, selection));
    let mut page = Page::new(trace, selection, options, out);
    page.legend(trace)?;
    if selection.from_ns > 0 {
        page.catch_up(trace.events.partition_point(|event| event.at_ns < selection.from_ns));
    }
    page.heading()?;
    for row in &rows {
        page.row(row)?;
    }
    page.end(trace)
}

/// State of a server at some moment, as far as it is known.
#[derive(Clone, Copy, Debug)]
struct Now {
    runs: bool,
    connected: bool,
    role: Option<Role>,
}

impl Now {
    fn lifeline(self) -> (TextStyle, &'static str) {
        match self.role {
            _ if !self.runs => (TextStyle::Dim, "·"),
            Some(role @ Role::Leader { .. }) => {
                (words::style_of(role), if self.connected { "┃" } else { "┇" })
            }
            Some(role @ Role::Candidate { .. }) => (words::style_of(role), "?"),
            _ => (TextStyle::Dim, if self.connected { "│" } else { "┊" }),
        }
    }

    /// `server 0: leader, t3, cut off`, after the `name` of its column.
    fn words(self, name: &str) -> (TextStyle, String) {
        let (style, role) = match self.role {
            _ if !self.runs => (TextStyle::Dim, ": down".to_owned()),
            None => (TextStyle::Bold, String::new()),
            Some(role) => {
                let (word, term) = (words::word(role), role.term());
                (words::style_of(role), format!(": {word}, t{term}"))
            }
        };
        let cut_off = if self.runs && !self.connected { ", cut off" } else { "" };
        (style, format!("{name}{role}{cut_off}"))
    }
}

struct Page<'a> {
    trace: &'a Trace,
    /// Clients share one column, which has the number of the first.
    columns: Vec<Server>,
    first_client: Option<Server>,
    painter: Painter,
    width: usize,
    /// Columns of the window for the time.
    time: usize,
    /// Digits of a second.
    decimals: usize,
    /// Columns of the window for a server's text.
    text: usize,
    /// And after it.
    gap: usize,
    cluster: Cluster,
    /// The last role that each server showed in its life.
    roles: Vec<Option<Role>>,
    /// The roles that its lab has given each server.
    named_roles: BTreeMap<Server, &'a str>,
    /// Events that the lifelines know of.
    seen: usize,
    /// The time of the row before; empty when something else stands between.
    told: String,
    /// Lines since the last heading.
    lines: usize,
    out: &'a mut dyn Write,
}

impl<'a> Page<'a> {
    fn new(
        trace: &'a Trace,
        selection: &Selection,
        options: Options,
        out: &'a mut dyn Write,
    ) -> Self {
        let is_shown = |server: &Server| selection.has_server(*server);
        let first_client =
            (trace.servers..).take(trace.clients).find(is_shown).map(|_| trace.servers);
        let columns: Vec<Server> =
            (0..trace.servers).filter(is_shown).chain(first_client).collect();
        let end_ns = trace.end.as_ref().map(|end| end.at_ns);
        let last_ns = end_ns.max(trace.events.last().map(|event| event.at_ns)).unwrap_or(0);
        let digits = (last_ns / 1_000_000_000).to_string().len();
        let text = |decimals: usize| {
            let left = options.width.saturating_sub(digits + 1 + decimals + 1);
            (left / columns.len().max(1)).saturating_sub(BEFORE_TEXT)
        };
        let decimals = if text(6) > ROOMY_TEXT { 6 } else { 3 };
        let column = text(decimals).max(LEAST_TEXT);
        let gap = usize::from(column >= ROOM_FOR_GAP);
        Self {
            trace,
            painter: Painter { color: options.color },
            width: options.width,
            time: digits + 1 + decimals,
            decimals,
            text: column - gap,
            gap,
            cluster: Cluster::default(),
            roles: vec![None; trace.servers],
            named_roles: BTreeMap::new(),
            columns,
            first_client,
            seen: 0,
            told: String::new(),
            lines: 0,
            out,
        }
    }

    fn legend(&mut self, trace: &Trace) -> io::Result<()> {
        if self.columns.is_empty() {
            return Ok(());
        }
        let legend = if trace.has_objects() {
            "│ runs, ┊ is cut off, · down; → sends; [I] the submission's log, level info"
        } else {
            "┃ leader, ? candidate, │ follower, ┇ ┊ the same, but cut off, · down; → sends; t3: \
             term 3; 4 (t2): index 4, of term 2; [I] the submission's log, level info"
        };
        let named = trace.lanes.iter().filter(|(_, lane)| !lane.name.is_empty());
        let named: Vec<_> =
            named.map(|(server, lane)| format!("{server}: {}", lane.name)).collect();
        let width = self.width.max(LEAST_ACROSS);
        let names = (!named.is_empty()).then(|| wrap(&plain(&named.join(", ")), width));
        for line in wrap(legend, width).into_iter().chain(names.into_iter().flatten()) {
            let line = self.painter.paint(TextStyle::Dim, &line);
            writeln!(self.out, "{line}")?;
        }
        Ok(())
    }

    /// The role of each server.
    fn heading(&mut self) -> io::Result<()> {
        self.lines = 0;
        let cells: Vec<(TextStyle, Vec<String>)> = self
            .columns
            .iter()
            .map(|server| {
                let (style, text) = match self.seen {
                    _ if Some(*server) == self.first_client => (TextStyle::Bold, "clients".into()),
                    0 => (TextStyle::Bold, self.name(*server)),
                    _ => self.now(*server).words(&self.name(*server)),
                };
                (style, wrap(&text, self.text))
            })
            .collect();
        let height = cells.iter().map(|(_, lines)| lines.len()).max().unwrap_or(0);
        for i in 0..height {
            let mut line = Line::new(self.painter);
            line.skip(self.time + 1);
            for (style, lines) in &cells {
                line.skip(BEFORE_TEXT);
                line.cell(*style, lines.get(i).map_or("", String::as_str), self.text + self.gap);
            }
            writeln!(self.out, "{}", line.text)?;
        }
        Ok(())
    }

    /// `server 1`, or `server 1 (backup)` with its role or else its name.
    fn name(&self, server: Server) -> String {
        let roles = self.named_roles.get(&server).copied().filter(|it| !it.is_empty());
        match roles.unwrap_or(self.trace.name(server)) {
            "" => format!("server {server}"),
            name => format!("server {server} ({})", plain(name)),
        }
    }

    fn row(&mut self, row: &Row) -> io::Result<()> {
        self.catch_up(row.seen);
        let Row { at_ns, place, style, text, .. } = row;
        match place {
            Place::Columns(servers) => {
                let (clients, servers): (Vec<Server>, Vec<Server>) = servers
                    .iter()
                    .partition(|it| self.first_client.is_some_and(|first| **it >= first));
                if let Some(column) = self.first_client.filter(|_| !clients.is_empty()) {
                    self.cells(*at_ns, &[column], *style, &format!("{} {text}", list(&clients)))?;
                }
                let (shown, hidden): (Vec<Server>, Vec<Server>) =
                    servers.iter().partition(|server| self.columns.contains(server));
                for server in hidden {
                    self.across(*at_ns, *style, &format!("server {server}: {text}"))?;
                }
                if shown.is_empty() { Ok(()) } else { self.cells(*at_ns, &shown, *style, text) }
            }
            Place::Driven => self.across(*at_ns, *style, &format!("{text}{}", self.who_is_there())),
            Place::Across => self.across(*at_ns, *style, text),
            Place::Quiet => self.aside(text),
            Place::Step => {
                self.across(*at_ns, *style, text)?;
                if self.lines >= HEADING_EVERY { self.heading() } else { Ok(()) }
            }
        }
    }

    /// Lets the lifelines know of the first `seen` events.
    fn catch_up(&mut self, seen: usize) {
        let news = self.seen.min(seen)..seen;
        for event in &self.trace.events[news] {
            let (server, role) = match (&event.what, event.server) {
                (EventKind::Driven(driven), _) => {
                    self.cluster.drive(driven);
                    let Driven::Start(server) = driven else { continue };
                    (*server, None)
                }
                (EventKind::Role(role), Some(server)) => (server, Some(*role)),
                (EventKind::Answer(answer), Some(server)) => {
                    let known = self.now(server).role.map_or(0, Role::term);
                    let Some(role) = answer.later_role(known) else { continue };
                    (server, Some(role))
                }
                (EventKind::NamedRoles(roles), Some(server)) => {
                    self.named_roles.insert(server, roles);
                    continue;
                }
                _ => continue,
            };
            if let Some(place) = self.roles.get_mut(server) {
                *place = role;
            }
        }
        self.seen = self.seen.max(seen);
    }

    fn now(&self, server: Server) -> Now {
        Now {
            runs: self.cluster.runs(server),
            connected: self.cluster.is_connected(server),
            role: self.roles.get(server).copied().flatten(),
        }
    }

    /// ` (connected: 0 2; cut off: 1; down: 3 4)`; nothing when no server runs.
    fn who_is_there(&self) -> String {
        let count = self.roles.len();
        let those = |is: fn(Now) -> bool| -> Vec<Server> {
            (0..count).filter(|server| is(self.now(*server))).collect()
        };
        let groups = [
            ("connected", those(|now| now.runs && now.connected)),
            ("cut off", those(|now| now.runs && !now.connected)),
            ("down", those(|now| !now.runs)),
        ];
        if groups[2].1.len() == count {
            return String::new();
        }
        let mut texts: Vec<String> = groups
            .iter()
            .filter(|(_, servers)| !servers.is_empty())
            .map(|(what, servers)| match servers.len() {
                all if all == count => format!("all {what}"),
                _ => format!("{what}: {}", list(servers)),
            })
            .collect();
        if self.cluster.has_cuts() {
            texts.push(match self.cluster.groups(count) {
                Some(groups) => {
                    let groups: Vec<String> = groups.iter().map(|group| list(group)).collect();
                    format!("partitioned: {}", groups.join(" | "))
                }
                None => "some links cut".to_owned(),
            });
        }
        format!(" ({})", texts.join("; "))
    }

    /// The same words in the columns of `servers`, beside the lifelines of the others.
    fn cells(
        &mut self,
        at_ns: u64,
        servers: &[Server],
        style: TextStyle,
        text: &str,
    ) -> io::Result<()> {
        for (i, words) in wrap(&clipped(text), self.text).iter().enumerate() {
            let mut line = Line::new(self.painter);
            let time = if i == 0 { self.time_unless_told(at_ns) } else { String::new() };
            line.cell(TextStyle::Dim, &time, self.time + 1);
            for column in &self.columns {
                let (life, glyph) = self.now(*column).lifeline();
                line.cell(life, glyph, BEFORE_TEXT);
                let words = if servers.contains(column) { words.as_str() } else { "" };
                line.cell(style, words, self.text + self.gap);
            }
            self.put(&line)?;
        }
        Ok(())
    }

    /// Words across all columns.
    fn across(&mut self, at_ns: u64, style: TextStyle, text: &str) -> io::Result<()> {
        const RULE: &str = "──";
        self.told.clear();
        let width = self.width.saturating_sub(self.time + RULE.width() + 2).max(LEAST_ACROSS);
        for (i, words) in wrap(&clipped(text), width).iter().enumerate() {
            let mut line = Line::new(self.painter);
            let (time, rule) = if i == 0 { (self.time(at_ns), RULE) } else { (String::new(), "") };
            line.cell(TextStyle::Dim, &time, self.time + 1);
            line.cell(TextStyle::Dim, rule, RULE.width() + 1);
            line.cell(style, words, 0);
            self.put(&line)?;
        }
        Ok(())
    }

    /// Words across all columns, without a time.
    fn aside(&mut self, text: &str) -> io::Result<()> {
        self.told.clear();
        let width = self.width.saturating_sub(self.time + 1).max(LEAST_ACROSS);
        for words in wrap(&clipped(text), width) {
            let mut line = Line::new(self.painter);
            line.skip(self.time + 1);
            line.cell(TextStyle::Dim, &words, 0);
            self.put(&line)?;
        }
        Ok(())
    }

    fn end(&mut self, trace: &Trace) -> io::Result<()> {
        if trace.is_cut {
            let words = "the trace ends here: the process was killed, the disk was full, or the \
                         trace is too long to show in full";
            self.aside(words)?;
        }
        let Some(End { at_ns, failure }) = &trace.end else { return Ok(()) };
        match failure.as_deref() {
            None => self.across(*at_ns, TextStyle::Good, "PASSED"),
            Some([first, details @ ..]) => {
                self.across(*at_ns, TextStyle::Bad, &format!("FAILED: {first}"))?;
                details.iter().try_for_each(|detail| self.aside(detail))
            }
            Some([]) => self.across(*at_ns, TextStyle::Bad, "FAILED"),
        }
    }

    fn time(&self, at_ns: u64) -> String {
        let second = 10_u64.pow(self.decimals as u32);
        let unit_ns = 1_000_000_000 / second;
        // Rounded, as in the failure's own words.
        let units = at_ns.saturating_add(unit_ns / 2) / unit_ns;
        let (s, fraction) = (units / second, units % second);
        let time = format!("{s}.{fraction:0decimals$}", decimals = self.decimals);
        format!("{time:>width$}", width = self.time)
    }

    /// The time; nothing when the row before has told it.
    fn time_unless_told(&mut self, at_ns: u64) -> String {
        let time = self.time(at_ns);
        if self.told == time {
            return String::new();
        }
        self.told.clone_from(&time);
        time
    }

    fn put(&mut self, line: &Line) -> io::Result<()> {
        self.lines += 1;
        writeln!(self.out, "{}", line.text)
    }
}

/// The start of a very long text. Nothing in it breaks a line.
fn clipped(text: &str) -> String {
    match text.char_indices().nth(MOST_TEXT) {
        None => plain(text),
        Some((end, _)) => format!("{}…", plain(&text[..end])),
    }
}

/// A line being filled; no spaces at the end.
struct Line {
    painter: Painter,
    text: String,
    /// Spaces to come before the next word.
    pending: usize,
}

impl Line {
    fn new(painter: Painter) -> Self {
        Self { painter, text: String::new(), pending: 0 }
    }

    fn skip(&mut self, columns: usize) {
        self.pending += columns;
    }

    /// `text`, and spaces until it takes `columns`.
    fn cell(&mut self, style: TextStyle, text: &str, columns: usize) {
        if !text.is_empty() {
            self.text.extend(std::iter::repeat_n(' ', std::mem::take(&mut self.pending)));
            self.text.push_str(&self.painter.paint(style, text));
        }
        self.pending += columns.saturating_sub(text.width());
    }
}
