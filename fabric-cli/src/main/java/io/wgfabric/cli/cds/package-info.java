/** The training runs that record which classes go into the class data sharing (CDS) archives. */
@NullMarked
package io.wgfabric.cli.cds;

import org.jspecify.annotations.NullMarked;
