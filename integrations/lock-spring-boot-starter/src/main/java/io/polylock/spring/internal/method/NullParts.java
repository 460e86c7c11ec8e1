// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import java.util.Collection;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.util.ObjectUtils;

/** Finds null operands in the concatenations of a key, which SpEL writes as "null". Evaluates the operands again. */
record NullParts(ExpressionState state) {

    boolean existIn(SpelNode node) {
        return switch (node) {
            case OpPlus _ -> childrenOf(node).anyMatch(part -> part.getValue(state) == null || existIn(part));
            case Ternary _ ->
                existIn(node.getChild(Boolean.TRUE.equals(node.getChild(0).getValue(state)) ? 1 : 2));
            case Elvis _ -> existIn(node.getChild(node.getChild(0).getValue(state) != null ? 0 : 1));
            case Projection projection -> existInAnyElement(projection);
            case CompoundExpression steps -> existInAnyStep(steps);
            case InlineList _ -> childrenOf(node).anyMatch(this::existIn);
            default -> false;
        };
    }

    private boolean existInAnyElement(Projection projection) {
        Object source = state.getActiveContextObject().getValue();
        return (source instanceof Collection || ObjectUtils.isArray(source))
                && LockKey.elementsOf(source).stream().anyMatch(element -> {
                    NullParts inner = at(element);
                    inner.state.enterScope();
                    return inner.existIn(projection.getChild(0));
                });
    }

    private boolean existInAnyStep(CompoundExpression steps) {
        NullParts current = this;
        for (SpelNode step : childrenOf(steps).toList()) {
            if (current.existIn(step)) {
                return true;
            }
            current = at(step.getValue(current.state));
        }
        return false;
    }

    private static Stream<SpelNode> childrenOf(SpelNode node) {
        return IntStream.range(0, node.getChildCount()).mapToObj(node::getChild);
    }

    /** Returns a search for which {@code #this} is the given object. */
    private NullParts at(@Nullable Object active) {
        ExpressionState inner = new ExpressionState(state.getEvaluationContext());
        inner.pushActiveContextObject(state.getScopeRootContextObject());
        inner.enterScope();
        inner.pushActiveContextObject(new TypedValue(active));
        return new NullParts(inner);
    }
}
