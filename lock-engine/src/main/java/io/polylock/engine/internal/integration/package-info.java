// SPDX-License-Identifier: Apache-2.0
/** What the integrations of this project share with the engine and with each other. Not an API. */
@NullMarked
package io.polylock.engine.internal.integration;

import org.jspecify.annotations.NullMarked;
