package io.wgfabric.raft.scenario;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The state machine of one scenario member, which records the applied commands in order. */
final class RecordingStateMachine {
    private final String memberId;
    private final RaftInvariantChecker checker;
    private final List<String> commands = new ArrayList<>();

    RecordingStateMachine(String memberId, RaftInvariantChecker checker) {
        this.memberId = memberId;
        this.checker = checker;
    }

    void apply(String command) {
        checker.onApplied(memberId, commands.size(), command);
        commands.add(command);
    }

    List<String> commands() {
        return List.copyOf(commands);
    }

    void writeTo(DataOutput out) throws IOException {
        out.writeInt(commands.size());
        for (String command : commands) {
            out.writeUTF(command);
        }
    }

    void readFrom(DataInput in) throws IOException {
        commands.clear();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            apply(in.readUTF());
        }
    }
}
