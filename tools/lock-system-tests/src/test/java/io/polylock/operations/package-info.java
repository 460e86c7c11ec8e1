// SPDX-License-Identifier: Apache-2.0
/**
 * The test of operations. A {@link io.polylock.operations.Row} names a deployment of real servers, a procedure from the manual of
 * their vendor, and the expected result. A {@link io.polylock.operations.Trial} runs the procedure while managers with default options
 * use the servers. The rows are also the table in docs/development/failovers.md.
 */
package io.polylock.operations;
