/** Terminal input and output: tables, JSON, YAML, colors and prompts. */
@NullMarked
package io.wgfabric.cli.output;

import org.jspecify.annotations.NullMarked;
