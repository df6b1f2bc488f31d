package io.wgfabric.peer;

/**
 * Keeps SLF4J from warning about a missing provider in an application that has it only because the peer's dependencies do.
 * The peer itself logs through {@link System.Logger}, and a library must not bring a provider.
 */
final class Slf4jWarningFilter {
    private static final String VERBOSITY = "slf4j.internal.verbosity";
    private static final String PROVIDERS = "META-INF/services/org.slf4j.spi.SLF4JServiceProvider";

    private Slf4jWarningFilter() {}

    /** Has no effect if the application has a provider, has set the verbosity, or has already seen the warning. */
    static void install() {
        ClassLoader loader = Slf4jWarningFilter.class.getClassLoader();
        if (System.getProperty(VERBOSITY) != null || loader.getResource(PROVIDERS) != null) {
            return;
        }
        System.setProperty(VERBOSITY, "ERROR");
        try {
            // This class reads the property once, when it is initialized.
            Class.forName("org.slf4j.helpers.Reporter", true, loader);
        } catch (ClassNotFoundException e) {
            // The application has chosen an older SLF4J, which has no such setting.
        } finally {
            System.clearProperty(VERBOSITY);
        }
    }
}
