package io.wgfabric.cli.output;

/** The formats that {@code --output} accepts. */
enum OutputFormat {
    TABLE,
    /** A table with additional columns, if the command has any. It may be wider than the terminal. */
    WIDE,
    JSON,
    YAML
}
