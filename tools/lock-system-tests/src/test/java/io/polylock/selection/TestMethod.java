// SPDX-License-Identifier: Apache-2.0
package io.polylock.selection;

import java.util.List;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.tagexpression.TagExpression;

/**
 * A test method that JUnit has discovered.
 *
 * @param testClass the top-level class that runs the method, which may have inherited it
 * @param name the name of the method
 * @param tags its tags in alphabetical order, including those of its classes
 */
record TestMethod(String testClass, String name, List<String> tags) {

    static TestMethod parse(String line) {
        List<String> words = List.of(line.split(" ", -1));
        return new TestMethod(words.get(0), words.get(1), words.subList(2, words.size()));
    }

    boolean isSelectedBy(String expression) {
        return TagExpression.parseFrom(expression)
                .tagExpressionOrThrow(IllegalArgumentException::new)
                .evaluate(tags.stream().map(TestTag::create).toList());
    }

    /** The line that {@link #parse} reads. */
    @Override
    public String toString() {
        return (testClass + " " + name + " " + String.join(" ", tags)).strip();
    }
}
