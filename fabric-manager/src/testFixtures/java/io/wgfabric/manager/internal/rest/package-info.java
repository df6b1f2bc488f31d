@NullMarked
package io.wgfabric.manager.internal.rest;

import org.jspecify.annotations.NullMarked;
