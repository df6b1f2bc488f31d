/**
 * Scripted failure scenarios that expose common Raft bugs. All 21 run against this project's implementation and against
 * upstream jgroups-raft 1.1.4. Upstream runs with its own classes, file log and fsync. {@code -Dfabric.raft=stock} runs
 * the scenarios against upstream, where many fail; {@link io.wgfabric.raft.scenario.JGroupsRaftKnownBugsTest}
 * asserts in every build that they do, and how. This project's implementation passes all of them.
 *
 * <p>The prefix "s" marks a scenario, and "t" a further pitfall that no scenario covers. The upstream results are:
 * <table> <caption>Scenario results for upstream jgroups-raft</caption> <tr><th>s01</th><td>Fails: two leaders in a
 * term, one acknowledges writes alone, and states diverge. The quorum size is not recomputed from the
 * snapshot.</td></tr> <tr><th>s02</th><td>Passes: without a snapshot, replaying the log yields the correct quorum
 * size.</td></tr> <tr><th>s03</th><td>Fails: two leaders in a term. The term of a vote is not checked.</td></tr>
 * <tr><th>s04</th><td>Fails: an acknowledged command is lost. Votes and entries are handled on different
 * threads.</td></tr> <tr><th>s05</th><td>Fails: two leaders in a term. An old entry lowers the persisted term. The vote
 * is also never synced, but showing that requires a power loss rather than a kill.</td></tr> <tr><th>s06</th><td>Fails:
 * an acknowledged command is overwritten. Votes are counted against the coordinator's member list, and the winner
 * checks the size of its view, which includes learners.</td></tr> <tr><th>s07</th><td>Fails: states diverge. Responses
 * report the end of the log, and heartbeats commit.</td></tr> <tr><th>s08</th><td>Fails: an acknowledged command is
 * lost. Only the first entry of a batch is compared.</td></tr> <tr><th>s09</th><td>Fails: states diverge because of the
 * empty append sent for a read. No upstream leader could be made to send an entry below the suffix together with a
 * commit index above it.</td></tr> <tr><th>s10</th><td>Fails: an acknowledged command is lost. Responses report the end
 * of the log.</td></tr> <tr><th>s11</th><td>Fails: a follower deletes acknowledged entries. This alone loses no data,
 * because another quorum stores them.</td></tr> <tr><th>s12</th><td>Fails: an acknowledged command is lost. A snapshot
 * is accepted at any index.</td></tr> <tr><th>s13</th><td>Fails: states diverge. A newer state is paired with an older
 * log, so entries are applied twice.</td></tr> <tr><th>s14</th><td>Fails: a command is acknowledged with two of four
 * voters.</td></tr> <tr><th>s15</th><td>Fails: an acknowledged command is lost, and states diverge. A membership change
 * takes effect only when committed, and a second change does not wait for the first.</td></tr>
 * <tr><th>s16</th><td>Fails: the last voter waits for the member that left.</td></tr> <tr><th>s17</th><td>Fails: no
 * progress. A message with a stale term gets no response, and only view changes start elections.</td></tr>
 * <tr><th>s18</th><td>Fails twice: a partial write counts as stored, so states diverge after a restart; and a leader
 * that cannot write stays leader, so nothing is acknowledged.</td></tr> <tr><th>s19</th><td>Fails: the old leader
 * acknowledges writes alone and serves a stale read.</td></tr> <tr><th>s20</th><td>Fails: a forwarded request never
 * completes.</td></tr> <tr><th>s21</th><td>Random schedules; see {@code io.wgfabric.simulation.simulator}. Not run
 * against upstream.</td></tr> <tr><th>t01</th><td>Fails: a read without a quorum acknowledges the preceding writes,
 * which are then lost.</td></tr> <tr><th>t02</th><td>Fails: acknowledged commands are lost. The log is empty after a
 * snapshot installation and a restart.</td></tr> <tr><th>t06</th><td>Fails: a learner receives nothing while the leader
 * is busy.</td></tr> </table>
 *
 * <p>These tests do not distinguish a process kill from a power loss. The test delivers upstream's views, and a voting
 * round ends as soon as all messages have been delivered; the code that upstream's threads run is unchanged.
 */
@NullMarked
package io.wgfabric.raft.scenario;

import org.jspecify.annotations.NullMarked;
