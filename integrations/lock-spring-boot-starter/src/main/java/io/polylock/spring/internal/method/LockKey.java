// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.InvalidSetupException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.core.ResolvableType;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.SpelParserConfiguration;
import org.springframework.expression.spel.ast.Assign;
import org.springframework.expression.spel.ast.FunctionReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.ReflectivePropertyAccessor;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ObjectUtils;
import org.springframework.util.StringUtils;

/** The expression in {@link Locked#key()}. */
public final class LockKey {

    private static final SpelExpressionParser PARSER = new SpelExpressionParser();
    private static final SpelParserConfiguration CONFIGURATION =
            new ExpressionState(new StandardEvaluationContext()).getConfiguration();
    private static final ParameterNameDiscoverer PARAMETER_NAMES = new DefaultParameterNameDiscoverer();

    private final LockedDeclaration declaration;
    private final Map<String, Integer> positions = new HashMap<>();
    private final Map<String, Integer> usedPositions = new HashMap<>();
    private final int parameterCount;
    private final KeyText text;
    private final SpelExpression expression;
    private final BeanFactoryResolver beans;
    private final PropertyAccessor properties = new ReflectivePropertyAccessor();

    /** What {@code #root} is in an expression, with the names that {@code @Cacheable} uses. */
    public record Root(@Nullable Object target, Class<?> targetClass, Method method, String methodName, List<?> args) {}

    /**
     * Parses the expression.
     *
     * @throws org.springframework.expression.ParseException if it is not valid
     * @throws IllegalArgumentException if it has a variable that is no parameter
     * @throws InvalidSetupException if the declared types show that calls on the same data could get different locks
     */
    LockKey(LockedDeclaration declaration, String expression, ConfigurableBeanFactory beans) {
        this.declaration = declaration;
        this.expression = PARSER.parseRaw(expression);
        this.beans = new BeanFactoryResolver(beans);
        this.text = new KeyText(Objects.requireNonNullElse(beans.getBeanClassLoader(), LockKey.class.getClassLoader()));
        Method method = declaration.method();
        this.parameterCount = method.getParameterCount() - (KotlinDetector.isSuspendingFunction(method) ? 1 : 0);
        // An implementation may rename the parameters of its interface. Its own names have priority.
        addParameters(declaration.annotatedMethod());
        addParameters(method);
        checkVariables(this.expression.getAST(), new HashSet<>(Set.of("root", "this")));
        checkTypes();
    }

    private void checkTypes() {
        Map<String, ResolvableType> variables = new HashMap<>();
        positions.forEach((name, position) -> variables.put(
                name, ResolvableType.forMethodParameter(declaration.method(), position, declaration.beanType())));
        KeyTypes types = new KeyTypes(variables);
        try {
            types.check(expression.getAST());
        } catch (RefusedKey refusal) {
            String reason = refusal.reasonFor(expression.getAST(), types::classOf);
            int colon = reason.indexOf(": ");
            throw new InvalidSetupException(
                    StringUtils.capitalize(this + " " + reason.substring(0, colon)), reason.substring(colon + 2));
        }
    }

    /** Returns the literal with which the expression begins, as in {@code 'stock:' + #id}. */
    Optional<String> fixedStart() {
        SpelNode first = expression.getAST();
        while (first instanceof OpPlus) {
            first = first.getChild(0);
        }
        return first instanceof StringLiteral literal
                ? Optional.ofNullable((String) literal.getLiteralValue().getValue())
                        .filter(start -> !start.isEmpty())
                : Optional.empty();
    }

    private void addParameters(Method method) {
        var names = PARAMETER_NAMES.getParameterNames(method);
        for (int i = 0; i < parameterCount; i++) {
            positions.put("a" + i, i);
            positions.put("p" + i, i);
            if (names != null && i < names.length && names[i] != null) {
                positions.put(names[i], i);
            }
        }
    }

    /** SpEL would take an unknown variable for null. */
    private void checkVariables(SpelNode node, Set<String> defined) {
        if (node instanceof Assign) {
            defined.add(node.getChild(0).toStringAST().substring(1));
        } else if (node instanceof FunctionReference) {
            usedPositions.putAll(positions); // A parameter may be the function.
        } else if (node instanceof VariableReference) {
            String name = node.toStringAST().substring(1);
            if (positions.containsKey(name)) {
                usedPositions.put(name, positions.get(name));
            } else if (!defined.contains(name)) {
                throw new IllegalArgumentException(
                        "#" + name
                                + " in the key is no parameter; a class that was compiled without -parameters has only #p0, #p1 and so on");
            }
        }
        for (int i = 0; i < node.getChildCount(); i++) {
            checkVariables(node.getChild(i), defined);
        }
    }

    /** Returns the keys for a call, each after a prefix: one, or those in a collection or an array. */
    List<String> namesFor(MethodInvocation call, String prefix) {
        Method method = declaration.method();
        List<?> arguments = Arrays.asList(call.getArguments()).subList(0, parameterCount);
        StandardEvaluationContext context = new StandardEvaluationContext(
                new Root(call.getThis(), declaration.targetClass(), method, method.getName(), arguments));
        usedPositions.forEach((name, position) -> context.setVariable(name, arguments.get(position)));
        context.setBeanResolver(beans);
        context.setTypeConverter(text);
        KeyCalls.watch(context, text, properties);
        try {
            // The tree is never compiled, unlike the expression, whose compiled form would bypass the checks.
            Collection<?> values =
                    elementsOf(expression.getAST().getValue(new ExpressionState(context, CONFIGURATION)));
            if (values.isEmpty()) {
                throw new RefusedKey(
                        "is an empty list, so no lock would protect the call: do not call the method without elements");
            }
            List<String> names = new ArrayList<>(values.size());
            boolean showsNull = false;
            for (Object value : values) {
                String key = text.of(value);
                showsNull |= key.contains("null");
                names.add(prefix.concat(key));
            }
            if (showsNull && new NullParts(new ExpressionState(context)).existIn(expression.getAST())) {
                throw new RefusedKey(
                        "has a part that is null: pass a value, or write (#part ?: 'null') if the part is optional");
            }
            return names;
        } catch (RefusedKey refusal) {
            throw new IllegalArgumentException(
                    this + " " + refusal.reasonFor(expression.getAST(), part -> classOf(part, context)));
        } catch (EvaluationException e) {
            throw new IllegalArgumentException(this + " cannot be evaluated: " + e.getMessage(), e);
        }
    }

    /** Evaluates a part of a refused key again, for the message. */
    private static Class<?> classOf(SpelNode part, StandardEvaluationContext context) {
        try {
            Object value = part.getValue(new ExpressionState(context));
            return value == null ? Object.class : value.getClass();
        } catch (RefusedKey | EvaluationException _) {
            return Object.class;
        }
    }

    static Collection<?> elementsOf(@Nullable Object value) {
        if (ObjectUtils.isArray(value) && !(value instanceof byte[])) {
            return Arrays.asList(ObjectUtils.toObjectArray(value));
        }
        return value instanceof Collection<?> several ? several : Collections.singleton(value);
    }

    @Override
    public String toString() {
        return "the key \"" + expression.getExpressionString() + "\" of @Locked on " + declaration;
    }
}
