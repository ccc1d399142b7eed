//! Renders a trace as text, with one column per server and timestamps on the left.
//!
//! Each column has a vertical line (a lifeline) whose shape and colour show the server's role. The
//! test's actions and steps span all columns.

use std::collections::BTreeMap;
use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use super::cluster::Cluster;
use super::digest;
use super::model::{Driven, End, EventKind, Role, Server, Trace};
use super::rows::{self, Placement, Row};
use super::select::Selection;
use super::words::{self, format_servers};
use crate::terminal::Options;
use crate::terminal::text::{Painter, TextStyle, plain, wrap};

/// Minimum text width of a server's column, in characters. A narrower column could not fit a word.
const MIN_COLUMN_WIDTH: usize = 8;
/// Minimum text width of a row that spans all columns, in characters.
const MIN_SPANNING_WIDTH: usize = 20;
/// Timestamps are printed with microseconds if the server columns remain wider than this number of
/// characters.
const WIDE_COLUMN_WIDTH: usize = 20;
/// Width of a server's lifeline character plus the following space.
const LIFELINE_WIDTH: usize = 2;
/// Minimum column width at which a space is left after the column's text.
const MIN_WIDTH_FOR_GAP: usize = 11;
/// Maximum number of characters shown for one event. The trace file contains the full text.
const MAX_EVENT_CHARS: usize = 2000;
/// The column headings are repeated at the next test step after this many lines of output.
const HEADING_INTERVAL: usize = 30;

/// Writes the events of `trace` that match `selection` to `out`. If the window is too narrow for
/// all server columns, the lines exceed its width.
///
/// # Errors
/// Returns an error if writing to `out` fails.
pub fn write(
    trace: &Trace,
    selection: &Selection,
    options: Options,
    out: &mut dyn Write,
) -> io::Result<()> {
    let rows = rows::build_rows(&digest::group_events(trace, selection));
    let mut writer = ColumnWriter::new(trace, selection, options, out);
    writer.write_legend(trace)?;
    if selection.from_ns > 0 {
        writer.advance_to(trace.events.partition_point(|event| event.at_ns < selection.from_ns));
    }
    writer.write_heading()?;
    for row in &rows {
        writer.write_row(row)?;
    }
    writer.write_outcome(trace)
}

/// The known state of a server at one point in the trace.
#[derive(Clone, Copy, Debug)]
struct ServerState {
    is_running: bool,
    is_connected: bool,
    role: Option<Role>,
}

impl ServerState {
    fn lifeline(self) -> (TextStyle, &'static str) {
        match self.role {
            _ if !self.is_running => (TextStyle::Dim, "·"),
            Some(role @ Role::Leader { .. }) => {
                (words::role_style(role), if self.is_connected { "┃" } else { "┇" })
            }
            Some(role @ Role::Candidate { .. }) => (words::role_style(role), "?"),
            _ => (TextStyle::Dim, if self.is_connected { "│" } else { "┊" }),
        }
    }

    /// Returns the style and text of the heading for the server called `name`, for example
    /// `server 0: leader, t3, cut off`.
    fn heading(self, name: &str) -> (TextStyle, String) {
        let (style, role) = match self.role {
            _ if !self.is_running => (TextStyle::Dim, ": down".to_owned()),
            None => (TextStyle::Bold, String::new()),
            Some(role) => {
                let (word, term) = (words::role_name(role), role.term());
                (words::role_style(role), format!(": {word}, t{term}"))
            }
        };
        let cut_off = if self.is_running && !self.is_connected { ", cut off" } else { "" };
        (style, format!("{name}{role}{cut_off}"))
    }
}

struct ColumnWriter<'a> {
    trace: &'a Trace,
    /// The server ID of each displayed column. All clients share one column, which uses the ID of
    /// the first client.
    columns: Vec<Server>,
    first_client: Option<Server>,
    painter: Painter,
    width: usize,
    /// Width of the timestamp column, in characters.
    time_width: usize,
    /// Number of decimal places in a timestamp, which is printed in seconds.
    decimals: usize,
    /// Width of the text in each server's column, in characters.
    text_width: usize,
    /// Number of spaces after the text in each server's column.
    gap: usize,
    cluster: Cluster,
    /// The last known role of each server since that server last started.
    roles: Vec<Option<Role>>,
    /// The lab-specific roles of each server, such as `backup`.
    named_roles: BTreeMap<Server, &'a str>,
    /// Number of trace events that have been applied to the tracked server states.
    applied_events: usize,
    /// The timestamp of the previous row. Empty if the previous row spanned all columns.
    last_timestamp: String,
    /// Number of lines written since the column headings were last printed.
    lines_since_heading: usize,
    out: &'a mut dyn Write,
}

impl<'a> ColumnWriter<'a> {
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
        let column_width = |decimals: usize| {
            let available = options.width.saturating_sub(digits + 1 + decimals + 1);
            (available / columns.len().max(1)).saturating_sub(LIFELINE_WIDTH)
        };
        let decimals = if column_width(6) > WIDE_COLUMN_WIDTH { 6 } else { 3 };
        let column = column_width(decimals).max(MIN_COLUMN_WIDTH);
        let gap = usize::from(column >= MIN_WIDTH_FOR_GAP);
        Self {
            trace,
            painter: Painter { color: options.color },
            width: options.width,
            time_width: digits + 1 + decimals,
            decimals,
            text_width: column - gap,
            gap,
            cluster: Cluster::default(),
            roles: vec![None; trace.servers],
            named_roles: BTreeMap::new(),
            columns,
            first_client,
            applied_events: 0,
            last_timestamp: String::new(),
            lines_since_heading: 0,
            out,
        }
    }

    fn write_legend(&mut self, trace: &Trace) -> io::Result<()> {
        if self.columns.is_empty() {
            return Ok(());
        }
        let legend = if trace.has_objects() {
            "│ running, ┊ cut off from the network, · down; → sends an RPC; [I] = printed or \
             logged by the submission (info level)"
        } else {
            "┃ leader, ? candidate, │ follower, ┇ leader (cut off), ┊ follower (cut off), · down; \
             → sends an RPC; t3 = term 3; 4 (t2) = log index 4 with term 2; [I] = printed or \
             logged by the submission (info level)"
        };
        let named_lanes = trace.lanes.iter().filter(|(_, lane)| !lane.name.is_empty());
        let lane_labels: Vec<_> =
            named_lanes.map(|(server, lane)| format!("{server}: {}", lane.name)).collect();
        let width = self.width.max(MIN_SPANNING_WIDTH);
        let names = (!lane_labels.is_empty()).then(|| wrap(&plain(&lane_labels.join(", ")), width));
        for line in wrap(legend, width).into_iter().chain(names.into_iter().flatten()) {
            let line = self.painter.paint(TextStyle::Dim, &line);
            writeln!(self.out, "{line}")?;
        }
        Ok(())
    }

    /// Writes the column headings, which show each server's name and current role.
    fn write_heading(&mut self) -> io::Result<()> {
        self.lines_since_heading = 0;
        let cells: Vec<(TextStyle, Vec<String>)> = self
            .columns
            .iter()
            .map(|server| {
                let (style, text) = match self.applied_events {
                    _ if Some(*server) == self.first_client => (TextStyle::Bold, "clients".into()),
                    0 => (TextStyle::Bold, self.server_label(*server)),
                    _ => self.server_state(*server).heading(&self.server_label(*server)),
                };
                (style, wrap(&text, self.text_width))
            })
            .collect();
        let height = cells.iter().map(|(_, lines)| lines.len()).max().unwrap_or(0);
        for i in 0..height {
            let mut line = LineBuilder::new(self.painter);
            line.skip(self.time_width + 1);
            for (style, lines) in &cells {
                line.skip(LIFELINE_WIDTH);
                line.push_cell(
                    *style,
                    lines.get(i).map_or("", String::as_str),
                    self.text_width + self.gap,
                );
            }
            writeln!(self.out, "{}", line.text)?;
        }
        Ok(())
    }

    /// Returns the label of a server's column, such as `server 1` or `server 1 (backup)`. The
    /// parentheses contain the server's lab-specific role, or its display name if it has no such
    /// role.
    fn server_label(&self, server: Server) -> String {
        let roles = self.named_roles.get(&server).copied().filter(|roles| !roles.is_empty());
        match roles.unwrap_or(self.trace.name(server)) {
            "" => format!("server {server}"),
            name => format!("server {server} ({})", plain(name)),
        }
    }

    fn write_row(&mut self, row: &Row) -> io::Result<()> {
        self.advance_to(row.event_count);
        let Row { at_ns, placement: place, style, text, .. } = row;
        match place {
            Placement::Columns(servers) => {
                let (clients, servers): (Vec<Server>, Vec<Server>) = servers
                    .iter()
                    .partition(|server| self.first_client.is_some_and(|first| **server >= first));
                if let Some(column) = self.first_client.filter(|_| !clients.is_empty()) {
                    self.write_in_columns(
                        *at_ns,
                        &[column],
                        *style,
                        &format!("{} {text}", format_servers(&clients)),
                    )?;
                }
                let (visible, hidden): (Vec<Server>, Vec<Server>) =
                    servers.iter().partition(|server| self.columns.contains(server));
                for server in hidden {
                    self.write_spanning(*at_ns, *style, &format!("server {server}: {text}"))?;
                }
                if visible.is_empty() {
                    Ok(())
                } else {
                    self.write_in_columns(*at_ns, &visible, *style, text)
                }
            }
            Placement::TestAction => {
                self.write_spanning(*at_ns, *style, &format!("{text}{}", self.describe_cluster()))
            }
            Placement::Spanning => self.write_spanning(*at_ns, *style, text),
            Placement::Quiet => self.write_note(text),
            Placement::Step => {
                self.write_spanning(*at_ns, *style, text)?;
                if self.lines_since_heading >= HEADING_INTERVAL {
                    self.write_heading()
                } else {
                    Ok(())
                }
            }
        }
    }

    /// Updates the tracked server states to reflect the first `event_count` events of the trace.
    fn advance_to(&mut self, event_count: usize) {
        let new_events = self.applied_events.min(event_count)..event_count;
        for event in &self.trace.events[new_events] {
            let (server, role) = match (&event.what, event.server) {
                (EventKind::Driven(driven), _) => {
                    self.cluster.apply_action(driven);
                    let Driven::Start(server) = driven else { continue };
                    (*server, None)
                }
                (EventKind::Role(role), Some(server)) => (server, Some(*role)),
                (EventKind::Answer(answer), Some(server)) => {
                    let known_term = self.server_state(server).role.map_or(0, Role::term);
                    let Some(role) = answer.role_in_later_term(known_term) else { continue };
                    (server, Some(role))
                }
                (EventKind::NamedRoles(roles), Some(server)) => {
                    self.named_roles.insert(server, roles);
                    continue;
                }
                _ => continue,
            };
            if let Some(slot) = self.roles.get_mut(server) {
                *slot = role;
            }
        }
        self.applied_events = self.applied_events.max(event_count);
    }

    fn server_state(&self, server: Server) -> ServerState {
        ServerState {
            is_running: self.cluster.is_running(server),
            is_connected: self.cluster.is_connected(server),
            role: self.roles.get(server).copied().flatten(),
        }
    }

    /// Describes the state of the cluster, for example ` (connected: 0 2; cut off: 1; down: 3 4)`.
    /// Returns an empty string if no server is running.
    fn describe_cluster(&self) -> String {
        let count = self.roles.len();
        let select = |predicate: fn(ServerState) -> bool| -> Vec<Server> {
            (0..count).filter(|server| predicate(self.server_state(*server))).collect()
        };
        let groups = [
            ("connected", select(|state| state.is_running && state.is_connected)),
            ("cut off", select(|state| state.is_running && !state.is_connected)),
            ("down", select(|state| !state.is_running)),
        ];
        if groups[2].1.len() == count {
            return String::new();
        }
        let mut texts: Vec<String> = groups
            .iter()
            .filter(|(_, servers)| !servers.is_empty())
            .map(|(label, servers)| match servers.len() {
                len if len == count => format!("all {label}"),
                _ => format!("{label}: {}", format_servers(servers)),
            })
            .collect();
        if self.cluster.has_cuts() {
            texts.push(match self.cluster.partition_groups(count) {
                Some(groups) => {
                    let groups: Vec<String> =
                        groups.iter().map(|group| format_servers(group)).collect();
                    format!("partitioned: {}", groups.join(" | "))
                }
                None => "some network links are cut".to_owned(),
            });
        }
        format!(" ({})", texts.join("; "))
    }

    /// Writes `text` into the column of each server in `servers`. The other columns show only their
    /// lifelines.
    fn write_in_columns(
        &mut self,
        at_ns: u64,
        servers: &[Server],
        style: TextStyle,
        text: &str,
    ) -> io::Result<()> {
        for (i, fragment) in wrap(&clip_text(text), self.text_width).iter().enumerate() {
            let mut line = LineBuilder::new(self.painter);
            let time = if i == 0 { self.format_time_if_new(at_ns) } else { String::new() };
            line.push_cell(TextStyle::Dim, &time, self.time_width + 1);
            for column in &self.columns {
                let (lifeline_style, glyph) = self.server_state(*column).lifeline();
                line.push_cell(lifeline_style, glyph, LIFELINE_WIDTH);
                let fragment = if servers.contains(column) { fragment.as_str() } else { "" };
                line.push_cell(style, fragment, self.text_width + self.gap);
            }
            self.write_line(&line)?;
        }
        Ok(())
    }

    /// Writes a row with a timestamp and with `text` spanning all columns.
    fn write_spanning(&mut self, at_ns: u64, style: TextStyle, text: &str) -> io::Result<()> {
        const RULE: &str = "──";
        self.last_timestamp.clear();
        let width =
            self.width.saturating_sub(self.time_width + RULE.width() + 2).max(MIN_SPANNING_WIDTH);
        for (i, fragment) in wrap(&clip_text(text), width).iter().enumerate() {
            let mut line = LineBuilder::new(self.painter);
            let (time, rule) =
                if i == 0 { (self.format_time(at_ns), RULE) } else { (String::new(), "") };
            line.push_cell(TextStyle::Dim, &time, self.time_width + 1);
            line.push_cell(TextStyle::Dim, rule, RULE.width() + 1);
            line.push_cell(style, fragment, 0);
            self.write_line(&line)?;
        }
        Ok(())
    }

    /// Writes dimmed `text` across all columns, without a timestamp.
    fn write_note(&mut self, text: &str) -> io::Result<()> {
        self.last_timestamp.clear();
        let width = self.width.saturating_sub(self.time_width + 1).max(MIN_SPANNING_WIDTH);
        for fragment in wrap(&clip_text(text), width) {
            let mut line = LineBuilder::new(self.painter);
            line.skip(self.time_width + 1);
            line.push_cell(TextStyle::Dim, &fragment, 0);
            self.write_line(&line)?;
        }
        Ok(())
    }

    fn write_outcome(&mut self, trace: &Trace) -> io::Result<()> {
        if trace.is_cut {
            let note = "the trace ends here: the process was killed, the disk was full, or the \
                         trace is too long to show in full";
            self.write_note(note)?;
        }
        let Some(End { at_ns, failure }) = &trace.end else { return Ok(()) };
        match failure.as_deref() {
            None => self.write_spanning(*at_ns, TextStyle::Good, "PASSED"),
            Some([first, details @ ..]) => {
                self.write_spanning(*at_ns, TextStyle::Bad, &format!("FAILED: {first}"))?;
                details.iter().try_for_each(|detail| self.write_note(detail))
            }
            Some([]) => self.write_spanning(*at_ns, TextStyle::Bad, "FAILED"),
        }
    }

    fn format_time(&self, at_ns: u64) -> String {
        let units_per_second = 10_u64.pow(self.decimals as u32);
        let unit_ns = 1_000_000_000 / units_per_second;
        // Round to the nearest unit, so that the timestamp matches the times in failure messages.
        let units = at_ns.saturating_add(unit_ns / 2) / unit_ns;
        let (s, fraction) = (units / units_per_second, units % units_per_second);
        let time = format!("{s}.{fraction:0decimals$}", decimals = self.decimals);
        format!("{time:>width$}", width = self.time_width)
    }

    /// Formats the timestamp `at_ns`. Returns an empty string if the previous row shows the same
    /// timestamp.
    fn format_time_if_new(&mut self, at_ns: u64) -> String {
        let time = self.format_time(at_ns);
        if self.last_timestamp == time {
            return String::new();
        }
        self.last_timestamp.clone_from(&time);
        time
    }

    fn write_line(&mut self, line: &LineBuilder) -> io::Result<()> {
        self.lines_since_heading += 1;
        writeln!(self.out, "{}", line.text)
    }
}

/// Truncates `text` if it is very long, and sanitizes it so that it contains no line breaks.
fn clip_text(text: &str) -> String {
    match text.char_indices().nth(MAX_EVENT_CHARS) {
        None => plain(text),
        Some((end, _)) => format!("{}…", plain(&text[..end])),
    }
}

/// Builds one line of output from padded cells, without trailing spaces.
struct LineBuilder {
    painter: Painter,
    text: String,
    /// Number of spaces to insert before the next non-empty cell.
    pending_spaces: usize,
}

impl LineBuilder {
    fn new(painter: Painter) -> Self {
        Self { painter, text: String::new(), pending_spaces: 0 }
    }

    fn skip(&mut self, columns: usize) {
        self.pending_spaces += columns;
    }

    /// Appends `text`, padded with spaces to a width of `columns`.
    fn push_cell(&mut self, style: TextStyle, text: &str, columns: usize) {
        if !text.is_empty() {
            self.text.extend(std::iter::repeat_n(' ', std::mem::take(&mut self.pending_spaces)));
            self.text.push_str(&self.painter.paint(style, text));
        }
        self.pending_spaces += columns.saturating_sub(text.width());
    }
}
