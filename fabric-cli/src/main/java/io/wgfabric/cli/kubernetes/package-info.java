/** The sidecar of the Helm chart, which keeps join tokens and credentials in Kubernetes Secrets. */
@NullMarked
package io.wgfabric.cli.kubernetes;

import org.jspecify.annotations.NullMarked;
