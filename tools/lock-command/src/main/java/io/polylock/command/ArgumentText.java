// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.nio.charset.Charset;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Refuses an argument whose bytes Java could not decode, because it would name another lock or another file. */
final class ArgumentText implements ITypeConverter<String> {

    /** The encoding of arguments, variables and file names. */
    static final Charset ENCODING = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));

    private static final int REPLACEMENT = 0xFFFD;

    static final String REMEDY =
            "has bytes that are not " + ENCODING + "; set LC_ALL to an installed locale with their encoding";

    static boolean isIntact(String text) {
        return text.indexOf(REPLACEMENT) < 0;
    }

    @Override
    public String convert(String text) {
        if (!isIntact(text)) {
            throw new TypeConversionException("it " + REMEDY);
        }
        return text;
    }
}
