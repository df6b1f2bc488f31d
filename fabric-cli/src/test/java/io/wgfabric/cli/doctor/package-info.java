@NullMarked
package io.wgfabric.cli.doctor;

import org.jspecify.annotations.NullMarked;
