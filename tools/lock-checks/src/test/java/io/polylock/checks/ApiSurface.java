// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.polylock.integration.PolylockLockRegistry;
import io.polylock.micrometer.PolylockMetrics;
import io.polylock.servers.LockServer;
import io.polylock.shedlock.PolylockLockProvider;
import io.polylock.spi.LockBackendFactory;
import io.polylock.spring.Locked;
import io.polylock.tck.LockBackendTck;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.Target;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.lang.module.ModuleReader;
import java.lang.module.ModuleReference;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists the public API of the published modules: a sorted line for each module directive, type, supertype and member.
 * Enum constants have their position, constants their value, and elements of annotations their default.
 */
final class ApiSurface {

    /** Package names, which are removed because the simple names of these types are unique. */
    private static final Pattern PACKAGE = Pattern.compile("\\b(java|io\\.polylock)\\.([a-z]+\\.)*(?=[A-Z])");

    /** Modifiers that do not matter to callers, or that differ between JDKs. */
    private static final Pattern MODIFIER = Pattern.compile(
            "\\b(default|synchronized|(non-)?sealed|abstract(?= (static )?((non-)?sealed )?interface)|final(?= enum)) ");

    private static final Set<String> OF_EVERY_OBJECT = Set.of("equals", "hashCode", "toString");
    private static final Set<Class<?>> IMPLIED = Set.of(Object.class, Record.class, Enum.class);

    private ApiSurface() {}

    static SortedSet<String> lines() throws IOException {
        SortedSet<String> lines = new TreeSet<>();
        for (ModuleReference module : modules()) {
            lines.addAll(directives(module.descriptor()));
            for (Class<?> type : types(module)) {
                lines.addAll(lines(type));
            }
        }
        springTypes().forEach(type -> lines.addAll(lines(type)));
        return lines;
    }

    /** The modules for Spring have no module descriptor, so all their packages count, except the internal ones. */
    private static Stream<Class<?>> springTypes() {
        return new ClassFileImporter()
                .importPackagesOf(Locked.class, PolylockLockRegistry.class).stream()
                        .filter(type -> !isInternal(type.getPackageName()))
                        .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC)
                                || type.getModifiers().contains(JavaModifier.PROTECTED))
                        // A class inside a hidden one may implement a type of a library that is missing here.
                        .filter(type -> type.getEnclosingClass().stream()
                                .allMatch(outer -> outer.getModifiers().contains(JavaModifier.PUBLIC)))
                        .<Class<?>>map(type -> loaded(type.getName()))
                        .filter(ApiSurface::isVisible);
    }

    static boolean isInternal(String packageName) {
        return (packageName + ".").contains(".internal.");
    }

    /** The modules of the test kit, the test servers, the backends and the integrations. */
    private static Set<ModuleReference> modules() {
        return Stream.concat(
                        Stream.of(
                                LockBackendTck.class,
                                LockServer.class,
                                PolylockMetrics.class,
                                PolylockLockProvider.class),
                        ServiceLoader.load(LockBackendFactory.class).stream().map(ServiceLoader.Provider::type))
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .map(location -> Path.of(URI.create(location.toString())))
                .flatMap(path -> ModuleFinder.of(path).findAll().stream())
                .collect(Collectors.toSet());
    }

    private static List<String> directives(ModuleDescriptor module) {
        return Stream.concat(
                        exported(module).map(name -> " exports " + name),
                        module.requires().stream()
                                .filter(other ->
                                        other.modifiers().contains(ModuleDescriptor.Requires.Modifier.TRANSITIVE))
                                .map(other -> " requires transitive " + other.name()))
                .map(directive -> "module " + module.name() + directive)
                .toList();
    }

    private static Stream<String> exported(ModuleDescriptor module) {
        return module.exports().stream()
                .filter(exports -> !exports.isQualified() && !isInternal(exports.source()))
                .map(ModuleDescriptor.Exports::source);
    }

    private static List<Class<?>> types(ModuleReference module) throws IOException {
        Set<String> exported = exported(module.descriptor()).collect(Collectors.toSet());
        List<Class<?>> types = new ArrayList<>();
        try (ModuleReader reader = module.open()) {
            for (String file :
                    reader.list().filter(name -> name.endsWith(".class")).toList()) {
                String name = file.replace(".class", "").replace('/', '.');
                if (exported.contains(name.replaceFirst("\\.?[^.]*$", ""))) {
                    types.add(loaded(name));
                }
            }
        }
        return types.stream().filter(ApiSurface::isVisible).toList();
    }

    private static Class<?> loaded(String name) {
        try {
            return Class.forName(name, false, ApiSurface.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    private static List<String> lines(Class<?> type) {
        String sealed = type.isSealed() && !type.isEnum() ? "$1sealed " : "$1";
        return Stream.of(
                        Stream.of(readable(type.toGenericString()).replaceFirst("^((public|protected) )", sealed)
                                + components(type)),
                        retentionAndTargets(type),
                        Stream.concat(
                                        Stream.ofNullable(type.getSuperclass())
                                                .filter(parent -> !IMPLIED.contains(parent)),
                                        Stream.of(type.getGenericInterfaces()))
                                .map(parent -> "extends " + readable(parent.getTypeName())),
                        Stream.ofNullable(type.getPermittedSubclasses())
                                .flatMap(Stream::of)
                                .filter(ApiSurface::isVisible)
                                .map(child -> "permits " + readable(child.getTypeName())),
                        Stream.<Member[]>of(
                                        type.getDeclaredFields(),
                                        type.getDeclaredConstructors(),
                                        type.getDeclaredMethods())
                                .flatMap(Stream::of)
                                .filter(member -> isVisible(member.getModifiers()) && !member.isSynthetic())
                                .filter(member -> !OF_EVERY_OBJECT.contains(member.getName()))
                                .map(ApiSurface::line))
                .flatMap(Function.identity())
                .map(line -> type.getCanonicalName() + ": " + line)
                .toList();
    }

    private static Stream<String> retentionAndTargets(Class<?> type) {
        return Stream.concat(
                Stream.ofNullable(type.getAnnotation(Retention.class))
                        .map(retention -> "retention " + retention.value()),
                Stream.ofNullable(type.getAnnotation(Target.class))
                        .flatMap(target -> Stream.of(target.value()))
                        .map(target -> "target " + target));
    }

    private static String components(Class<?> type) {
        return Stream.ofNullable(type.getRecordComponents())
                .map(components -> Stream.of(components)
                        .map(component ->
                                readable(component.getGenericType().getTypeName()) + " " + component.getName())
                        .collect(Collectors.joining(", ", "(", ")")))
                .collect(Collectors.joining());
    }

    private static String line(Member member) {
        String declared =
                member instanceof Field field ? field.toGenericString() : ((Executable) member).toGenericString();
        String value = member instanceof Field field
                ? value(field).map(known -> " = " + known).orElse("")
                : "";
        String line = readable(declared.replace(member.getDeclaringClass().getTypeName() + ".", ""))
                + value.replace("\n", "\\n");
        // An element with a default does not count as abstract, because a new one breaks no use of the annotation.
        return defaultValue(member)
                .map(known -> line.replace(" abstract ", " ") + " default " + known)
                .orElse(line);
    }

    private static Optional<String> defaultValue(Member member) {
        return member instanceof Method method
                ? Optional.ofNullable(method.getDefaultValue()).map(value -> Arrays.deepToString(new Object[] {value}))
                : Optional.empty();
    }

    /** The value of a constant, because the compiler copies it into the classes of callers. */
    private static Optional<Object> value(Field field) {
        Class<?> type = field.getType();
        boolean isConstant = Modifier.isStatic(field.getModifiers())
                && (type.isPrimitive() || type == String.class || field.isEnumConstant());
        try {
            Object value = isConstant ? field.get(null) : "";
            return field.isEnumConstant()
                    ? Optional.of(Arrays.asList(type.getEnumConstants()).indexOf(value))
                    : Optional.of(value).filter(known -> isConstant);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String readable(String declaration) {
        String plain = MODIFIER.matcher(declaration).replaceAll("");
        return PACKAGE.matcher(plain).replaceAll("").replace('$', '.');
    }

    private static boolean isVisible(Class<?> type) {
        return isVisible(type.getModifiers())
                && Stream.ofNullable(type.getEnclosingClass()).allMatch(ApiSurface::isVisible);
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }
}
