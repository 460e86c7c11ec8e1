// SPDX-License-Identifier: Apache-2.0
/** Shows, lists and revokes the locks of a quorum, from the holders that its nodes report. */
@NullMarked
package io.polylock.redlock.internal.inspection;

import org.jspecify.annotations.NullMarked;
