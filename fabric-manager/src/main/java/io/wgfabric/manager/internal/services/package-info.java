/** Services, which give the replicas of an application one name. */
@NullMarked
package io.wgfabric.manager.internal.services;

import org.jspecify.annotations.NullMarked;
