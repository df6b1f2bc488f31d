package io.wgfabric.core.internal.log.contract;

import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A replica that records every command and returns the number applied so far. Safe to read from any thread. */
public final class CommandRecordingReplica implements ReplicatedStateMachine {
    private final List<String> commands = new ArrayList<>();
    private @Nullable Throwable haltCause;
    private int restoreCount;
    private volatile @Nullable RuntimeException failure;
    private volatile BinaryOperator<String> validator = (proposer, command) -> command;

    @Override
    public synchronized byte[] apply(long index, byte[] command) {
        RuntimeException exception = failure;
        if (exception != null) {
            throw exception;
        }
        commands.add(new String(command, StandardCharsets.UTF_8));
        return Integer.toString(commands.size()).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public byte[] onProposal(String member, byte[] command) {
        return validator
                .apply(member, new String(command, StandardCharsets.UTF_8))
                .getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public synchronized Supplier<byte[]> snapshot() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        try {
            out.writeInt(commands.size());
            for (String command : commands) {
                out.writeUTF(command);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes::toByteArray;
    }

    @Override
    public synchronized void restore(byte[] snapshot) {
        commands.clear();
        restoreCount++;
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(snapshot));
        try {
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                commands.add(in.readUTF());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public synchronized void onHalt(Throwable cause) {
        haltCause = cause;
    }

    public synchronized List<String> commands() {
        return List.copyOf(commands);
    }

    public synchronized int size() {
        return commands.size();
    }

    public synchronized int restoreCount() {
        return restoreCount;
    }

    public synchronized @Nullable Throwable haltCause() {
        return haltCause;
    }

    /** Sets the function that maps the proposer and text of a forwarded command to the text that is appended. */
    public void validateWith(BinaryOperator<String> newValidator) {
        validator = newValidator;
    }

    /** Makes every subsequent command throw this exception. */
    public void failWith(RuntimeException exception) {
        failure = exception;
    }
}
