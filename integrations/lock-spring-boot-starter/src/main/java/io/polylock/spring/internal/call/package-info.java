// SPDX-License-Identifier: Apache-2.0
/**
 * One call of a locked method: its wait, the locks that it or its thread holds, and their release after its work. {@code BlockingCall} is
 * the usual path. It knows transactions and the fence only by the interfaces {@code Transactions} and {@code CallFence}, because the
 * application may lack their libraries.
 */
@NullMarked
package io.polylock.spring.internal.call;

import org.jspecify.annotations.NullMarked;
