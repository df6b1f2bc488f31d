/** Services, which give the replicas of an application one name. */
@NullMarked
package io.wgfabric.core.internal.services;

import org.jspecify.annotations.NullMarked;
