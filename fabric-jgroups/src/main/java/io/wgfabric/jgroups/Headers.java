package io.wgfabric.jgroups;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.jgroups.Header;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.util.Bits;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;

/** Reads header fields for which jgroups-raft has no accessor, from the header's wire format. */
final class Headers {
    private Headers() {}

    /** Returns whether a REDIRECT header marks a forwarded write, as opposed to a read, response or member change. */
    @SuppressWarnings("EnumOrdinal")
    static boolean isWriteRequest(REDIRECT.RedirectHeader header) {
        try {
            return !header.isReadOnly() && serialize(header).readByte() == REDIRECT.RequestType.REQ.ordinal();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the term of the voter's last log entry. It is the second field of a vote response. */
    static long lastLogTerm(Header voteResponse) {
        try {
            ByteArrayDataInputStream in = serialize(voteResponse);
            Bits.readLongCompressed(in);
            return Bits.readLongCompressed(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ByteArrayDataInputStream serialize(Header header) throws IOException {
        var out = new ByteArrayDataOutputStream(header.serializedSize());
        header.writeTo(out);
        return new ByteArrayDataInputStream(out.buffer(), 0, out.position());
    }
}
