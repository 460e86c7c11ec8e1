// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import java.util.List;
import org.junit.jupiter.api.DynamicTest;

/** Tests in Kotlin, which JUnit cannot discover because a test compiles them. */
public interface KotlinTests {

    /** Returns the tests. */
    List<DynamicTest> tests();

    /** Stops what the tests share. */
    void close();
}
