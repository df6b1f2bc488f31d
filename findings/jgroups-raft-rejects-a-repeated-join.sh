#!/usr/bin/env bash
# NO_DUPES rejects a joining member as a duplicate of itself if the member has to repeat its join request.
#
# GMS repeats the request when the response does not arrive within join_timeout. By then the coordinator has added the
# member to the view. Without NO_DUPES, it responds again. NO_DUPES compares only Raft IDs, not addresses, so connect()
# throws although no second member has that ID.
#
# Observed with jgroups-raft 1.1.4.Final and JGroups 5.5.7.Final on Java 17. The script fails if its output differs from
# the expected output below.
# Requires Maven.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat >pom.xml <<'POM'
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version><dependencies>
<dependency><groupId>org.jgroups</groupId><artifactId>jgroups</artifactId><version>5.5.7.Final</version></dependency>
<dependency><groupId>org.jgroups</groupId><artifactId>jgroups-raft</artifactId><version>1.1.4.Final</version></dependency>
</dependencies></project>
POM
mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Main.java <<'JAVA'
import java.util.*;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jgroups.*;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.*;
import org.jgroups.protocols.pbcast.*;
import org.jgroups.protocols.raft.*;
import org.jgroups.stack.Protocol;

public class Main {
    /** Stands for a coordinator whose first join response is too late. */
    static class LoseFirstJoinResponse extends Protocol {
        final AtomicBoolean lost = new AtomicBoolean();

        @Override
        public Object down(Message message) {
            GMS.GmsHeader header = message.getHeader(ClassConfigurator.getProtocolId(GMS.class));
            boolean lose = header != null && header.getType() == GMS.GmsHeader.JOIN_RSP && !lost.getAndSet(true);
            return lose ? null : down_prot.down(message);
        }
    }

    static JChannel channel(String id, boolean noDupes) throws Exception {
        List<Protocol> stack = new ArrayList<>(List.of(new SHARED_LOOPBACK(), new SHARED_LOOPBACK_PING(),
                new NAKACK2(), new UNICAST3(), new LoseFirstJoinResponse()));
        if (noDupes) stack.add(new NO_DUPES());
        stack.add(new GMS().printLocalAddress(false).setJoinTimeout(2000));
        stack.add(new RAFT().members(List.of("a", "b")).raftId(id).logClass(InMemoryLog.class.getName()));
        return new JChannel(stack).name(id);
    }

    public static void main(String[] arguments) throws Exception {
        boolean noDupes = Boolean.parseBoolean(arguments[0]);
        channel("a", noDupes).connect("finding");
        try {
            System.out.println("joined a view of " + channel("b", noDupes).connect("finding").getView().size());
        } catch (Throwable failure) {
            while (failure.getCause() != null) failure = failure.getCause();
            System.out.println(failure.toString().replaceAll(" \\(.*", ""));
        }
        System.exit(0);
    }
}
JAVA
javac -proc:none -cp 'lib/*' Main.java
{
  echo "without NO_DUPES: $(timeout 60 java -cp 'lib/*:.' Main false 2>log)"
  echo "with NO_DUPES: $(timeout 60 java -cp 'lib/*:.' Main true 2>log)"
} | tee actual
diff actual - <<'EXPECTED'
without NO_DUPES: joined a view of 2
with NO_DUPES: java.lang.SecurityException: join of b rejected as it would create a view with duplicate members
EXPECTED
echo 'reproduced'
