// SPDX-License-Identifier: Apache-2.0
/**
 * One node of a quorum: the requests to it, its health, its background checks and its missed releases. The rules and the events that all
 * nodes share are here too. Nothing in this package counts the answers of several nodes to a request.
 */
@NullMarked
package io.polylock.redlock.internal.node;

import org.jspecify.annotations.NullMarked;
