// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.io.File;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ParameterException;

/** Tells the user of a command where the jar of a JDBC driver belongs. The message of lock-jdbc is for a build file. */
public final class MissingDriver {

    private static final Pattern OF_LIBRARY = Pattern.compile("the driver .* is not on the class path; add (\\S+)");

    private MissingDriver() {}

    /** Returns an error that names the directory if this error is about a missing driver, and otherwise the same error. */
    public static ParameterException explain(ParameterException error) {
        Matcher missing = OF_LIBRARY.matcher(String.valueOf(error.getMessage()));
        if (!missing.matches()) {
            return error;
        }
        return new ParameterException(
                error.getCommandLine(),
                "the driver for this jdbc URL is missing: put the jar of " + missing.group(1)
                        + " from Maven Central into the directory " + directory(),
                error);
    }

    /** The start script sets the property. Without the script, no directory is on the class path. */
    private static String directory() {
        return Optional.ofNullable(System.getProperty("polylock.drivers"))
                .map(name -> new File(name).getAbsolutePath())
                .orElse("drivers next to the script polylock, and start that script");
    }
}
