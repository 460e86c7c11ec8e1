// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.hibernate;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hibernate.collection.spi.AbstractPersistentCollection;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.persister.collection.CollectionPersister;
import org.springframework.util.ReflectionUtils;

/** A collection whose elements a session has loaded. */
record LoadedCollection(LoadedEntity owner, PersistentCollection<?> instance, CollectionEntry entry) {

    /** The elements that only the session has, and those that only the other side has. */
    record Difference(List<MappedValues.Element> removed, List<MappedValues.Element> added) {
        boolean isEmpty() {
            return removed.isEmpty() && added.isEmpty();
        }
    }

    CollectionPersister persister() {
        return Objects.requireNonNull(entry.getLoadedPersister());
    }

    String path() {
        return persister()
                .getRole()
                .substring(persister().getOwnerEntityPersister().getEntityName().length() + 1);
    }

    /** Compares the rows as the session knows them with the collection of this instance of the owner. */
    Difference difference(Object otherOwner) {
        Object snapshot = instance.getStoredSnapshot();
        List<MappedValues.Element> known =
                MappedValues.elements(persister(), snapshot != null ? snapshot : instance.getValue());
        List<MappedValues.Element> other =
                MappedValues.elements(persister(), owner.persister().getPropertyValue(otherOwner, path()));
        new MappedValues(owner.session()).removeShared(persister(), known, other);
        return new Difference(known, other);
    }

    /** Returns false if the caller has changed or replaced the collection, or if it is an array, whose length is fixed. */
    @SuppressWarnings("ReferenceEquality")
    boolean canReload() {
        return instance instanceof AbstractPersistentCollection
                && owner.persister().getPropertyValue(owner.instance(), path()) == instance
                && !instance.isDirty()
                && difference(owner.instance()).isEmpty();
    }

    /** Loads the elements into the same object, which the caller may keep. Hibernate has no method for that. */
    void reload() {
        Field initialized =
                Objects.requireNonNull(ReflectionUtils.findField(AbstractPersistentCollection.class, "initialized"));
        ReflectionUtils.makeAccessible(initialized);
        owner.session().getFactory().getCache().evictCollectionData(persister().getRole(), entry.getLoadedKey());
        ReflectionUtils.setField(initialized, instance, false);
        ReflectionUtils.doWithFields(instance.getClass(), this::clear, LoadedCollection::holdsElements);
        instance.forceInitialization();
    }

    /** Hibernate asserts that such fields are null before it loads a collection. Their names differ between its versions. */
    private static boolean holdsElements(Field field) {
        return field.getDeclaringClass() != AbstractPersistentCollection.class
                && (field.getModifiers() & (Modifier.STATIC | Modifier.FINAL)) == 0
                && (Collection.class.isAssignableFrom(field.getType()) || Map.class.isAssignableFrom(field.getType()));
    }

    private void clear(Field field) {
        ReflectionUtils.makeAccessible(field);
        ReflectionUtils.setField(field, instance, null);
    }
}
