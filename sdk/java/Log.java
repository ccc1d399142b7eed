import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import lab.Server;

/**
 * A server's log: a snapshot, and the entries after it. The first entry of all has the index 1, and
 * each is saved under its index.
 */
final class Log {
    /** A command, and the term in which a leader received it. */
    record Entry(int term, Object command) {}

    /** It stands for all entries up to {@code index}, the last of which has {@code term} (§7). */
    record Snapshot(int index, int term, String data) {}

    private final Server server;
    private final List<Entry> entries = new ArrayList<>();
    private Snapshot snapshot;

    /** The log that earlier lives of the server have saved. */
    Log(Server server) {
        this.server = server;
        snapshot = server.load("snapshot", Snapshot.class).orElse(new Snapshot(0, 0, null));
        for (var entry = loadNext(); entry.isPresent(); entry = loadNext()) {
            entries.add(entry.get());
        }
    }

    private Optional<Entry> loadNext() {
        return server.load(String.valueOf(lastIndex() + 1), Entry.class);
    }

    Snapshot snapshot() {
        return snapshot;
    }

    int lastIndex() {
        return snapshot.index() + entries.size();
    }

    int lastTerm() {
        return termAt(lastIndex());
    }

    /** Term of the entry at an index; for all in the snapshot, that of its last. */
    int termAt(int index) {
        return index <= snapshot.index() ? snapshot.term() : at(index).term();
    }

    Object commandAt(int index) {
        return at(index).command();
    }

    private Entry at(int index) {
        return entries.get(index - snapshot.index() - 1);
    }

    /** The entries after an index, but no more than {@code most}. */
    List<Entry> after(int index, int most) {
        int first = index - snapshot.index();
        return List.copyOf(entries.subList(first, Math.min(first + most, entries.size())));
    }

    void append(Entry entry) {
        entries.add(entry);
        server.save(String.valueOf(lastIndex()), entry);
    }

    /** First index of the term that the entry at this index has. */
    int firstOfTermAt(int index) {
        int first = index;
        while (first - 1 > snapshot.index() && termAt(first - 1) == termAt(index)) {
            first--;
        }
        return first;
    }

    /**
     * Stores entries after the index {@code before}. Those that are there already stay, and so does
     * what follows them: only a conflict proves that to be wrong.
     */
    void store(int before, List<Entry> received) {
        int index = before;
        for (var entry : received) {
            index++;
            if (index > snapshot.index() && index <= lastIndex() && termAt(index) != entry.term()) {
                truncate(index);
            }
            if (index > lastIndex()) {
                append(entry);
            }
        }
    }

    /** Replaces the log up to a later snapshot. What follows stays if the log matches it. */
    void compact(Snapshot next) {
        if (next.index() > lastIndex() || termAt(next.index()) != next.term()) {
            truncate(snapshot.index() + 1);
        }
        int discarded = Math.min(next.index() - snapshot.index(), entries.size());
        for (int i = 1; i <= discarded; i++) {
            server.save(String.valueOf(snapshot.index() + i), null);
        }
        entries.subList(0, discarded).clear();
        snapshot = next;
        server.save("snapshot", next);
    }

    /** Removes all entries from an index on. */
    private void truncate(int first) {
        while (lastIndex() >= first) {
            server.save(String.valueOf(lastIndex()), null);
            entries.remove(entries.size() - 1);
        }
    }
}
