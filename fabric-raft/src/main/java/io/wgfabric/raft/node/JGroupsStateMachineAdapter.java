package io.wgfabric.raft.node;

import io.wgfabric.core.log.ReplicatedStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.util.function.Supplier;
import org.jgroups.raft.StateMachine;

/**
 * A {@link ReplicatedStateMachine} that delegates to a jgroups-raft state machine. An exception from the delegate halts
 * the member; upstream jgroups-raft reports it and continues, which lets the replica diverge permanently.
 */
public final class JGroupsStateMachineAdapter implements ReplicatedStateMachine {
    private static final System.Logger LOG = System.getLogger(JGroupsStateMachineAdapter.class.getName());

    /** A placeholder for a null state machine result. The replicated log requires a byte array. */
    static final byte[] NULL_RESULT = {};

    private final StateMachine machine;

    public JGroupsStateMachineAdapter(StateMachine machine) {
        this.machine = machine;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        try {
            byte[] result = machine.apply(command, 0, command.length, true);
            return result == null ? NULL_RESULT : result;
        } catch (Exception e) {
            throw new IllegalStateException("state machine failed to apply index " + index + ": " + e.getMessage(), e);
        }
    }

    /** Serializes the state immediately. This cannot be deferred, because the next command will modify the state. */
    @Override
    public Supplier<byte[]> snapshot() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            machine.writeContentTo(out);
        } catch (Exception e) {
            throw new IllegalStateException("state machine failed to write a snapshot: " + e.getMessage(), e);
        }
        return bytes::toByteArray;
    }

    @Override
    public void restore(byte[] snapshot) {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(snapshot))) {
            machine.readContentFrom(in);
        } catch (Exception e) {
            throw new IllegalStateException("state machine failed to restore a snapshot: " + e.getMessage(), e);
        }
    }

    @Override
    public void onHalt(Throwable cause) {
        String type = machine.getClass().getName();
        LOG.log(
                System.Logger.Level.ERROR,
                "Raft halted after a fatal error; state machine {0} will receive no more commands",
                type);
    }
}
