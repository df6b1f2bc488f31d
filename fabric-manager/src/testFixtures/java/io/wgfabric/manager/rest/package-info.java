@NullMarked
package io.wgfabric.manager.rest;

import org.jspecify.annotations.NullMarked;
