/** The commands that administer a cluster through a manager's REST API. */
@NullMarked
package io.wgfabric.cli.admin;

import org.jspecify.annotations.NullMarked;
