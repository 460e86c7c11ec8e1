// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.hibernate;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Date;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.BasicType;
import org.hibernate.type.CompositeType;
import org.hibernate.type.EntityType;
import org.hibernate.type.Type;
import org.hibernate.type.descriptor.java.spi.FormatMapperBasedJavaType;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ObjectUtils;

/** Compares the values of attributes by what their columns store, so that their classes need no {@code equals}. */
record MappedValues(SessionImplementor session) {

    /** An element of a collection, with its position or map key if it has one. */
    record Element(@Nullable Object index, Object value) {}

    /** Returns true if a column with the value {@code known} reads as {@code stored}. Ignores what is not {@link #isComparable}. */
    @SuppressWarnings("ReferenceEquality")
    boolean same(Type type, @Nullable Object known, @Nullable Object stored) {
        if (known == stored || type.isCollectionType() || !isComparable(known) || !isComparable(stored)) {
            return true;
        }
        if (type instanceof CompositeType composite) {
            Type[] types = composite.getSubtypes();
            return IntStream.range(0, types.length)
                    .allMatch(i -> same(types[i], part(composite, known, i), part(composite, stored, i)));
        }
        if (type instanceof BasicType<?> basic) {
            return (known != null && stored != null && type.isEqual(known, stored))
                    || sameColumn(column(basic, known), column(basic, stored));
        }
        return known != null && stored != null && type.isEqual(known, stored, session.getFactory());
    }

    /** Like {@link #same}, for a snapshot of the database, which has an id for an entity. Returns false for an embeddable, which it lacks. */
    boolean isStoredAs(Type type, @Nullable Object known, @Nullable Object columns) {
        if (type.isCollectionType() || (type instanceof EntityType association && association.isOneToOne())) {
            return true; // The row has no column for it.
        }
        if (type instanceof BasicType<?>) {
            return isComparable(known) && isComparable(columns) && same(type, known, columns);
        }
        boolean[] allColumns =
                new boolean[type.getColumnSpan(session.getFactory().getRuntimeMetamodels())];
        Arrays.fill(allColumns, true);
        return type instanceof EntityType && !type.isModified(columns, known, allColumns, session);
    }

    /** Returns false for a stream, which a comparison would consume, and for a lazy attribute that is not loaded. */
    @SuppressWarnings("ReferenceEquality")
    static boolean isComparable(@Nullable Object value) {
        return !(value instanceof Blob || value instanceof Clob || value == LazyPropertyInitializer.UNFETCHED_PROPERTY);
    }

    /** Returns the objects within a value that the application can change in place, apart from entities and collections. */
    Stream<Object> mutableParts(Type type, @Nullable Object value) {
        if (value == null || type.isAssociationType() || !type.isMutable() || !isComparable(value)) {
            return Stream.empty();
        }
        Type[] types = type instanceof CompositeType composite ? composite.getSubtypes() : new Type[0];
        return Stream.concat(
                Stream.of(value),
                IntStream.range(0, types.length)
                        .boxed()
                        .flatMap(i -> mutableParts(types[i], part((CompositeType) type, value, i))));
    }

    private @Nullable Object part(CompositeType type, @Nullable Object value, int index) {
        return value == null ? null : type.getPropertyValue(value, index, session);
    }

    @SuppressWarnings("unchecked") // The value has this type.
    private static <T> @Nullable Object column(BasicType<T> type, @Nullable Object value) {
        if (value != null
                && type.getValueConverter() == null
                && type.getJavaTypeDescriptor() instanceof FormatMapperBasedJavaType<T> json) {
            return json.toString((T) value);
        }
        return type.convertToRelationalValue(value);
    }

    @SuppressWarnings("JavaUtilDate") // An entity may have this type.
    private static boolean sameColumn(@Nullable Object known, @Nullable Object stored) {
        if (known instanceof BigDecimal exact && stored instanceof BigDecimal rounded) {
            // With fewer digits, the other value may well be an amount in a column without a scale.
            return exact.setScale(Math.max(rounded.scale(), 2), RoundingMode.HALF_UP)
                            .compareTo(rounded)
                    == 0;
        }
        if (known instanceof String text && stored instanceof String padded) {
            return text.stripTrailing().equals(padded.stripTrailing());
        }
        if (known instanceof Date exact && stored instanceof Timestamp rounded) {
            return isRounded(
                    exact instanceof Timestamp time ? time.toInstant() : Instant.ofEpochMilli(exact.getTime()),
                    rounded.toInstant());
        }
        if (known instanceof Temporal exact
                && stored instanceof Temporal rounded
                && rounded.isSupported(ChronoField.NANO_OF_SECOND)) {
            return isRounded(exact, rounded);
        }
        return Objects.deepEquals(known, stored);
    }

    private static boolean isRounded(Temporal exact, Temporal stored) {
        Duration difference = Duration.between(exact, stored).abs();
        return Stream.of(ChronoUnit.MICROS, ChronoUnit.MILLIS, ChronoUnit.SECONDS)
                .map(ChronoUnit::getDuration)
                .anyMatch(unit ->
                        stored.get(ChronoField.NANO_OF_SECOND) % unit.toNanos() == 0 && difference.compareTo(unit) < 0);
    }

    /** Returns the elements of a collection, a map or an array, or of Hibernate's snapshot of one. */
    @SuppressWarnings("JdkObsolete") // removeShared mostly removes the first element.
    static List<Element> elements(CollectionPersister persister, @Nullable Object container) {
        List<Element> elements = new ArrayList<>();
        if (container instanceof Map<?, ?> map) { // also the snapshot of a set
            map.forEach((key, value) -> elements.add(new Element(persister.hasIndex() ? key : null, value)));
        } else {
            for (Object value : container instanceof Collection<?> values
                    ? values.toArray()
                    : ObjectUtils.toObjectArray(container)) {
                elements.add(new Element(persister.hasIndex() ? elements.size() : null, value));
            }
        }
        return elements.stream()
                .filter(element -> element.value() != null)
                .collect(Collectors.toCollection(LinkedList::new));
    }

    /** Removes from both lists the elements that they share. */
    @SuppressWarnings({"deprecation", "removal"}) // The mapping model cannot compare values.
    void removeShared(CollectionPersister persister, List<Element> known, List<Element> stored) {
        known.removeIf(one -> {
            for (Iterator<Element> others = stored.iterator(); others.hasNext(); ) {
                Element other = others.next();
                if ((!persister.hasIndex() || same(persister.getIndexType(), one.index(), other.index()))
                        && same(persister.getElementType(), one.value(), other.value())) {
                    others.remove();
                    return true;
                }
            }
            return false;
        });
    }
}
