#!/usr/bin/env bash
# On the module path, JGroups cannot create a channel with the protocols of jgroups-raft unless the JVM opens two of
# their packages. JGroups uses reflection on them, and the module descriptor of jgroups-raft does not allow it.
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
<dependency><groupId>io.mashona</groupId><artifactId>mashona-logwriting</artifactId><version>1.1.0</version></dependency>
</dependencies></project>
POM
mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Main.java <<'JAVA'
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.protocols.*;
import org.jgroups.protocols.pbcast.*;
import org.jgroups.protocols.raft.*;

public class Main {
    public static void main(String[] arguments) throws Exception {
        try (JChannel channel = new JChannel(new SHARED_LOOPBACK(), new SHARED_LOOPBACK_PING(), new NAKACK2(),
                new UNICAST3(), new GMS().printLocalAddress(false), new ELECTION2(),
                new RAFT().members(List.of("a")).raftId("a").logClass(InMemoryLog.class.getName()), new REDIRECT())) {
            channel.connect("finding");
            System.out.println("connected");
        } catch (Throwable failure) {
            while (failure.getCause() != null) failure = failure.getCause();
            System.out.println(failure.getClass().getSimpleName());
        }
        System.exit(0);
    }
}
JAVA
javac -proc:none -cp 'lib/*' Main.java
raft=--add-opens=org.jgroups.raft/org.jgroups.protocols.raft=org.jgroups
election=--add-opens=org.jgroups.raft/org.jgroups.protocols.raft.election=org.jgroups
on_module_path() { java -p lib --add-modules org.jgroups.raft "$@" -cp . Main 2>log; }
{
  echo "class path: $(java -cp 'lib/*:.' Main 2>log)"
  echo "module path: $(on_module_path)"
  echo "with protocols.raft opened: $(on_module_path "$raft")"
  echo "with protocols.raft.election opened too: $(on_module_path "$raft" "$election")"
} | tee actual
diff actual - <<'EXPECTED'
class path: connected
module path: IllegalAccessException
with protocols.raft opened: IllegalAccessException
with protocols.raft.election opened too: connected
EXPECTED
echo 'reproduced'
