// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.hibernate;

import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.persister.entity.EntityPersister;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Reads the {@link SQLRestriction} of an entity. */
final class Restrictions {

    private static final Pattern LITERAL = Pattern.compile("'[^']*'");
    private static final Pattern NAME = Pattern.compile("[a-z_]\\w*");
    private static final Set<String> KEYWORDS = Set.of("and", "or", "not", "is", "in", "null", "true", "false");

    private Restrictions() {}

    /** Returns true if the attributes of an entity alone decide whether a restriction hides its row. */
    static boolean dependOnlyOnAttributes(EntityPersister persister) {
        Set<String> columns = IntStream.range(0, persister.getPropertyNames().length)
                .filter(i -> !persister.getPropertyTypes()[i].isCollectionType())
                .mapToObj(i -> persister.getPropertyNames()[i])
                .flatMap(name -> Stream.of(persister.getPropertyColumnNames(name)))
                .flatMap(Stream::ofNullable) // A formula has no column.
                .flatMap(Restrictions::namesIn)
                .collect(Collectors.toSet());
        return persister.getSoftDeleteMapping() == null
                && Optional.ofNullable(AnnotatedElementUtils.findMergedAnnotation(
                                persister.getMappedClass(), SQLRestriction.class))
                        .filter(restriction -> namesIn(restriction.value())
                                .allMatch(name -> KEYWORDS.contains(name) || columns.contains(name)))
                        .isPresent();
    }

    private static Stream<String> namesIn(String sql) {
        return NAME.matcher(LITERAL.matcher(sql).replaceAll(" ").toLowerCase(Locale.ROOT))
                .results()
                .map(MatchResult::group);
    }
}
