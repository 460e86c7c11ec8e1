// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks.beans;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ApplicationContextFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.MethodMetadata;

/**
 * Starts an application until its post-processors exist, and describes each bean definition in one line. The start ends
 * before the other beans are created, so no client connects and no server listens.
 */
public final class BeanListing implements Function<String, List<String>> {

    static final String PROXIES_CLASSES = ", proxies classes";

    private static final String CONFIGURATION = "listing.configuration";

    @AutoConfigurationPackage
    @Import(Selector.class)
    static final class Root {}

    /** Imports by name, which also works for the annotation of a slice. */
    record Selector(Environment environment) implements ImportSelector {

        @Override
        public String[] selectImports(AnnotationMetadata importing) {
            return new String[] {environment.getRequiredProperty(CONFIGURATION)};
        }
    }

    @Override
    public List<String> apply(String configuration) {
        List<String> lines = new ArrayList<>();
        SpringApplication application = new SpringApplication(Root.class);
        application.setApplicationContextFactory(ApplicationContextFactory.of(() ->
                new AnnotationConfigApplicationContext() {
                    @Override
                    protected void initMessageSource() {
                        Stream.of(getBeanDefinitionNames())
                                .forEach(name -> lines.add(describe(name, getBeanFactory())));
                        throw new SpringApplication.AbandonedRunException();
                    }
                }));
        // A client that is created too early must not reach a server on its default port.
        try (ServerSocket nobody = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + nobody.getLocalPort();
            application.run(
                    "--spring.data.redis.host=127.0.0.1",
                    "--spring.data.redis.port=" + nobody.getLocalPort(),
                    "--spring.mongodb.uri=mongodb://" + address + "/shop",
                    "--spring.kafka.bootstrap-servers=" + address,
                    "--" + CONFIGURATION + "=" + configuration,
                    "--spring.main.banner-mode=off",
                    "--logging.level.root=error",
                    "--spring.kafka.producer.transaction-id-prefix=shop-");
        } catch (SpringApplication.AbandonedRunException e) {
            return lines;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        throw new IllegalStateException("the application has started");
    }

    private static String describe(String name, ConfigurableListableBeanFactory beans) {
        BeanDefinition bean = beans.getBeanDefinition(name);
        MethodMetadata method =
                bean instanceof AnnotatedBeanDefinition annotated ? annotated.getFactoryMethodMetadata() : null;
        String source = method == null
                ? String.valueOf(bean.getBeanClassName())
                : method.getReturnTypeName() + " from " + method.getDeclaringClassName() + "." + method.getMethodName();
        return name + ": " + source.replaceAll("\\$\\$SpringCGLIB.*", "")
                + (bean.isPrimary() ? ", primary" : "")
                + (bean.isLazyInit() ? ", lazy" : "")
                + (bean.getDependsOn() == null ? "" : ", depends on " + new TreeSet<>(List.of(bean.getDependsOn())))
                + (bean.getPropertyValues().contains("proxyTargetClass") ? PROXIES_CLASSES : "")
                + (beans.containsSingleton(name) ? ", created with the post-processors" : "");
    }
}
