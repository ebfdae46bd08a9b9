package io.reactivelock.linters;

import static com.google.errorprone.BugPattern.SeverityLevel.WARNING;
import static com.google.errorprone.matchers.Matchers.allOf;
import static com.google.errorprone.matchers.Matchers.anyOf;
import static com.google.errorprone.matchers.Matchers.enclosingMethod;
import static com.google.errorprone.matchers.Matchers.equalsMethodDeclaration;
import static com.google.errorprone.matchers.Matchers.isSubtypeOf;
import static com.google.errorprone.matchers.Matchers.not;

import com.google.errorprone.BugPattern;
import com.google.errorprone.VisitorState;
import com.google.errorprone.bugpatterns.AbstractReferenceEquality;
import com.google.errorprone.matchers.Matcher;
import com.google.errorprone.suppliers.Supplier;
import com.google.errorprone.util.ASTHelpers;
import com.sun.source.tree.ExpressionTree;
import com.sun.tools.javac.code.Symbol;
import com.sun.tools.javac.code.Type;
import com.sun.tools.javac.util.Name;
import java.util.Collection;
import java.util.Map;

/**
 * Reports {@code ==} on values. Error Prone's ReferenceEquality also reports it on connections, proxies and failures,
 * which the project compares by identity on purpose.
 */
@BugPattern(altNames = "ReferenceEquality", summary = "Compare values with equals", severity = WARNING)
public final class ValueReferenceEquality extends AbstractReferenceEquality {
    private static final long serialVersionUID = 1L;

    private static final Matcher<ExpressionTree> VALUE = allOf(
            not(isSubtypeOf(Enum.class)),
            anyOf(
                    isSubtypeOf(Comparable.class),
                    isSubtypeOf(Record.class),
                    isSubtypeOf(Collection.class),
                    isSubtypeOf(Map.class),
                    ValueReferenceEquality::overridesEquals));

    private static final Supplier<Name> EQUALS = VisitorState.memoize(state -> state.getName("equals"));
    private static final Matcher<ExpressionTree> IN_EQUALS = enclosingMethod(equalsMethodDeclaration());

    @Override
    protected boolean matchArgument(ExpressionTree tree, VisitorState state) {
        return VALUE.matches(tree, state) && !IN_EQUALS.matches(tree, state);
    }

    private static boolean overridesEquals(ExpressionTree tree, VisitorState state) {
        Type type = ASTHelpers.getType(tree);
        Symbol object = state.getSymtab().objectType.tsym;
        return type != null
                && ASTHelpers.matchingMethods(EQUALS.get(state), _ -> true, type, state.getTypes())
                        .filter(method -> method.params().size() == 1)
                        .anyMatch(method -> !method.owner.isInterface() && !method.owner.equals(object));
    }
}
