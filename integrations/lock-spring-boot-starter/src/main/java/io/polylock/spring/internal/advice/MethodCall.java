// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.advice;

import static org.springframework.asm.SpringAsmInfo.ASM_VERSION;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.ClassWriter;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

/**
 * A call in a class file. A lambda or a method reference counts as a call with the values that it captures.
 *
 * @param opcode the instruction, such as {@link Opcodes#INVOKESTATIC}
 * @param owner the internal name of a class
 * @param beanAt the positions of the arguments that are the bean itself, and not its proxy. A receiver is the first argument
 */
record MethodCall(int opcode, String owner, String name, String descriptor, Set<Integer> beanAt) {

    private static final Type BEAN = Type.getObjectType("the bean");

    /**
     * Returns the calls that the called method makes. ASM tracks the bean through variables and branches: it computes the stack
     * frames of a copy of the method, in which the bean has a type of its own. That copy is never loaded.
     *
     * @param beanTypes the internal names of the bean's class and its supertypes
     */
    List<MethodCall> callsIn(ClassReader classFile, Set<String> beanTypes) {
        ClassWriter copy = new ClassWriter(ClassWriter.COMPUTE_FRAMES) {
            @Override
            protected String getCommonSuperClass(String one, String other) {
                return "java/lang/Object";
            }
        };
        copy.visit(Opcodes.V17, 0, "Copy", null, null, null);
        classFile.accept(
                new ClassVisitor(ASM_VERSION) {
                    @Override
                    public @Nullable MethodVisitor visitMethod(
                            int access, String method, String type, String signature, String[] exceptions) {
                        return method.equals(name) && type.equals(descriptor)
                                ? new Marker(copy.visitMethod(Opcodes.ACC_STATIC, "m", marked(), null, null), beanTypes)
                                : null;
                    }
                },
                ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
        Finder finder = new Finder();
        new ClassReader(copy.toByteArray())
                .accept(
                        new ClassVisitor(ASM_VERSION) {
                            @Override
                            public MethodVisitor visitMethod(
                                    int access, String method, String type, String signature, String[] exceptions) {
                                return finder;
                            }
                        },
                        ClassReader.EXPAND_FRAMES);
        return finder.calls;
    }

    /** Returns the descriptor of the static copy. */
    private String marked() {
        List<Type> parameters = new ArrayList<>(List.of(Type.getArgumentTypes(descriptor)));
        if (opcode != Opcodes.INVOKESTATIC) {
            parameters.addFirst(Type.getObjectType(owner));
        }
        beanAt.forEach(position -> parameters.set(position, BEAN));
        return Type.getMethodDescriptor(Type.getReturnType(descriptor), parameters.toArray(Type[]::new));
    }

    /** Copies code so that the bean keeps its type, and each call has a frame. */
    private static final class Marker extends MethodVisitor {

        private final Set<String> beanTypes;

        Marker(MethodVisitor copy, Set<String> beanTypes) {
            super(ASM_VERSION, copy);
            this.beanTypes = beanTypes;
        }

        @Override
        public void visitTypeInsn(int opcode, String type) {
            if (opcode != Opcodes.CHECKCAST || !beanTypes.contains(type)) {
                super.visitTypeInsn(opcode, type);
            }
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            if (opcode == Opcodes.GETFIELD && name.startsWith("L$")) {
                // Kotlin restores a variable after a suspension. Null leaves it the type that it has without one.
                super.visitInsn(Opcodes.POP);
                super.visitInsn(Opcodes.ACONST_NULL);
                return;
            }
            // The outer object of an inner class, and the receiver of a function reference in Kotlin.
            boolean bean = name.startsWith("this$")
                    ? beanTypes.contains(Type.getType(descriptor).getInternalName())
                    : name.equals("receiver") && descriptor.equals("Ljava/lang/Object;") && !beanTypes.contains(owner);
            super.visitFieldInsn(opcode, owner, name, bean ? BEAN.getDescriptor() : descriptor);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            forceFrame();
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle factory, Object... constants) {
            forceFrame();
            super.visitInvokeDynamicInsn(name, descriptor, factory, constants);
        }

        private void forceFrame() {
            Label next = new Label();
            visitJumpInsn(Opcodes.GOTO, next);
            visitLabel(next);
        }
    }

    /** Collects the calls of the copy. */
    private static final class Finder extends MethodVisitor {

        private final List<MethodCall> calls = new ArrayList<>();
        private List<Object> stack = List.of();

        Finder() {
            super(ASM_VERSION);
        }

        @Override
        public void visitFrame(int type, int localCount, Object[] locals, int size, Object[] values) {
            stack = Arrays.asList(Arrays.copyOf(values, size));
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            int count = Type.getArgumentTypes(descriptor).length + (opcode == Opcodes.INVOKESTATIC ? 0 : 1);
            calls.add(new MethodCall(opcode, owner, name, descriptor, beanInLast(count)));
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle factory, Object... constants) {
            if (factory.getOwner().endsWith("/LambdaMetafactory")
                    && constants[1] instanceof Handle body
                    && body.getTag() != Opcodes.H_NEWINVOKESPECIAL) {
                int opcode = switch (body.getTag()) {
                    case Opcodes.H_INVOKESTATIC -> Opcodes.INVOKESTATIC;
                    case Opcodes.H_INVOKESPECIAL -> Opcodes.INVOKESPECIAL;
                    default -> Opcodes.INVOKEVIRTUAL;
                };
                Set<Integer> captured = beanInLast(Type.getArgumentTypes(descriptor).length);
                calls.add(new MethodCall(opcode, body.getOwner(), body.getName(), body.getDesc(), captured));
            }
        }

        private Set<Integer> beanInLast(int count) {
            return IntStream.range(0, count)
                    .filter(position -> BEAN.getInternalName().equals(stack.get(stack.size() - count + position)))
                    .boxed()
                    .collect(Collectors.toSet());
        }
    }
}
