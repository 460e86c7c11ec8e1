// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.sql.SQLException;

/** A failure of a step that precedes the statement of a request, which was therefore not sent. */
public final class NotSentException extends SQLException {

    private static final long serialVersionUID = 1L;

    public NotSentException(SQLException cause) {
        super(cause.getMessage(), cause);
    }
}
