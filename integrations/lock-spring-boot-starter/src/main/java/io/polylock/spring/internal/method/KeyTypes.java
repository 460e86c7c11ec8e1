// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.engine.internal.integration.UnstableKeys;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.core.ResolvableType;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.InlineMap;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.Selection;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.TypeReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Follows the declared types through a key at the start, and throws {@link RefusedKey} for the faults that they show. The type
 * of any other part is {@link ResolvableType#NONE}, and the call checks its value.
 *
 * @param variables the types of the parameters, by each of their names
 */
record KeyTypes(Map<String, ResolvableType> variables) {

    private static final ResolvableType UNKNOWN = ResolvableType.NONE;
    private static final ResolvableType TEXT = ResolvableType.forClass(String.class);

    /** Stands for the class of a static call such as {@code T(java.util.Objects).hash}. */
    private static final ResolvableType CLASS_OF_JDK = ResolvableType.forClass(System.class);

    private static final Set<String> OF_ONE_PROCESS =
            Set.of("identityHashCode", "toIdentityString", "randomUUID", "random", "nanoTime");

    void check(SpelNode key) {
        ResolvableType type = typeOf(key, UNKNOWN);
        if (Map.class.isAssignableFrom(type.toClass())) {
            throw RefusedKey.collectionInName();
        }
        List<ResolvableType> names = key instanceof InlineList
                ? typesOfChildren(key, UNKNOWN)
                : List.of(RefusedKey.isSeveral(type.toClass()) ? elementOf(type) : type);
        for (ResolvableType name : names) {
            if (RefusedKey.isSeveral(name.toClass())) {
                throw RefusedKey.collectionInList();
            }
            requirePart(name);
        }
    }

    /** Returns the class of a part of the key, or {@code Object} if it is unknown or has a fault itself. */
    Class<?> classOf(SpelNode part) {
        try {
            return typeOf(part, UNKNOWN).toClass();
        } catch (RefusedKey _) {
            return Object.class;
        }
    }

    /** The scope is the type of {@code #this}, and of the object whose properties need no prefix. */
    private ResolvableType typeOf(SpelNode node, ResolvableType scope) {
        return switch (node) {
            case VariableReference _ -> {
                String name = node.toStringAST().substring(1);
                yield name.equals("this") ? scope : variables.getOrDefault(name, UNKNOWN);
            }
            case CompoundExpression _ -> {
                ResolvableType type = typeOf(node.getChild(0), scope);
                for (int i = 1; i < node.getChildCount(); i++) {
                    type = typeOfStep(node.getChild(i), type, scope);
                }
                yield type;
            }
            case OpPlus _ -> {
                List<ResolvableType> operands = typesOfChildren(node, scope);
                operands.forEach(KeyTypes::requirePart);
                yield operands.stream().anyMatch(each -> each.toClass() == String.class) ? TEXT : UNKNOWN;
            }
            case Elvis _ -> typesOfChildren(node, scope).getFirst();
            case StringLiteral _ -> TEXT;
            case TypeReference _ -> {
                String name = node.getChild(0).toStringAST();
                yield name.startsWith("java.") || !name.contains(".") ? CLASS_OF_JDK : UNKNOWN;
            }
            default -> typeOfStep(node, scope, scope);
        };
    }

    private ResolvableType typeOfStep(SpelNode step, ResolvableType target, ResolvableType scope) {
        if (step instanceof Projection || step instanceof Selection) {
            ResolvableType element = elementOf(target);
            ResolvableType projected = typeOf(step.getChild(0), element);
            if (step instanceof Projection) {
                return inOrderOf(target, projected);
            }
            if (!step.toStringAST().startsWith("?[") || Map.class.isAssignableFrom(target.toClass())) {
                return UNKNOWN;
            }
            return inOrderOf(target, element);
        }
        List<ResolvableType> children = typesOfChildren(step, scope);
        return switch (step) {
            case InlineList _ -> ResolvableType.forRawClass(List.class);
            case InlineMap _ -> ResolvableType.forRawClass(Map.class);
            case PropertyOrFieldReference property ->
                resultOf(target, "get" + StringUtils.capitalize(property.getName()))
                        .or(() -> resultOf(target, property.getName()))
                        .orElse(UNKNOWN);
            case MethodReference method -> {
                checkCall(target, method.getName(), children);
                yield children.isEmpty() ? resultOf(target, method.getName()).orElse(UNKNOWN) : UNKNOWN;
            }
            default -> UNKNOWN;
        };
    }

    private List<ResolvableType> typesOfChildren(SpelNode node, ResolvableType scope) {
        return IntStream.range(0, node.getChildCount())
                .mapToObj(i -> typeOf(node.getChild(i), scope))
                .toList();
    }

    private static void checkCall(ResolvableType target, String name, List<ResolvableType> arguments) {
        boolean isOfJdk = target.equals(CLASS_OF_JDK) || target.toClass() == String.class;
        if (name.equals("toString") && arguments.isEmpty()) {
            requireOrdered(target);
            requireText(target);
        } else if (name.equals("hashCode") && arguments.isEmpty()) {
            requireHash(target);
        } else if (isOfJdk && OF_ONE_PROCESS.contains(name)) {
            throw new RefusedKey("calls " + name + "(), whose result differs between processes: use the arguments");
        } else if (isOfJdk && KeyCalls.HASHES.contains(name)) {
            arguments.stream().filter(each -> !each.isArray()).forEach(KeyTypes::requireHash);
        } else if (isOfJdk && KeyCalls.TEMPLATES.contains(name)) {
            arguments.forEach(KeyTypes::requirePart);
        } else if (isOfJdk && Set.of("join", "valueOf", "toString").contains(name)) {
            arguments.forEach(KeyTypes::requireOrdered);
        }
    }

    private static Optional<ResolvableType> resultOf(ResolvableType target, String name) {
        return Stream.of(target.toClass().getMethods())
                .filter(method ->
                        method.getName().equals(name) && method.getParameterCount() == 0 && !method.isBridge())
                .filter(_ -> !target.equals(CLASS_OF_JDK))
                .findFirst()
                .map(method ->
                        ResolvableType.forType(method.getGenericReturnType(), target.as(method.getDeclaringClass())));
    }

    private static ResolvableType elementOf(ResolvableType several) {
        return several.isArray()
                ? several.getComponentType()
                : several.asCollection().getGeneric(0);
    }

    /** A {@code HashSet} stands for the list that SpEL makes from a set or a map, because the call would see only a list. */
    private static ResolvableType inOrderOf(ResolvableType source, ResolvableType element) {
        boolean isUnordered = isAny(source, Set.class, Map.class)
                && !isAny(source, SortedSet.class, SortedMap.class, EnumSet.class, EnumMap.class);
        return ResolvableType.forClassWithGenerics(
                isUnordered ? HashSet.class : Collection.class,
                element.resolve() == null ? ResolvableType.forClass(Object.class) : element);
    }

    private static boolean isAny(ResolvableType type, Class<?>... supertypes) {
        return Stream.of(supertypes).anyMatch(each -> each.isAssignableFrom(type.toClass()));
    }

    private static void requirePart(ResolvableType part) {
        if (RefusedKey.isSeveral(part.toClass())) {
            throw RefusedKey.collectionInName();
        }
        if (!part.isArray()) {
            requireText(part);
        }
    }

    /** A parameter that is declared as a {@code Set} may get a sorted one. */
    private static void requireOrdered(ResolvableType type) {
        if (isAny(type, HashSet.class, HashMap.class)) {
            throw new RefusedKey(UnstableKeys.UNORDERED);
        }
    }

    private static void requireText(ResolvableType type) {
        exactClassOf(type).ifPresent(exact -> RefusedKey.ifPresent(UnstableKeys.inTextOf(exact)));
    }

    private static void requireHash(ResolvableType type) {
        exactClassOf(type).ifPresent(exact -> RefusedKey.ifPresent(UnstableKeys.inHashOf(exact)));
    }

    /** Returns nothing if a subclass could have the method that the type lacks. */
    private static Optional<Class<?>> exactClassOf(ResolvableType type) {
        Class<?> declared = ClassUtils.resolvePrimitiveIfNecessary(type.toClass());
        return !type.equals(CLASS_OF_JDK)
                        && (declared.isArray() || declared.isEnum() || Modifier.isFinal(declared.getModifiers()))
                ? Optional.of(declared)
                : Optional.empty();
    }
}
