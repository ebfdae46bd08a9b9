package io.reactivelock.spring.fenced;

import io.reactivelock.spring.internal.ArgumentAccessor;
import io.reactivelock.spring.internal.NameValues;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.Expression;
import org.springframework.expression.ExpressionParser;
import org.springframework.expression.ParseException;
import org.springframework.expression.ParserContext;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.DataBindingPropertyAccessor;
import org.springframework.expression.spel.support.SimpleEvaluationContext;
import org.springframework.util.StringUtils;

/**
 * An expression that computes resource names. It can only read properties and call methods of the given objects.
 *
 * @param text the annotation's text, for messages
 * @param value computes one or more names
 * @param method the annotated method, for messages
 */
record ResourceExpression(String text, Value value, String method) {
    private static final ExpressionParser PARSER = new SpelExpressionParser();

    /** A parsed expression or template. */
    @FunctionalInterface
    interface Value {
        @Nullable
        Object of(SimpleEvaluationContext context, Object root);
    }

    /** Parses an expression, such as {@code 'item:' + sku}, or else a template, such as {@code item:#{#sku}}. */
    static ResourceExpression parse(String text, String method) {
        try {
            return new ResourceExpression(StringUtils.truncate(text, 200), value(text), method);
        } catch (ParseException | IllegalArgumentException e) {
            throw new IllegalStateException(
                    "@Fenced on " + method + ": \"" + StringUtils.truncate(text, 200) + "\" is not a valid expression: "
                            + e.getMessage()
                            + "; write a computed name as in \"item:#{#sku}\", and a fixed one in quotes, as in \"'items'\"",
                    e);
        }
    }

    private static Value value(String text) {
        try {
            Expression expression = PARSER.parseExpression(text);
            return expression::getValue;
        } catch (ParseException e) {
            if (text.contains("#{")) {
                return Template.parse(text);
            }
            throw e;
        }
    }

    Collection<String> names(Object root, Map<String, @Nullable Object> variables) {
        SimpleEvaluationContext context = SimpleEvaluationContext.forPropertyAccessors(
                        new ArgumentAccessor<>(
                                Map.class, (map, name) -> map.containsKey(name), (map, name) -> map.get(name)),
                        DataBindingPropertyAccessor.forReadOnlyAccess())
                .withInstanceMethods()
                .withTypeConverter(new NameValues())
                .build();
        variables.forEach(context::setVariable);
        try {
            return names(value.of(context, root));
        } catch (EvaluationException e) {
            throw new IllegalStateException(
                    "@Fenced on " + method + ": \"" + text + "\" cannot be evaluated: "
                            + NameValues.withoutText(e)
                                    .orElse(e.getMessage()
                                            + "; give this method its own @Fenced that uses its arguments"),
                    e);
        }
    }

    private Collection<String> names(@Nullable Object value) {
        if (value instanceof String name) {
            return List.of(name);
        }
        Collection<?> several = value instanceof Object[] array
                ? Arrays.asList(array)
                : value instanceof Collection<?> collection ? collection : null;
        if (several == null) {
            throw invalidResult(value);
        }
        return several.stream().map(this::name).toList();
    }

    private String name(@Nullable Object value) {
        if (value instanceof String name) {
            return name;
        }
        throw invalidResult(value);
    }

    private IllegalStateException invalidResult(@Nullable Object value) {
        return new IllegalStateException(
                "@Fenced on " + method + ": \"" + text + "\" must return a String or a collection of Strings, but was "
                        + (value == null ? null : value.getClass().getName()));
    }

    /**
     * A resource name template, with the syntax of a lock name.
     *
     * @param parts the literals and expressions, in order
     * @param variables maps each variable to the property that is read if no argument has that name
     */
    private record Template(List<Expression> parts, Map<String, Expression> variables) implements Value {
        private static final Pattern VARIABLE = Pattern.compile("#(\\w+)");
        private static final Set<String> BUILT_IN_VARIABLES = Set.of("root", "this");

        static Template parse(String text) {
            Expression whole = PARSER.parseExpression(text, ParserContext.TEMPLATE_EXPRESSION);
            Map<String, Expression> variables = VARIABLE.matcher(text)
                    .results()
                    .map(match -> match.group(1))
                    .filter(name -> !BUILT_IN_VARIABLES.contains(name))
                    .distinct()
                    .collect(Collectors.toMap(name -> name, PARSER::parseExpression));
            return new Template(
                    whole instanceof CompositeStringExpression composite
                            ? Arrays.asList(composite.getExpressions())
                            : List.of(whole),
                    variables);
        }

        @Override
        public @Nullable Object of(SimpleEvaluationContext context, Object root) {
            variables.forEach((name, property) -> {
                if (context.lookupVariable(name) == null) {
                    context.setVariable(name, property.getValue(context, root));
                }
            });
            Object only = parts.size() == 1 ? parts.get(0).getValue(context, root) : null;
            return only instanceof Collection || only instanceof Object[] ? only : joined(context, root);
        }

        private String joined(SimpleEvaluationContext context, Object root) {
            StringBuilder name = new StringBuilder();
            for (Expression part : parts) {
                String value = part.getValue(context, root, String.class);
                if (value == null) {
                    throw new EvaluationException("#{" + part.getExpressionString() + "} is null");
                }
                name.append(value);
            }
            return name.toString();
        }
    }
}
