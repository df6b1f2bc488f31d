package io.wgfabric.scale.bench.member;

/** The replication engine that a benchmark member runs. The member's JVM receives it as a system property. */
public enum BenchmarkEngine {
    BUILT_IN("built-in engine"),
    JGROUPS("jgroups-raft engine");

    /** The secret that the members of a benchmark cluster share. It protects nothing. */
    public static final String SECRET = "only this run has ever seen this cluster";

    private static final String PROPERTY = "bench.engine";

    private final String label;

    BenchmarkEngine(String label) {
        this.label = label;
    }

    /** Returns the engine that this process was started with. */
    public static BenchmarkEngine current() {
        return valueOf(System.getProperty(PROPERTY, BUILT_IN.name()));
    }

    public String jvmOption() {
        return "-D" + PROPERTY + "=" + name();
    }

    /** Returns the name of the engine in result tables. */
    public String label() {
        return label;
    }
}
