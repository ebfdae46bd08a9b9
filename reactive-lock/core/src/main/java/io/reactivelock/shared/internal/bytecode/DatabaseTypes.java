package io.reactivelock.shared.internal.bytecode;

import static io.reactivelock.shared.internal.reflection.ForeignType.hierarchy;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Recognizes database APIs and persistent entities by their names, so that it needs none of their libraries. */
public final class DatabaseTypes {
    private static final Pattern API = Pattern.compile(
            "javax?\\.sql\\.\\w*(Connection|DataSource|Driver|Statement|ResultSet|RowSet)|jakarta\\.(persistence|data)\\."
                    + "|org\\.springframework\\.(jdbc|r2dbc|orm|data\\.(?!domain|geo|util|web|redis\\.cache))"
                    + "|org\\.(hibernate\\.(?!validator)|jooq|jdbi|mybatis|apache\\.ibatis|jetbrains\\.exposed)"
                    + "|io\\.(r2dbc|ebean|vertx\\..*sqlclient|quarkus\\..*panache)"
                    + "|com\\.(querydsl|baomidou|mongodb)|software\\.amazon\\..*dynamodb"
                    + "|io\\.lettuce\\.|redis\\.clients\\.|org\\.redisson\\.(?!spring\\.cache)"
                    + "|com\\.azure\\.storage\\.");

    /** Matches the annotations of an entity's class or of its identifier. */
    private static final Pattern MAPPING = Pattern.compile("(jakarta\\.persistence|org\\.springframework\\.data"
            + "|com\\.baomidou)[\\w.]*\\.(Entity|MappedSuperclass|Document|Table|TableName|TableId|Id)");

    private DatabaseTypes() {}

    /** Returns whether a type belongs to a database API, or extends one, as a repository does. */
    public static boolean isApi(Class<?> type) {
        return !Throwable.class.isAssignableFrom(type)
                && hierarchy(type).anyMatch(each -> API.matcher(each.getName()).lookingAt());
    }

    /**
     * Also finds the entities in a collection, an {@code Optional}, a publisher or a Kotlin continuation. A type that
     * cannot be loaded counts as an entity.
     */
    public static boolean returnsEntity(Class<?> bean, Method method) {
        try {
            Stream<Type> resumed = Stream.of(method.getGenericParameterTypes())
                    .filter(parameter -> parameter.getTypeName().startsWith("kotlin.coroutines.Continuation<"));
            return Stream.concat(Stream.of(method.getReturnType(), method.getGenericReturnType()), resumed)
                    .anyMatch(result -> containsEntity(result, bean));
        } catch (TypeNotPresentException | LinkageError unloadable) {
            return true;
        }
    }

    private static boolean containsEntity(Type type, Class<?> bean) {
        if (type instanceof Class<?> plain && !plain.isArray()) {
            return isApi(plain) || hierarchy(plain).anyMatch(DatabaseTypes::isMapped);
        }
        Stream<Type> parts = switch (type) {
            case Class<?> array -> Stream.of(array.getComponentType());
            case GenericArrayType array -> Stream.of(array.getGenericComponentType());
            case ParameterizedType generic ->
                Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()));
            case WildcardType any -> Stream.concat(Stream.of(any.getUpperBounds()), Stream.of(any.getLowerBounds()));
            case TypeVariable<?> variable -> argumentsFor(variable, bean);
            default -> Stream.empty();
        };
        return parts.anyMatch(part -> containsEntity(part, bean));
    }

    private static Stream<Type> argumentsFor(TypeVariable<?> variable, Class<?> bean) {
        int position =
                List.of(variable.getGenericDeclaration().getTypeParameters()).indexOf(variable);
        return hierarchy(bean)
                .flatMap(type -> Stream.concat(
                        Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces())))
                .flatMap(parent -> parent instanceof ParameterizedType generic
                                && generic.getRawType().equals(variable.getGenericDeclaration())
                        ? Stream.of(generic.getActualTypeArguments()[position])
                        : Stream.empty());
    }

    private static boolean isMapped(Class<?> type) {
        return Stream.<AnnotatedElement>concat(Stream.of(type), Stream.of(type.getDeclaredFields()))
                .flatMap(element -> Stream.of(element.getDeclaredAnnotations()))
                .anyMatch(
                        each -> MAPPING.matcher(each.annotationType().getName()).matches());
    }
}
