// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.hibernate;

import io.polylock.spring.internal.support.PrivateMembers;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hibernate.event.spi.PostLoadEvent;
import org.hibernate.internal.util.collections.Stack;
import org.hibernate.query.NativeQuery;
import org.hibernate.query.spi.SqmQuery;
import org.hibernate.query.sqm.internal.SqmJdbcExecutionContextAdapter;
import org.hibernate.query.sqm.tree.SqmJoinType;
import org.hibernate.query.sqm.tree.SqmRenderContext;
import org.hibernate.query.sqm.tree.domain.SqmPath;
import org.hibernate.query.sqm.tree.from.SqmAttributeJoin;
import org.hibernate.query.sqm.tree.from.SqmFrom;
import org.hibernate.query.sqm.tree.from.SqmJoin;
import org.hibernate.query.sqm.tree.select.SqmQuerySpec;
import org.hibernate.query.sqm.tree.select.SqmSelectStatement;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesSourceProcessingState;

/**
 * Tells whether the query that has just loaded an entity shows its rows as they are. Then a later difference comes from a write, and not
 * from the query. In any doubt the answer is no.
 */
final class RunningQuery {

    private static final String WITHOUT_QUERY =
            "it refuses a call if a fetch join, an entity graph or a native query from before the lock is outdated: lock first";

    private static final Pattern SELECT = Pattern.compile(
            "\\s*select\\s+(?:distinct\\s+)?(?<columns>[\\w.*,\\s]+?)\\s+from\\s+(?<table>[\\w.]+)(?:\\s+(?:as\\s+)?(?<alias>\\w+))?");
    private static final Pattern COLUMN = Pattern.compile("(?:(?<qualifier>\\w+)\\.)?(?:\\*|[a-z_]\\w*)");
    private static final Pattern UNION = Pattern.compile("\\bunion\\b");

    private RunningQuery() {}

    /** Returns true for a native query that selects plain columns of the entity's table, which comes first after {@code FROM}. */
    static boolean selectsPlainColumns(PostLoadEvent event) {
        return queryOf(event).orElse(event) instanceof NativeQuery<?> query
                && selectsPlainColumns(
                        unquoted(query.getQueryString()),
                        unquoted(event.getPersister().getTableName()));
    }

    private static boolean selectsPlainColumns(String sql, String table) {
        Matcher select = SELECT.matcher(sql);
        if (!select.lookingAt()
                || !select.group("table").equals(table)
                || UNION.matcher(sql).find()) {
            return false;
        }
        return Stream.of(select.group("columns").split(",", -1))
                .map(column -> COLUMN.matcher(column.strip()))
                .allMatch(column -> column.matches()
                        && Optional.ofNullable(column.group("qualifier"))
                                .map(name -> name.equals(table) || name.equals(select.group("alias")))
                                .orElse(true));
    }

    private static String unquoted(String sql) {
        return sql.replace("\"", "").replace("`", "").toLowerCase(Locale.ROOT);
    }

    /** Returns true for a query in HQL or with criteria that restricts none of the collections that it fetches. */
    static boolean fetchesWholeCollections(PostLoadEvent event) {
        if (!(queryOf(event).orElse(event) instanceof SqmQuery<?> query
                && query.getSqmStatement() instanceof SqmSelectStatement<?> statement
                && statement.getQueryPart() instanceof SqmQuerySpec<?> select)) {
            return false;
        }
        List<SqmFrom<?, ?>> sources =
                select.getRootList().stream().flatMap(RunningQuery::withJoins).toList();
        return sources.stream().noneMatch(SqmFrom::hasTreats)
                && sources.stream()
                        .allMatch(source -> !(source instanceof SqmAttributeJoin<?, ?> join
                                        && join.isFetched()
                                        && join.getAttribute().isCollection())
                                || isUnrestricted(join, select));
    }

    private static Stream<SqmFrom<?, ?>> withJoins(SqmFrom<?, ?> source) {
        return Stream.concat(Stream.of(source), source.getSqmJoins().stream().flatMap(RunningQuery::withJoins));
    }

    private static boolean isUnrestricted(SqmJoin<?, ?> join, SqmQuerySpec<?> select) {
        return join.getJoinPredicate() == null
                && isOnlyJoinedAndSorted(join, select)
                && join.getSqmJoins().stream()
                        .allMatch(further ->
                                further.getSqmJoinType() == SqmJoinType.LEFT && isUnrestricted(further, select));
    }

    /** Counts the uses of the alias in the text of the query, because its tree does not list them. */
    @SuppressWarnings("ReferenceEquality")
    private static boolean isOnlyJoinedAndSorted(SqmJoin<?, ?> join, SqmQuerySpec<?> select) {
        SqmRenderContext aliases = SqmRenderContext.simpleContext();
        StringBuilder text = new StringBuilder();
        try {
            select.appendHqlString(text, aliases);
        } catch (RuntimeException withoutText) {
            return false; // The query of the application must not fail for that.
        }
        long sorts = select.getSortSpecifications().stream()
                .filter(sort -> sort.getSortExpression() instanceof SqmPath<?> path && path.getLhs() == join)
                .count();
        long uses = Pattern.compile("(?<![\\w.:])" + Pattern.quote(join.resolveAlias(aliases)) + "(?!\\w)")
                .matcher(text)
                .results()
                .count();
        return uses == 1 + join.getSqmJoins().size() + sorts;
    }

    /** Hibernate has one event for each query, and no method that leads from it to the query. */
    @SuppressWarnings("ReferenceEquality")
    private static Optional<Object> queryOf(PostLoadEvent event) {
        Object loads = event.getSession().getPersistenceContextInternal().getLoadContexts();
        return PrivateMembers.read(loads, "jdbcValuesSourceProcessingStateStack", WITHOUT_QUERY)
                .map(stack -> (JdbcValuesSourceProcessingState) ((Stack<?>) stack).getCurrent())
                .filter(load -> load.getPostLoadEvent() == event)
                .map(JdbcValuesSourceProcessingState::getExecutionContext)
                .filter(SqmJdbcExecutionContextAdapter.class::isInstance)
                .flatMap(context -> PrivateMembers.read(context, "sqmExecutionContext", WITHOUT_QUERY))
                // A query that fetches a collection passes an inner object in its place.
                .flatMap(query -> query.getClass().isAnonymousClass()
                        ? PrivateMembers.read(query, "this$0", WITHOUT_QUERY)
                        : Optional.of(query));
    }
}
