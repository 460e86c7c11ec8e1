// SPDX-License-Identifier: Apache-2.0
/**
 * Sends requests to the backend, with or without blocking, and limits those in flight for each server. It knows no leases and no
 * calls. A change in how the engine uses a feature of backends, or in how many requests may run, belongs here. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.request;

import org.jspecify.annotations.NullMarked;
