// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** Collects the warnings about {@link Locked} methods in place of the console. The start of an application resets the logger. */
public final class Warnings implements AutoCloseable {

    private final Logger logger = (Logger) LoggerFactory.getLogger(Locked.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    public Warnings() {
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        logger.setAdditive(false);
    }

    public List<String> messages() {
        return log.list.stream()
                .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    public void clear() {
        log.list.clear();
    }

    @Override
    public void close() {
        logger.setAdditive(true);
        logger.detachAppender(log);
    }
}
