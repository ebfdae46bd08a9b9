package io.reactivelock.spring.internal.aop;

import io.reactivelock.spring.internal.NameValues;
import io.reactivelock.spring.internal.aop.NameEvaluationContext.Parameters;
import io.reactivelock.spring.internal.aop.NameEvaluationContext.Root;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/** Infers the types of a lock name's expressions from the declarations of the parameters and their properties. */
record DeclaredTypes(Method method, Parameters parameters) {
    /** Returns whether the expression is certain to yield a collection, or to append one to a text. */
    boolean isCollection(SpelNode node) {
        if (node instanceof OpPlus) {
            return node.getChildCount() == 2 && (isCollection(node.getChild(0)) || isCollection(node.getChild(1)));
        }
        return NameEvaluationContext.isCollection(typeOf(node));
    }

    /** Returns the type that is certain to keep the expression from becoming a text, if there is one. */
    Optional<Class<?>> findTypeWithoutText(SpelNode node) {
        return findType(node, NameValues::lacksText);
    }

    private Optional<Class<?>> findType(SpelNode node, Predicate<Class<?>> isRejected) {
        if (node instanceof OpPlus && node.getChildCount() == 2) {
            return findType(node.getChild(0), NameValues::hasVaryingText)
                    .or(() -> findType(node.getChild(1), NameValues::hasVaryingText));
        }
        return Optional.<Class<?>>of(typeOf(node))
                .filter(type -> !NameEvaluationContext.isCollection(type))
                .filter(isRejected);
    }

    /** Returns {@code Object} if the declarations do not show the type. */
    Class<?> typeOf(SpelNode node) {
        if (node instanceof CompoundExpression) {
            Class<?> type = typeOf(node.getChild(0));
            for (int i = 1; i < node.getChildCount(); i++) {
                type = memberType(type, node.getChild(i));
            }
            return type;
        }
        if (node instanceof VariableReference) {
            return parameterType(node.toStringAST().substring(1));
        }
        return node instanceof PropertyOrFieldReference property && !Root.PROPERTIES.contains(property.getName())
                ? parameterType(property.getName())
                : Object.class;
    }

    private Class<?> parameterType(String name) {
        Integer position = parameters.positions().get(name);
        return position == null ? Object.class : method.getParameterTypes()[position];
    }

    private static Class<?> memberType(Class<?> owner, SpelNode member) {
        if (member instanceof PropertyOrFieldReference property) {
            String name = property.getName();
            Field field = ReflectionUtils.findField(owner, name);
            return returnType(
                    owner, field == null ? Object.class : field.getType(), "get" + StringUtils.capitalize(name), name);
        }
        if (member instanceof MethodReference call && call.getChildCount() == 0) {
            return returnType(owner, Object.class, call.getName());
        }
        return member instanceof Projection ? List.class : Object.class;
    }

    private static Class<?> returnType(Class<?> owner, Class<?> otherwise, String... getters) {
        return Stream.of(getters)
                .flatMap(name -> Stream.ofNullable(ReflectionUtils.findMethod(owner, name)))
                .<Class<?>>map(Method::getReturnType)
                .findFirst()
                .orElse(otherwise);
    }
}
