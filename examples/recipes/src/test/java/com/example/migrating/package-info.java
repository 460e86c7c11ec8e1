// SPDX-License-Identifier: Apache-2.0
/** Each old library of docs/migrating.md beside Polylock. */
@NullMarked
package com.example.migrating;

import org.jspecify.annotations.NullMarked;
