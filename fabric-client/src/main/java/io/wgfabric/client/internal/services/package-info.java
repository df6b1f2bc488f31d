/** Services, which give the replicas of an application one name. */
@NullMarked
package io.wgfabric.client.internal.services;

import org.jspecify.annotations.NullMarked;
