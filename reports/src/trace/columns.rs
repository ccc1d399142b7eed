//! Renders a trace as text, with timestamps on the left.
//!
//! Normally each server has a column, with a vertical line (a lifeline) whose shape and colour show
//! the server's role. If the columns would be too narrow, or the test has no cluster, the events
//! form one list in which each row names its subject. The test's actions and steps span all
//! columns.

use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use super::model::{End, Server, Trace};
use super::rows::{self, Placement, Row};
use super::select::Selection;
use super::server_states::ServerStates;
use super::words::format_servers;
use crate::terminal::Options;
use crate::terminal::text::{Painter, TextStyle, plain, wrap};

/// Minimum text width of a server's column, in characters. If the columns would be narrower, the
/// log is printed as a list, in which each row starts with the name of its server.
const MIN_COLUMN_WIDTH: usize = 12;
/// Like [`MIN_COLUMN_WIDTH`], for a cluster with clients. Their requests have long texts.
const MIN_COLUMN_WIDTH_WITH_CLIENTS: usize = 20;
/// Maximum width, in characters, of the column that names each row's server, client or actor. This
/// column exists only if the log is printed as a list.
const MAX_SUBJECT_WIDTH: usize = 26;
/// Minimum text width of a row that spans all columns, in characters.
const MIN_SPANNING_WIDTH: usize = 20;
/// Timestamps are printed with microseconds if the server columns remain wider than this number of
/// characters.
const WIDE_COLUMN_WIDTH: usize = 20;
/// Width of a server's lifeline character plus the following space.
const LIFELINE_WIDTH: usize = 2;
/// Maximum number of characters shown for one event. The trace file contains the full text.
const MAX_EVENT_CHARS: usize = 2000;
/// The column headings are repeated at the next test step after this many lines of output.
const HEADING_INTERVAL: usize = 30;

/// Writes the events of `trace` that match `selection` to `out`.
///
/// # Errors
/// Returns an error if writing to `out` fails.
pub fn write(
    trace: &Trace,
    selection: &Selection,
    options: Options,
    out: &mut dyn Write,
) -> io::Result<()> {
    let rows = rows::selected_rows(trace, selection);
    let mut writer = ColumnWriter::new(trace, selection, &rows, options, out);
    writer.write_legend(trace)?;
    if selection.from_ns > 0 {
        writer
            .states
            .advance_to(trace.events.partition_point(|event| event.at_ns < selection.from_ns));
    }
    writer.write_heading()?;
    for row in &rows {
        writer.write_row(row)?;
    }
    writer.write_outcome(trace)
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
    /// Width of the column that names each row's server, client or actor. `None` if each server has
    /// a column of its own.
    subject_width: Option<usize>,
    states: ServerStates<'a>,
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
        rows: &[Row],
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
        let min_width =
            if first_client.is_some() { MIN_COLUMN_WIDTH_WITH_CLIENTS } else { MIN_COLUMN_WIDTH };
        let is_list = !trace.actors.is_empty()
            || selection.follows_operations()
            || selection.group.is_some()
            || (columns.len() > 1 && column_width(3) < min_width);
        let decimals = if is_list || column_width(6) > WIDE_COLUMN_WIDTH { 6 } else { 3 };
        let subject_widths = rows.iter().filter_map(|row| match &row.placement {
            Placement::Columns(lanes) => Some(subject(trace, lanes).width()),
            _ => None,
        });
        let subject_width =
            is_list.then(|| subject_widths.max().unwrap_or(0).min(MAX_SUBJECT_WIDTH));
        Self {
            trace,
            painter: Painter { color: options.color },
            width: options.width,
            time_width: digits + 1 + decimals,
            decimals,
            text_width: column_width(decimals).max(MIN_COLUMN_WIDTH) - 1,
            subject_width,
            states: ServerStates::new(trace),
            columns,
            first_client,
            last_timestamp: String::new(),
            lines_since_heading: 0,
            out,
        }
    }

    fn write_legend(&mut self, trace: &Trace) -> io::Result<()> {
        if self.columns.is_empty() && trace.actors.is_empty() {
            return Ok(());
        }
        let legend = if !trace.actors.is_empty() {
            "Each line names a thread or a process. A call has one line for its start and one for \
             its return, or only the second if nothing happened in between."
        } else if trace.has_objects() {
            "│ running, ┊ cut off from the network, · down; → sends an RPC; [I] = printed or \
             logged by the submission (info level)"
        } else {
            "┃ leader, ? candidate, │ follower, ┇ leader (cut off), ┊ follower (cut off), · down; \
             → sends an RPC; t3 = term 3; 4 (t2) = log index 4 with term 2; [I] = printed or \
             logged by the submission (info level)"
        };
        let describe_groups = |noun, lanes| {
            let groups = trace.group_by_name(lanes).into_iter();
            groups.map(move |(name, ids)| plain(&format!("{}: {name}", name_lanes(noun, &ids))))
        };
        let servers = describe_groups("server", 0..trace.servers);
        let clients = describe_groups("client", trace.servers..trace.servers + trace.clients);
        let width = self.width.max(MIN_SPANNING_WIDTH);
        let texts = [legend.to_owned()].into_iter().chain(servers).chain(clients);
        for line in texts.flat_map(|text| wrap(&text, width)) {
            let line = self.painter.paint(TextStyle::Dim, &line);
            writeln!(self.out, "{line}")?;
        }
        Ok(())
    }

    /// Writes the column headings, which show each server's name and current role.
    fn write_heading(&mut self) -> io::Result<()> {
        if self.subject_width.is_some() {
            return Ok(());
        }
        self.lines_since_heading = 0;
        let cells: Vec<(TextStyle, Vec<String>)> = self
            .columns
            .iter()
            .map(|server| {
                let (style, text) = match self.states.applied_events {
                    _ if Some(*server) == self.first_client => (TextStyle::Bold, "clients".into()),
                    0 => (TextStyle::Bold, self.states.server_label(*server)),
                    _ => self
                        .states
                        .server_state(*server)
                        .heading(&self.states.server_label(*server)),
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
                    self.text_width + 1,
                );
            }
            writeln!(self.out, "{}", line.text)?;
        }
        Ok(())
    }

    fn write_row(&mut self, row: &Row) -> io::Result<()> {
        self.states.advance_to(row.event_count);
        let Row { at_ns, placement, style, text, .. } = row;
        match placement {
            Placement::Columns(lanes) if self.subject_width.is_some() => {
                self.write_in_list(*at_ns, lanes, *style, text)
            }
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
            Placement::TestAction => self.write_spanning(
                *at_ns,
                *style,
                &format!("{text}{}", self.states.describe_cluster()),
            ),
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
                let (lifeline_style, glyph) = self.states.server_state(*column).lifeline();
                line.push_cell(lifeline_style, glyph, LIFELINE_WIDTH);
                let fragment = if servers.contains(column) { fragment.as_str() } else { "" };
                line.push_cell(style, fragment, self.text_width + 1);
            }
            self.write_line(&line)?;
        }
        Ok(())
    }

    /// Writes one row of a log that is printed as a list. The row names the servers, clients or
    /// actor with the IDs `lanes`, and then shows `text`.
    fn write_in_list(
        &mut self,
        at_ns: u64,
        lanes: &[Server],
        style: TextStyle,
        text: &str,
    ) -> io::Result<()> {
        let subject_width = self.subject_width.unwrap_or_default();
        let lifeline = match lanes {
            [server] if *server < self.trace.servers => {
                self.states.server_state(*server).lifeline()
            }
            _ => (TextStyle::Dim, ""),
        };
        let lifeline_width = if self.trace.servers > 0 { LIFELINE_WIDTH } else { 0 };
        let indent = self.time_width + 1 + lifeline_width + subject_width + 2;
        let width = self.width.saturating_sub(indent).max(MIN_SPANNING_WIDTH);
        let subjects = wrap(&plain(&subject(self.trace, lanes)), subject_width.max(1));
        let fragments = wrap(&clip_text(text), width);
        for i in 0..fragments.len().max(subjects.len()) {
            let mut line = LineBuilder::new(self.painter);
            let time = if i == 0 { self.format_time_if_new(at_ns) } else { String::new() };
            line.push_cell(TextStyle::Dim, &time, self.time_width + 1);
            line.push_cell(lifeline.0, if i == 0 { lifeline.1 } else { "" }, lifeline_width);
            line.push_cell(TextStyle::Bold, subjects.get(i).map_or("", |s| s), subject_width + 2);
            line.push_cell(style, fragments.get(i).map_or("", |s| s), 0);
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

/// Returns the name of the actor, clients or servers with the IDs `lanes`. The name of a server
/// includes the last word of its group's name, as in `servers 3 4 (100)`.
fn subject(trace: &Trace, lanes: &[Server]) -> String {
    if let Some(actor) = trace.actors.get(lanes[0]) {
        return actor.clone();
    }
    let is_client = |lane: &Server| trace.clients > 0 && *lane >= trace.servers;
    let mut lanes = lanes.to_vec();
    lanes.sort_unstable();
    let (clients, servers): (Vec<Server>, Vec<Server>) = lanes.into_iter().partition(is_client);
    let groups = servers.chunk_by(|a, b| trace.group_name(*a) == trace.group_name(*b));
    let mut names: Vec<String> = groups
        .map(|group| match trace.group_name(group[0]).rsplit(' ').next() {
            Some("") | None => name_lanes("server", group),
            Some(tag) => format!("{} ({tag})", name_lanes("server", group)),
        })
        .collect();
    names.extend((!clients.is_empty()).then(|| name_lanes("client", &clients)));
    names.join(", ")
}

/// Formats a list of servers or clients, such as `servers 0 1`.
fn name_lanes(noun: &str, ids: &[Server]) -> String {
    let plural = if ids.len() > 1 { "s" } else { "" };
    format!("{noun}{plural} {}", format_servers(ids))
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
