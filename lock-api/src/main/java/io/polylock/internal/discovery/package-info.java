// SPDX-License-Identifier: Apache-2.0
/**
 * Finds the backend for a URL, and explains a URL that no backend opens. A new scheme or a hint for the URL of another tool belongs
 * here. Not exported.
 */
@NullMarked
package io.polylock.internal.discovery;

import org.jspecify.annotations.NullMarked;
