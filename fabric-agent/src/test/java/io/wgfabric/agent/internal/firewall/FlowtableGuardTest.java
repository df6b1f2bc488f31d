package io.wgfabric.agent.internal.firewall;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests failing deletions, which a real kernel produces only in a race. A script answers in place of the programs. */
@Tag("host")
class FlowtableGuardTest {
    private static final PacketFilter.Config DENY_ALL =
            PacketFilterTest.config(List.of(Address.parse("100.64.0.1")), List.of(), List.of());

    @TempDir
    private Path directory;

    /** Returns the guard of a host with one denied connection, whose first deletions fail. */
    private FlowtableGuard guard(int failures) throws IOException {
        Path script = Files.writeString(directory.resolve("programs"), """
                cd "${0%%/*}" && touch deletions
                case "$*" in
                  'nft '*' list flowtables') echo '{"nftables": [{"flowtable": {"name": "fast"}}]}' ;;
                  'conntrack -L -f ipv4 '*) [ -e deleted ] || echo 'tcp 6 src=100.64.0.2 dst=10.1.0.5 sport=4000' \\
                    'dport=80 src=10.1.0.5 dst=100.64.0.2 sport=80 dport=4000 [OFFLOAD] mark=268435456 use=2' ;;
                  'conntrack -D '*)
                    echo >>deletions
                    [ "$(wc -l <deletions)" -gt %d ] || { echo 'Operation failed' >&2; exit 1; }
                    touch deleted ;;
                esac
                """.formatted(failures));
        return new FlowtableGuard(new NftablesFirewall(new ProcessRunner(List.of("sh", script.toString()))));
    }

    private int deletions() throws IOException {
        return Files.readAllLines(directory.resolve("deletions")).size();
    }

    @Test
    void repeatsFailedDeletion() throws IOException {
        assertEquals("", guard(2).enforce(DENY_ALL, HostInterfaces.NONE, 0));
        assertEquals(3, deletions());
    }

    @Test
    void reportsPersistentFailureAndTriesAgainInTheNextPass() throws IOException {
        FlowtableGuard guard = guard(12);

        assertEquals(
                "cannot end denied connections in this host's flowtable: conntrack failed: Operation failed",
                guard.enforce(DENY_ALL, HostInterfaces.NONE, 0));
        assertEquals("", guard.enforce(DENY_ALL, HostInterfaces.NONE, 0));
        assertEquals(13, deletions());
    }
}
