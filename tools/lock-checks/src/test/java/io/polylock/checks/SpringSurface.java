// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.polylock.spring.Locked;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.annotation.Bean;

/** Lists the properties of the Spring Boot starter with their types and defaults, and the names of its beans. */
final class SpringSurface {

    private static final String HEALTH_SWITCH = "ConditionalOnEnabledHealthIndicator";

    private SpringSurface() {}

    static List<String> lines() {
        JavaClasses starter = new ClassFileImporter().importPackagesOf(Locked.class);
        return starter.stream()
                .flatMap(type -> Stream.of(properties(type), healthSwitches(type), beans(type)))
                .flatMap(lines -> lines)
                .toList();
    }

    private static Stream<String> properties(JavaClass type) {
        return type.tryGetAnnotationOfType(ConfigurationProperties.class).stream()
                .flatMap(prefix -> Stream.of(type.reflect().getDeclaredConstructors())
                        .flatMap(constructor -> Stream.of(constructor.getParameters()))
                        .map(parameter -> property(prefix.value(), parameter)));
    }

    private static String property(String prefix, Parameter parameter) {
        return "spring property " + prefix + "." + DataObjectPropertyName.toDashedForm(parameter.getName()) + ": "
                + parameter.getType().getSimpleName()
                + Optional.ofNullable(parameter.getAnnotation(DefaultValue.class))
                        .map(known -> " default " + List.of(known.value()))
                        .orElse("");
    }

    private static Stream<String> healthSwitches(JavaClass type) {
        return type.getAnnotations().stream()
                .filter(annotation -> annotation.getRawType().getSimpleName().equals(HEALTH_SWITCH))
                .map(annotation -> "spring property management.health."
                        + annotation.get("value").orElseThrow() + ".enabled");
    }

    /** Only beans of public types, because an application cannot refer to the others. */
    private static Stream<String> beans(JavaClass type) {
        return type.getMethods().stream()
                .filter(method -> method.isAnnotatedWith(Bean.class) && !isHidden(method.getRawReturnType()))
                .flatMap(method -> namesOf(method)
                        .map(name -> "spring bean " + name + ": "
                                + method.getRawReturnType().getSimpleName()));
    }

    private static Stream<String> namesOf(JavaMethod bean) {
        String[] names = bean.getAnnotationOfType(Bean.class).value();
        return names.length == 0 ? Stream.of(bean.getName()) : Stream.of(names);
    }

    private static boolean isHidden(JavaClass type) {
        return ApiSurface.isInternal(type.getPackageName())
                || (type.getPackageName().equals(Locked.class.getPackageName())
                        && !type.getModifiers().contains(JavaModifier.PUBLIC));
    }
}
