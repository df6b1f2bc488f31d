/** Services, which give the replicas of an application one name. */
@NullMarked
package io.wgfabric.cli.services;

import org.jspecify.annotations.NullMarked;
