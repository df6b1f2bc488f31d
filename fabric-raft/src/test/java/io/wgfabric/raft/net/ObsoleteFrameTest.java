package io.wgfabric.raft.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.core.log.contract.CommandRecordingReplica;
import io.wgfabric.raft.LoopbackRaftClusterConfig;
import io.wgfabric.raft.RaftReplicatedLog;
import io.wgfabric.raft.node.RaftFrame;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an older manager, which still sends frames of type 6, stays connected during a rolling upgrade. */
@Tag("integration")
class ObsoleteFrameTest {

    @Test
    void obsoleteFrameIsIgnoredAndConnectionStaysOpen(@TempDir Path directory) throws Exception {
        LoopbackRaftClusterConfig config = LoopbackRaftClusterConfig.allocate("upgrade");
        CompletableFuture<Byte> firstDatagram = new CompletableFuture<>();
        try (RaftReplicatedLog log = config.newLog("b", directory);
                Socket socket = new Socket()) {
            log.onBroadcast((from, datagram) -> firstDatagram.complete(datagram[0]));
            log.start(new CommandRecordingReplica());
            socket.connect(config.addresses().get(1));
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
            int port = config.addresses().get(0).getPort();

            write(out, 1, new RaftMemberHandshake(config.cluster(), "a", 1, 0, "127.0.0.1", port).encode());
            write(out, 6, RaftFrame.encode(new RaftFrame.Datagram(new byte[] {6})));
            write(out, 5, RaftFrame.encode(new RaftFrame.Datagram(new byte[] {5})));
            out.flush();

            assertEquals((byte) 5, firstDatagram.get(30, TimeUnit.SECONDS));
            assertEquals(0, log.rejectedMessageCount());
        }
    }

    private static void write(DataOutputStream out, int type, byte[] payload) throws IOException {
        out.writeInt(1 + payload.length);
        out.writeByte(type);
        out.write(payload);
    }
}
