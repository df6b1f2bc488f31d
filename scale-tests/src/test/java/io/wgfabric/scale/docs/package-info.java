/** Checks the documentation against the CLI: every documented command must parse, and the runbook is executed. */
@NullMarked
package io.wgfabric.scale.docs;

import org.jspecify.annotations.NullMarked;
