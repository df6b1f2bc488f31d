#!/usr/bin/env bash
# JGroups protocols send ObjectMessages even if the application sends only bytes.
#
# NAKACK2 requests retransmission with an ObjectMessage containing a SeqnoList, and STABLE sends its digest in one. An
# application that allows only byte messages, to prevent deserialization, works until a message is lost. That message is
# never retransmitted, and later ones are not delivered.
#
# Observed with JGroups 5.5.7.Final on OpenJDK 17.0.15 and 25.0.3. The script fails if its output differs from the
# expected output below.
# Requires JDK 17 or newer and Maven. Uses no network.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy \
  -Dartifact=org.jgroups:jgroups:5.5.7.Final -DoutputDirectory=. >maven.log 2>&1 || { cat maven.log; exit 1; }

cat >Lost.java <<'JAVA'
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.Receiver;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.protocols.SHARED_LOOPBACK_PING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.Protocol;

class Lost {
    static final Set<String> objects = new ConcurrentSkipListSet<>();

    /** Drops the second application message once, and optionally all ObjectMessages. */
    static class Wire extends Protocol {
        final boolean bytesOnly;
        boolean lost;

        Wire(boolean bytesOnly) {
            this.bytesOnly = bytesOnly;
        }

        @Override
        public Object down(Message message) {
            if (message instanceof ObjectMessage object) {
                objects.add(object.getObject().getClass().getSimpleName());
                return bytesOnly ? null : down_prot.down(message);
            }
            if (!lost && message instanceof BytesMessage && message.getLength() == 1 && message.getArray()[0] == 2) {
                lost = true;
                return null;
            }
            return down_prot.down(message);
        }
    }

    static JChannel channel(boolean bytesOnly) throws Exception {
        return new JChannel(
                new SHARED_LOOPBACK(),
                new SHARED_LOOPBACK_PING(),
                new Wire(bytesOnly),
                new NAKACK2(),
                new UNICAST3(),
                new STABLE().setDesiredAverageGossip(300),
                new GMS().printLocalAddress(false));
    }

    static String received(boolean bytesOnly) throws Exception {
        List<Byte> received = new CopyOnWriteArrayList<>();
        try (JChannel a = channel(bytesOnly); JChannel b = channel(bytesOnly)) {
            b.setReceiver(new Receiver() {
                @Override
                public void receive(Message message) {
                    received.add(message.getArray()[message.getOffset()]);
                }
            });
            a.connect("group" + bytesOnly);
            b.connect("group" + bytesOnly);
            for (byte number = 1; number <= 3; number++) {
                a.send(new BytesMessage(null, new byte[] {number}));
            }
            long end = System.nanoTime() + 5_000_000_000L;
            while (received.size() < 3 && System.nanoTime() < end) {
                Thread.sleep(20);
            }
            Thread.sleep(1_500);
        }
        return received.toString();
    }

    public static void main(String[] arguments) throws Exception {
        System.out.println("all messages allowed: " + received(false));
        System.out.println("object types sent: " + objects);
        System.out.println("only bytes allowed: " + received(true));
        System.exit(0);
    }
}
JAVA
java -Djava.net.preferIPv4Stack=true -cp 'jgroups-5.5.7.Final.jar' Lost.java 2>java.log | tee actual

diff - actual <<'EXPECTED'
all messages allowed: [1, 2, 3]
object types sent: [MutableDigest, SeqnoList]
only bytes allowed: [1]
EXPECTED
