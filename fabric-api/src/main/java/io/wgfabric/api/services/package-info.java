/** Services, which give the replicas of an application one name. */
@NullMarked
package io.wgfabric.api.services;

import org.jspecify.annotations.NullMarked;
