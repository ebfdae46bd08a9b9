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
 * @param parts the literals and expressions of a template, in order, or else the single expression
 * @param fallbacks maps each variable of a template to the property that is read if no argument has that name
 * @param method the annotated method, for messages
 */
record ResourceExpression(String text, List<Expression> parts, Map<String, Expression> fallbacks, String method) {
    private static final ExpressionParser PARSER = new SpelExpressionParser();
    private static final Pattern VARIABLE = Pattern.compile("#(\\w+)");
    private static final Set<String> BUILT_IN_VARIABLES = Set.of("root", "this");

    /** Parses an expression, such as {@code 'item:' + sku}, or else a template, such as {@code item:#{#sku}}. */
    static ResourceExpression parse(String text, String method) {
        try {
            return expressionOrTemplate(text, method);
        } catch (ParseException | IllegalArgumentException e) {
            throw new IllegalStateException(
                    "@Fenced on " + method + ": \"" + StringUtils.truncate(text, 200) + "\" is not a valid expression: "
                            + e.getMessage()
                            + "; write a computed name as in \"item:#{#sku}\", and a fixed one in quotes, as in \"'items'\"",
                    e);
        }
    }

    private static ResourceExpression expressionOrTemplate(String text, String method) {
        String quoted = StringUtils.truncate(text, 200);
        try {
            return new ResourceExpression(quoted, List.of(PARSER.parseExpression(text)), Map.of(), method);
        } catch (ParseException e) {
            if (text.contains("#{")) {
                return new ResourceExpression(quoted, partsOf(text), fallbacksOf(text), method);
            }
            throw e;
        }
    }

    private static List<Expression> partsOf(String template) {
        Expression whole = PARSER.parseExpression(template, ParserContext.TEMPLATE_EXPRESSION);
        return whole instanceof CompositeStringExpression several ? List.of(several.getExpressions()) : List.of(whole);
    }

    private static Map<String, Expression> fallbacksOf(String template) {
        return VARIABLE.matcher(template)
                .results()
                .map(match -> match.group(1))
                .filter(name -> !BUILT_IN_VARIABLES.contains(name))
                .distinct()
                .collect(Collectors.toMap(name -> name, PARSER::parseExpression));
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
            return evaluate(context, root);
        } catch (EvaluationException e) {
            throw new IllegalStateException(
                    "@Fenced on " + method + ": \"" + text + "\" cannot be evaluated: "
                            + NameValues.withoutText(e)
                                    .orElse(e.getMessage()
                                            + "; give this method its own @Fenced that uses its arguments"),
                    e);
        }
    }

    private List<String> evaluate(SimpleEvaluationContext context, Object root) {
        fallbacks.forEach((name, property) -> {
            if (context.lookupVariable(name) == null) {
                context.setVariable(name, property.getValue(context, root));
            }
        });
        Object only = parts.size() == 1 ? parts.getFirst().getValue(context, root) : null;
        return switch (only) {
            case String name -> List.of(name);
            case Collection<?> several -> several.stream().map(this::name).toList();
            case Object[] several -> Arrays.stream(several).map(this::name).toList();
            case null, default -> List.of(joined(context, root));
        };
    }

    private String name(@Nullable Object element) {
        if (element instanceof String name) {
            return name;
        }
        throw new IllegalStateException(
                "@Fenced on " + method + ": \"" + text + "\" must return a String or a collection of Strings, but was "
                        + (element == null ? null : element.getClass().getName()));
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
