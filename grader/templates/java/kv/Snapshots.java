/**
 * The messages of snapshots (§7, Figure 13). The rest is to be written in {@code Raft}:
 *
 * <ul>
 *   <li>Override {@code onSnapshot(int index, String data)}. Unless the server has a later
 *       snapshot, it saves this one with the term of the entry at that index, and discards the log
 *       up to there.
 *   <li>A leader sends its snapshot to a follower that needs entries which are discarded. The
 *       answer counts as a success up to that index.
 *   <li>Serve "Raft.InstallSnapshot". Treat term and timer as for an AppendEntries. Ignore a
 *       snapshot that ends at or before the last applied index. Otherwise save it, keep the entries
 *       after it only if the log matches it, and hand it to the state machine with {@code restore}.
 *   <li>After a restart, {@code onBegin} calls {@code restore} with the saved snapshot, before it
 *       applies any command. All up to the index of a restored snapshot counts as committed and
 *       applied.
 *   <li>An AppendEntries may begin before the snapshot's index. Those entries are committed, so
 *       they match: skip them, and go on with the rest.
 * </ul>
 */
final class Snapshots {
    record Install(
            int term, int leaderId, int lastIncludedIndex, int lastIncludedTerm, String data) {}

    record InstallReply(int term) {}

    private Snapshots() {}
}
