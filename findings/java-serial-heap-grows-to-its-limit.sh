#!/usr/bin/env bash
# The serial collector of Java 25 runs no full collection until the heap has reached its limit.
#
# A daemon that starts with a small heap and a high limit therefore fills its limit with garbage.
# MinHeapFreeRatio and MaxHeapFreeRatio do not help, because only a full collection applies them.
#
# Observed with Temurin 25.0.3 (a heap of 388 MiB), for 8 MiB of live data. The script
# fails if its output differs from the expected output below.
# Requires JDK 25.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >Garbage.java <<'JAVA'
import java.lang.management.ManagementFactory;

public class Garbage {
    public static void main(String[] arguments) {
        byte[][] live = new byte[8192][];
        for (int i = 0; i < 400_000; i++) {
            live[i % live.length] = new byte[1000];
        }
        long mib = Runtime.getRuntime().totalMemory() >> 20;
        boolean collected = ManagementFactory.getGarbageCollectorMXBeans().stream()
                .anyMatch(bean -> bean.getName().equals("MarkSweepCompact") && bean.getCollectionCount() > 0);
        System.out.printf("Java %d: heap %s, %s%n", Runtime.version().feature(),
                mib < 32 ? "below 32 MiB" : mib > 300 ? "above 300 MiB" : mib + " MiB",
                collected ? "full collections" : "no full collection");
    }
}
JAVA
javac Garbage.java

java -XX:+UseSerialGC -Xms12m -Xmn2m -Xmx2g -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=20 Garbage | tee actual

diff - actual <<'EXPECTED'
Java 25: heap above 300 MiB, no full collection
EXPECTED
