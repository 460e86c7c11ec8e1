// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;

/** Ends the check or the evaluation of a key. {@link LockKey} turns it into an exception that names the key and its method. */
final class RefusedKey extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private static final String SEVERAL =
            "puts a collection into one name, so calls that share an element would not exclude each other: ";

    private static final String EXAMPLE = "#ids.![#tenant + ':' + #this]";

    private final String reason;

    /** The reason continues a sentence whose subject is the key. Its remedy follows the first colon. */
    RefusedKey(String reason) {
        super(reason);
        this.reason = reason;
    }

    static void ifPresent(Optional<String> reason) {
        if (reason.isPresent()) {
            throw new RefusedKey(reason.get());
        }
    }

    /** Returns true for a type with elements. A {@code byte[]} is one value. */
    static boolean isSeveral(Class<?> type) {
        return Collection.class.isAssignableFrom(type)
                || Map.class.isAssignableFrom(type)
                || (type.isArray() && type != byte[].class);
    }

    static RefusedKey collectionInName() {
        return new RefusedKey(SEVERAL + remedy(EXAMPLE));
    }

    static RefusedKey collectionInList() {
        return new RefusedKey(
                "has a collection as an element, so calls that share an element of that would not exclude"
                        + " each other: give each collection a @Locked of its own, or call a method that returns one flat list");
    }

    private static String remedy(String projection) {
        return "write " + projection + " for one lock for each element, or call toString() on a list for one lock";
    }

    /** Returns the reason, with the application's own expression in place of the example if one operand of it is a collection. */
    String reasonFor(SpelNode key, Function<SpelNode, Class<?>> types) {
        if (!reason.startsWith(SEVERAL)) {
            return reason;
        }
        List<SpelNode> operands = new ArrayList<>();
        SpelNode rest = key;
        for (; rest instanceof OpPlus && rest.getChildCount() == 2; rest = rest.getChild(0)) {
            operands.addFirst(rest.getChild(1));
        }
        operands.addFirst(rest);
        List<SpelNode> several =
                operands.stream().filter(each -> isSeveral(types.apply(each))).toList();
        if (several.size() != 1) {
            return reason;
        }
        SpelNode source = several.getFirst();
        boolean isMap = Map.class.isAssignableFrom(types.apply(source));
        String elements = source.toStringAST() + (isMap ? ".keySet()" : "");
        if (operands.size() == 1) {
            return isMap ? SEVERAL + remedy(elements) : reason;
        }
        return SEVERAL
                + remedy(operands.stream()
                        .map(each -> each.equals(source) ? "#this" : withinProjection(each))
                        .collect(Collectors.joining(" + ", elements + ".![", "]")));
    }

    /** Within a projection, a bare property would be one of the element. */
    private static String withinProjection(SpelNode operand) {
        String text = operand.toStringAST();
        SpelNode first = operand.getChildCount() > 0 ? operand.getChild(0) : operand;
        return (first instanceof PropertyOrFieldReference property && text.startsWith(property.getName())
                        ? "#root."
                        : "")
                + text;
    }
}
