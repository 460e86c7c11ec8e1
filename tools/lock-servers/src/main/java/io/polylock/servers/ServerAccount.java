// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.stream.Stream;

/**
 * The account that runs PostgreSQL and Galera: that of this JVM, or {@code nobody} if this is root. PostgreSQL refuses to
 * run as root, and the state transfer of Galera then writes as {@code nobody}.
 */
enum ServerAccount {
    OURS,
    NOBODY;

    private static final int ROOT_ID = 0;
    private static final int NOBODY_ID = 65_534;
    private static final String OWNER = "unix:uid";
    private static final String GROUP = "unix:gid";

    private static final List<String> AS_NOBODY =
            List.of("setpriv", "--reuid=" + NOBODY_ID, "--regid=" + NOBODY_ID, "--clear-groups");

    /**
     * Makes the account the owner of a new directory or file.
     *
     * @throws IllegalStateException if the account {@code nobody} cannot reach the directory
     */
    static ServerAccount giveOwnership(Path directory) throws IOException {
        if (!Files.getAttribute(directory, OWNER).equals(ROOT_ID)) {
            return OURS;
        }
        for (Path above = directory.getParent(); above != null; above = above.getParent()) {
            if (!Files.getAttribute(above, OWNER).equals(NOBODY_ID)
                    && !Files.getPosixFilePermissions(above).contains(PosixFilePermission.OTHERS_EXECUTE)) {
                throw new IllegalStateException("This server does not run as root, and the account nobody cannot reach "
                        + directory + ", because " + above
                        + " has no permissions for it; set java.io.tmpdir to a directory that all accounts can enter");
            }
        }
        Files.setAttribute(directory, OWNER, NOBODY_ID);
        Files.setAttribute(directory, GROUP, NOBODY_ID);
        return NOBODY;
    }

    /** Wraps a command so that it runs under this account. */
    List<String> commandAsAccount(List<String> command) {
        return this == OURS
                ? command
                : Stream.concat(AS_NOBODY.stream(), command.stream()).toList();
    }
}
