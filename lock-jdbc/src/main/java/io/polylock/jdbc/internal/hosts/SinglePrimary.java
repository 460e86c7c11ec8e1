// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.DriverSocket;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.hosts.Hosts.Contact;
import io.polylock.jdbc.internal.hosts.Hosts.Survey;
import io.polylock.jdbc.internal.hosts.Node.Role;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;

/**
 * Leads all connections of a backend to one of several hosts. The drivers would choose a host for each connection. Thread-safe.
 *
 * <ol>
 *   <li>The first primary is the first host that can commit. Two such hosts must share their data, and their clocks must agree.
 *   <li>Each new connection asks its server whether it still can commit.
 *   <li>If it cannot, the next host that the {@link Succession} permits becomes the primary. No further statement goes to the former one.
 *   <li>A primary that seems well is left for a peer after one statement without an answer. It is left for a promoted host only if its
 *       commits need a replica and stall for seconds, because the other managers must come to the same conclusion. They cannot if it has
 *       restarted during a promotion, so nothing is granted then.
 *   <li>Outside a cluster all hosts are asked every few seconds, so that a promotion can be told from a restart.
 * </ol>
 */
public final class SinglePrimary implements SqlSupplier<Connection> {

    /** Less than the drift of the default TTL. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofMillis(250);

    private final Hosts hosts;
    private final ExpiringFlag hasReported;

    @GuardedBy("this")
    private final Set<Connection> opened = Collections.newSetFromMap(new WeakHashMap<>());

    private volatile Optional<Succession> primary = Optional.empty();
    private volatile PrimaryStalls stalls;
    private volatile Runnable evictConnections = () -> {};

    public SinglePrimary(Hosts hosts) {
        this.hosts = hosts;
        this.hasReported = new ExpiringFlag(hosts.threads().clock());
        this.stalls = new PrimaryStalls(hosts.threads().clock());
    }

    /**
     * Sets the step that closes the pool's connections after a change of the primary. The constructor cannot take it, because the pool
     * is created later.
     */
    public void onMove(Runnable eviction) {
        evictConnections = eviction;
    }

    /**
     * Opens a connection to the primary. If no host is writable, it connects to a follower, so that the caller gets that server's own
     * error.
     */
    @Override
    public synchronized Connection get() throws SQLException {
        if (primary.isEmpty()) {
            Survey survey = hosts.survey(hosts.names());
            if (!moveToFirst(withRole(Role.PRIMARY, survey), survey)) {
                return openOnFollower(survey);
            }
        }
        Succession current = primary.orElseThrow();
        Contact contact;
        try {
            contact = hosts.contact(current.host());
        } catch (SQLException unreachable) {
            if (!moveOn(current, Optional.empty())) {
                throw unreachable;
            }
            return openOnPrimary();
        }
        Role role = current.confirm(contact.node());
        if (role == Role.PRIMARY && !stalls.hasNew() && !current.needsSurvey()) {
            return keep(contact, role);
        }
        LentConnection.abort(contact.connection());
        var _ = moveOn(current, Optional.of(contact.node()));
        return openOnPrimary();
    }

    /** Reports a statement without an answer. */
    public void statementUnanswered(long sentNanos) {
        stalls.add(sentNanos);
    }

    /** A host without room may be the primary, and the error of a follower would hide that cause. */
    private Connection openOnFollower(Survey survey) throws SQLException {
        for (SQLException failure : survey.failures().values()) {
            if (SqlErrors.isTooManyConnections(failure)) {
                throw failure;
            }
        }
        String follower = withRole(Role.FOLLOWER, survey).stream().findFirst().orElseThrow(() -> failureOf(survey));
        return keep(hosts.contact(follower), Role.FOLLOWER);
    }

    private Connection openOnPrimary() throws SQLException {
        Contact contact = hosts.contact(primary.orElseThrow().host());
        return keep(contact, primary.orElseThrow().confirm(contact.node()));
    }

    private synchronized Connection keep(Contact contact, Role role) throws SQLException {
        if (role == Role.DETACHED) {
            LentConnection.abort(contact.connection());
            throw noPrimary();
        }
        opened.add(contact.connection());
        return contact.connection();
    }

    private boolean moveOn(Succession current, Optional<Node> ofPrimary) throws SQLException {
        Survey survey = hosts.survey(current.others());
        ofPrimary.ifPresent(node -> survey.nodes().put(current.host(), node));
        return decide(current, survey);
    }

    /** Returns true if the primary has changed. A primary that is missing in the survey is unreachable. */
    private synchronized boolean decide(Succession current, Survey survey) throws SQLException {
        if (!survey.nodes().containsKey(current.host()) && current.hasSeenTwoWritable()) {
            // Another host is writable too, and the other managers stay on the primary while it works. One failed
            // connection must not separate this manager from them, so it asks again.
            survey.nodes().putAll(hosts.survey(List.of(current.host())).nodes());
        }
        boolean hasFailed = !survey.nodes().containsKey(current.host())
                || current.confirm(survey.node(current.host())) != Role.PRIMARY;
        boolean leavesForPeer = hasFailed || stalls.hasNew();
        boolean leavesForPromoted =
                hasFailed || (stalls.showStall() && survey.node(current.host()).commits() == Node.Commits.WITH_REPLICA);
        stalls.markHandled();
        current.learn(survey);
        List<String> candidates = Stream.concat(
                        leavesForPeer ? current.peers(survey).stream() : Stream.empty(),
                        leavesForPromoted ? current.promoted(survey).stream() : Stream.empty())
                .toList();
        if (moveToFirst(candidates, survey)) {
            return true;
        }
        if (hasFailed) {
            reportUnproven(current, survey);
            return false;
        }
        Optional<String> promotedDuringRestart = current.promotedDuringRestart(survey);
        if (promotedDuringRestart.isPresent()) {
            evictConnections.run();
            throw twoWritableHosts(current.host(), promotedDuringRestart.get());
        }
        current.stayDespiteOtherWritable(survey);
        return false;
    }

    private void reportUnproven(Succession current, Survey survey) {
        if (!current.writableWithOtherData(survey).isEmpty() && hasReported.trySetFor(Duration.ofMinutes(1))) {
            SafeLog.log(
                    Level.WARNING,
                    "the manager does not move to " + current.writableWithOtherData(survey)
                            + ", which may lack the locks of " + current.host()
                            + "; restart the application if that host is the primary");
        }
    }

    /** Returns false if there is no candidate. */
    private boolean moveToFirst(List<String> candidates, Survey survey) throws SQLException {
        if (candidates.isEmpty()) {
            return false;
        }
        for (String one : candidates) {
            for (String other : candidates) {
                requireAgreement(one, other, survey);
            }
        }
        Succession next = new Succession(
                candidates.getFirst(), hosts.names(), survey, hosts.threads().clock());
        primary.ifPresent(former ->
                SafeLog.log(Level.INFO, "the locks move from the host " + former.host() + " to " + next.host()));
        boolean isSameData = primary.filter(former -> former.peers(survey).contains(next.host()))
                .isPresent();
        primary = Optional.of(next);
        stalls = new PrimaryStalls(hosts.threads().clock());
        evictConnections.run();
        if (!isSameData) {
            closeOpened();
        }
        watchLater(next, survey);
        return true;
    }

    private static void requireAgreement(String one, String other, Survey survey) throws SQLException {
        if (!survey.node(one).sharesDataWith(survey.node(other))
                || !survey.node(one).membership().equals(survey.node(other).membership())) {
            throw twoWritableHosts(one, other);
        }
        requireClockNotAhead(one, survey.node(one), other, survey.node(other));
    }

    private static void requireClockNotAhead(String one, Node ofOne, String other, Node ofOther) throws SQLException {
        Duration lead = ofOne.clock().leadOver(ofOther.clock());
        if (lead.compareTo(CLOCK_TOLERANCE) > 0) {
            throw SqlErrors.unsafeSetup("has a host " + one + " whose clock is " + lead.toMillis() + " ms ahead of "
                    + other + ", so it would end leases early; synchronise the clocks");
        }
    }

    /** Ends the statements and the subscription that still run on a former primary.  */
    private synchronized void closeOpened() {
        opened.forEach(
                connection -> LentConnection.inBackground(hosts.threads(), () -> DriverSocket.close(connection)));
        opened.clear();
    }

    /** Asks more often while a host is down or writable, because it may become a follower and be promoted soon after. */
    private void watchLater(Succession current, Survey last) {
        boolean isCalm = last.has(current.host(), Role.PRIMARY)
                && last.nodes().keySet().containsAll(current.others())
                && current.writableWithOtherData(last).isEmpty();
        if (!current.isCluster()) {
            hosts.threads().after(Duration.ofSeconds(isCalm ? 5 : 1), hosts.pool(), () -> watch(current, last));
        }
    }

    private void watch(Succession current, Survey last) {
        Survey survey = last;
        try {
            survey = hosts.survey(hosts.names());
            synchronized (this) {
                if (hosts.threads().isClosed() || primary.orElseThrow() != current || decide(current, survey)) {
                    return;
                }
            }
        } catch (SQLException | RejectedExecutionException refused) {
            SafeLog.log(Level.DEBUG, "the next connection reports this refusal", refused);
        }
        watchLater(current, survey);
    }

    private List<String> withRole(Role role, Survey survey) {
        return hosts.names().stream().filter(host -> survey.has(host, role)).toList();
    }

    /** Prefers the error of a server, such as a refused login, to that of a host that is off. */
    private SQLException failureOf(Survey survey) {
        return hosts.names().stream()
                .map(survey.failures()::get)
                .filter(Objects::nonNull)
                .min(Comparator.comparing(
                        failure -> String.valueOf(failure.getSQLState()).startsWith("08")))
                .orElseGet(() -> survey.nodes().isEmpty()
                        ? new SQLTimeoutException("no host has answered in time")
                        : noPrimary());
    }

    private static SQLException twoWritableHosts(String one, String other) {
        return SqlErrors.unsafeSetup(
                "has two writable hosts that are not one cluster, " + one + " and " + other
                        + ", so a lock could have two holders; make all but the primary read-only, or remove them from the URL");
    }

    private static SQLException noPrimary() {
        return new SQLException(
                "no host can commit as a member of its cluster; restore the majority, or list only one host if the cluster is dissolved",
                "08004");
    }
}
