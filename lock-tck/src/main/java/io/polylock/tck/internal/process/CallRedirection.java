// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Redirects the calls of static methods to the methods with the same names in another class. It changes only the constant pool of a
 * class file (JVM specification, section 4.4), so it needs no bytecode library.
 *
 * @param methods the methods, each as {@code java/lang/System.currentTimeMillis}
 * @param target the class that receives the calls, in the same notation
 */
record CallRedirection(List<String> methods, String target) {

    private static final int POOL_COUNT_POSITION = 8;

    private static final byte UTF8 = 1;
    private static final byte LONG = 5;
    private static final byte DOUBLE = 6;
    private static final byte CLASS = 7;
    private static final byte STRING = 8;
    private static final byte METHOD = 10;
    private static final byte METHOD_HANDLE = 15;
    private static final byte METHOD_TYPE = 16;
    private static final byte MODULE = 19;
    private static final byte PACKAGE = 20;

    /** Returns the changed class file; empty if the class calls none of the methods. */
    Optional<byte[]> applyTo(byte[] classFile) {
        ByteBuffer file = ByteBuffer.wrap(classFile);
        int[] positions = positionsOfConstants(file);
        int count = positions.length - 1;
        Optional<ByteBuffer> changed = Optional.empty();
        for (int index = 1; index < count; index++) {
            int position = positions[index];
            if (file.get(position) == METHOD && methods.contains(methodAt(file, positions, position))) {
                if (changed.isEmpty()) {
                    changed = Optional.of(withTarget(classFile, count, positions[count]));
                }
                changed.get().putChar(position + 1, (char) (count + 1));
            }
        }
        return changed.isPresent() ? Optional.of(changed.get().array()) : Optional.empty();
    }

    /** Returns the position of each constant by its index, followed by the end of the pool. An unused index has position 0. */
    private static int[] positionsOfConstants(ByteBuffer file) {
        int count = file.getChar(POOL_COUNT_POSITION);
        int[] positions = new int[count + 1];
        int position = POOL_COUNT_POSITION + 2;
        int index = 1;
        while (index < count) {
            positions[index] = position;
            byte tag = file.get(position);
            index += tag == LONG || tag == DOUBLE ? 2 : 1;
            position += switch (tag) {
                case UTF8 -> 3 + file.getChar(position + 1);
                case CLASS, STRING, METHOD_TYPE, MODULE, PACKAGE -> 3;
                case METHOD_HANDLE -> 4;
                case LONG, DOUBLE -> 9;
                default -> 5;
            };
        }
        positions[count] = position;
        return positions;
    }

    /** Does not use the operator +, because its first use loads classes, which the JVM then does not pass to an agent. */
    private static String methodAt(ByteBuffer file, int[] positions, int position) {
        return String.join(
                ".",
                nameOf(file, positions, file.getChar(position + 1)),
                nameOf(file, positions, file.getChar(position + 3)));
    }

    /** Returns the name of a class, or of a pair of name and type. */
    private static String nameOf(ByteBuffer file, int[] positions, int index) {
        int text = positions[file.getChar(positions[index] + 1)];
        return new String(file.array(), file.arrayOffset() + text + 3, file.getChar(text + 1), ISO_8859_1);
    }

    /** Appends two constants to the pool: the name of the target at the index {@code count}, and then its class. */
    private ByteBuffer withTarget(byte[] classFile, int count, int endOfPool) {
        byte[] name = target.getBytes(ISO_8859_1);
        return ByteBuffer.allocate(classFile.length + 3 + name.length + 3)
                .put(classFile, 0, endOfPool)
                .put(UTF8)
                .putChar((char) name.length)
                .put(name)
                .put(CLASS)
                .putChar((char) count)
                .put(classFile, endOfPool, classFile.length - endOfPool)
                .putChar(POOL_COUNT_POSITION, (char) (count + 2));
    }
}
