// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.engine.internal.Engine;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A race with a virtual thread is too rare for a test. So this one changes the classes, to report each method that takes a lock. */
class VirtualThreadsTakeNoLockTest {

    @Test
    void aVirtualThreadEntersNoMonitorNoPoolAndNoBackend() throws Exception {
        URL[] classes = Stream.of(LockManager.class, Engine.class, EveryCall.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader loader = new ReportingLoader(classes)) {
            Callable<?> calls = (Callable<?>)
                    loader.loadClass(EveryCall.class.getName()).getConstructor().newInstance();

            assertThat(calls.call()).isEqualTo(Set.of());
        }
    }

    private static final class ReportingLoader extends URLClassLoader {

        private static final ClassDesc REPORT = ClassDesc.of(EveryCall.class.getName());
        private static final MethodTypeDesc WITH_PLACE =
                MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_String);

        ReportingLoader(URL[] classes) {
            super(classes, ClassLoader.getPlatformClassLoader());
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (file == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] changed = withReports(file.readAllBytes());
                return defineClass(name, changed, 0, changed.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }

        private byte[] withReports(byte[] original) {
            ClassFile files = ClassFile.of(
                    ClassFile.ClassHierarchyResolverOption.of(ClassHierarchyResolver.ofResourceParsing(this)));
            ClassModel type = files.parse(original);
            return files.transformClass(type, (builder, member) -> {
                if (member instanceof MethodModel method && takesLock(type, method)) {
                    builder.transformMethod(method, (methodBuilder, part) -> {
                        if (part instanceof CodeModel code) {
                            methodBuilder.withCode(body -> {
                                body.ldc(placeOf(type, method)).invokestatic(REPORT, "locking", WITH_PLACE);
                                code.forEach(body);
                            });
                        } else {
                            methodBuilder.with(part);
                        }
                    });
                } else {
                    builder.with(member);
                }
            });
        }

        private static String placeOf(ClassModel type, MethodModel method) {
            return type.thisClass().asSymbol().displayName() + "." + method.methodName();
        }

        /** The store in memory has monitors. The pools and the collections of these classes have those of the JDK. */
        private static boolean takesLock(ClassModel type, MethodModel method) {
            return method.flags().has(AccessFlag.SYNCHRONIZED)
                    || method.code().stream()
                            .flatMap(CodeModel::elementStream)
                            .anyMatch(MonitorInstruction.class::isInstance)
                    || placeOf(type, method)
                            .matches("(ThreadWorkers|FutureCompleter|ListenerDispatcher)\\.(?!.*lockFreeLane).*");
        }
    }
}
