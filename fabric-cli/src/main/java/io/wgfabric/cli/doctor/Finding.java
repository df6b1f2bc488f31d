package io.wgfabric.cli.doctor;

/** The result of one diagnostic check. The remedy is a suggested fix, or empty if none is needed. */
public record Finding(String check, Severity severity, String message, String remedy) {

    public enum Severity {
        OK("ok"),
        /** The checked item works now, but may fail soon. */
        WARNING("warn"),
        FAILED("FAILED");

        private final String label;

        Severity(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }

    static Finding ok(String check, String message) {
        return new Finding(check, Severity.OK, message, "");
    }

    static Finding warning(String check, String message, String remedy) {
        return new Finding(check, Severity.WARNING, message, remedy);
    }

    static Finding failed(String check, String message, String remedy) {
        return new Finding(check, Severity.FAILED, message, remedy);
    }

    public String summary() {
        return remedy.isEmpty() ? message : message + ": " + remedy;
    }
}
