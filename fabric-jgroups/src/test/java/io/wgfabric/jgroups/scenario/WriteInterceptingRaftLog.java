package io.wgfabric.jgroups.scenario;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.ObjLongConsumer;
import org.jgroups.Address;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jspecify.annotations.Nullable;

/** Wraps a jgroups-raft log and calls an interceptor before every disk write. */
final class WriteInterceptingRaftLog implements Log {

    /** Called before each disk write; throwing an exception prevents the write. */
    interface WriteInterceptor {
        void beforeWrite();

        void beforeAppend();
    }

    private final Log delegate;
    private final WriteInterceptor interceptor;

    WriteInterceptingRaftLog(Log delegate, WriteInterceptor interceptor) {
        this.delegate = delegate;
        this.interceptor = interceptor;
    }

    @Override
    public void init(String name, Map<String, String> args) throws Exception {
        delegate.init(name, args);
    }

    @Override
    public Log useFsync(boolean use) {
        delegate.useFsync(use);
        return this;
    }

    @Override
    public boolean useFsync() {
        return delegate.useFsync();
    }

    @Override
    public void close() throws IOException {
        delegate.close();
    }

    @Override
    public void delete() throws Exception {
        delegate.delete();
    }

    @Override
    public long currentTerm() {
        return delegate.currentTerm();
    }

    @Override
    public Log currentTerm(long term) {
        interceptor.beforeWrite();
        delegate.currentTerm(term);
        return this;
    }

    @Override
    public @Nullable Address votedFor() {
        return delegate.votedFor();
    }

    @Override
    public Log votedFor(@Nullable Address member) {
        interceptor.beforeWrite();
        delegate.votedFor(member);
        return this;
    }

    @Override
    public long commitIndex() {
        return delegate.commitIndex();
    }

    @Override
    public Log commitIndex(long index) {
        interceptor.beforeWrite();
        delegate.commitIndex(index);
        return this;
    }

    @Override
    public long firstAppended() {
        return delegate.firstAppended();
    }

    @Override
    public long lastAppended() {
        return delegate.lastAppended();
    }

    @Override
    public void setSnapshot(ByteBuffer snapshot) {
        interceptor.beforeWrite();
        delegate.setSnapshot(snapshot);
    }

    @Override
    public @Nullable ByteBuffer getSnapshot() {
        return delegate.getSnapshot();
    }

    @Override
    public long append(long index, LogEntries entries) {
        interceptor.beforeAppend();
        interceptor.beforeWrite();
        return delegate.append(index, entries);
    }

    @Override
    public @Nullable LogEntry get(long index) {
        return delegate.get(index);
    }

    @Override
    public void truncate(long index) {
        interceptor.beforeWrite();
        delegate.truncate(index);
    }

    @Override
    public void reinitializeTo(long index, LogEntry entry) throws Exception {
        interceptor.beforeWrite();
        delegate.reinitializeTo(index, entry);
    }

    @Override
    public void deleteAllEntriesStartingFrom(long index) {
        interceptor.beforeWrite();
        delegate.deleteAllEntriesStartingFrom(index);
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> function, long from, long to) {
        delegate.forEach(function, from, to);
    }

    @Override
    public void forEach(ObjLongConsumer<LogEntry> function) {
        delegate.forEach(function);
    }

    @Override
    public long sizeInBytes() {
        return delegate.sizeInBytes();
    }
}
