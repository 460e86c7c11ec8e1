// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Applies those of the Java options that the start script hides which a connection to the store may need, such as a trust store. */
final class NetworkProperties {

    private static final Pattern WORD = Pattern.compile("(?:[^\\s'\"]++|'[^']*'|\"[^\"]*\")+");
    private static final Pattern QUOTED = Pattern.compile("(['\"])(.*?)\\1");
    private static final Pattern PROPERTY =
            Pattern.compile("-D((?:javax?\\.net|java\\.security|jdk\\.tls)\\.[^=]+)=(.*)");

    private NetworkProperties() {}

    static void apply() {
        // in the order of their priority
        for (String variable : List.of("_JAVA_OPTIONS", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS")) {
            String options = System.getenv().getOrDefault(CommandEnvironment.HIDDEN + variable, "");
            Matcher words = WORD.matcher(options.replaceFirst("=", ""));
            while (words.find()) {
                Matcher property =
                        PROPERTY.matcher(QUOTED.matcher(words.group()).replaceAll("$2"));
                if (property.matches()) {
                    System.getProperties().putIfAbsent(property.group(1), property.group(2));
                }
            }
        }
    }
}
