package io.reactivelock.shared.internal.bytecode;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Inspects an application of several jars, one for each of these packages. */
class LoaderInspectorTest {
    private static final Map<String, String> SOURCES = Map.of(
            "shop/Shop",
            """
            import java.sql.*;
            import java.util.*;
            import java.util.concurrent.*;
            import java.util.function.*;

            public class Shop extends Box<Item> {
                javax.sql.DataSource pool;
                Supplier<String> supplier;
                Finder finder;
                Remote remote;
                Mapper mapper;
                Lambda lambda;
                Unbound unbound;
                carrier.Carrier carrier;
                SqlFunction sqlFunction;
                Job job;
                Runnable runnable;
                TokenFunction tokenFunction;
                io.lettuce.core.RedisClient lettuce;
                redis.clients.jedis.Jedis jedis;
                org.redisson.api.RedissonClient redisson;
                com.azure.storage.blob.BlobClient blob;

                public Object field() { return pool; }
                public Object helper() { return Sql.read(); }
                public Object lambda() { return CompletableFuture.supplyAsync(() -> Sql.read()); }
                public Object reference() { return Optional.empty().orElseGet(Sql::read); }
                public Object task() {
                    return new FutureTask<>(new Callable<>() { public Object call() { return Sql.read(); } });
                }
                public Object functionBean() { return Optional.of("id").map(sqlFunction); }
                public Object taskBean() { return new FutureTask<>(job); }
                public Object runnableInAField() { return new FutureTask<>(runnable, "done"); }
                public Object lettuce() { return lettuce; }
                public Object jedis() { return jedis; }
                public Object redisson() { return redisson; }
                public Object azureStorage() { return blob; }
                public Object beanOfAnInterface() { return finder.find(); }
                public Object proxyWithADatabase() { return mapper.select(); }
                public Object lambdaBean() { return lambda.get(); }
                public Object interfaceWithoutABean() { return unbound.get(); }
                public Object functionInAField() { return supplier.get(); }
                public Object functionInAParameter(Supplier<String> loader) { return loader.get(); }
                public Object lazyAssociation(Item item) { return item.parts; }
                public Object helperInAnotherJar() { return legacy.Dao.load(); }
                public Object beanInAnotherJar() { return carrier.rate(); }
                public Object missingClass() { return absent.Option.get(); }
                public Item entity() { return null; }
                public Item[] entityArray() { return null; }
                public Optional<List<? extends Item>> nestedEntities() { return null; }

                public String nothing() { return null; }
                public Object recursion(int depth) { return depth == 0 ? new Token("a") : recursion(depth - 1); }
                public Object functionBeanWithoutADatabase() { return Optional.of("id").map(tokenFunction); }
                public Object timestamp() throws SQLException { return new Timestamp(0).toString(); }
                public Object exception() throws SQLException { throw new SQLTransientConnectionException(); }
                public Object sealedType(Value value) { return value.text(); }
                public Object proxyWithoutADatabase() { return remote.logIn(); }
                public Object otherMethodInAnotherJar() { return carrier.token(); }
                public Object libraryWithAnAbsentOption() { return legacy.Dao.format(() -> "text"); }
                public <T extends Comparable<T>> List<T> typeVariable() { return null; }
            }

            class Box<T> { public List<T> inheritedEntities() { return null; } }
            @jakarta.persistence.Entity class Item { @jakarta.persistence.OneToMany List<String> parts; }
            class Sql { static Object read() { return DriverManager.getDrivers(); } }
            class SqlFinder implements Finder { public Object find() { return Sql.read(); } }
            class SqlFunction implements Function<String, Object> {
                public Object apply(String id) { return Sql.read(); }
            }
            class TokenFunction implements UnaryOperator<String> { public String apply(String id) { return id; } }
            class SqlJob implements Job { public Object call() { return Sql.read(); } }
            interface Job extends Callable<Object> {}
            record Token(String text) implements Value {}
            sealed interface Value permits Token { String text(); }
            interface Finder { Object find(); }
            interface Remote { Object logIn(); }
            interface Mapper { Object select(); }
            interface Lambda { Lambda BEAN = () -> "text"; Object get(); }
            interface Unbound { Object get(); }
            """,
            "carrier/Carrier",
            """
            public class Carrier {
                javax.sql.DataSource pool;
                public Object rate() { return pool; }
                public Object token() { return "token"; }
            }
            """,
            "legacy/Dao",
            """
            public class Dao {
                public interface Text { String get(); }
                public static Object load() { return query(); }
                public static Object format(Text text) { return text.get() + absent.Option.get(); }
                static Object query() { return java.sql.DriverManager.getDrivers(); }
            }
            """,
            "io/lettuce/core/RedisClient",
            "public class RedisClient {}",
            "redis/clients/jedis/Jedis",
            "public class Jedis {}",
            "org/redisson/api/RedissonClient",
            "public interface RedissonClient {}",
            "com/azure/storage/blob/BlobClient",
            "public class BlobClient {}",
            "absent/Option",
            "public class Option { public static Object get() { return null; } }",
            "jakarta/persistence/Entity",
            "@java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME) public @interface Entity {}",
            "jakarta/persistence/OneToMany",
            "@java.lang.annotation.Retention(java.lang.annotation.RetentionPolicy.RUNTIME) public @interface OneToMany {}");

    private static URLClassLoader application;
    private static LoaderInspector inspector;

    @BeforeAll
    static void build(@TempDir Path folder) throws IOException, ReflectiveOperationException {
        List<String> javac = new ArrayList<>(List.of("-proc:none", "-cp", folder.toString(), "-d", folder.toString()));
        for (Map.Entry<String, String> source : SOURCES.entrySet()) {
            String name = source.getKey();
            String header =
                    "package " + name.substring(0, name.lastIndexOf('/')).replace('/', '.') + ";";
            Path file = folder.resolve(name.substring(name.lastIndexOf('/') + 1) + ".java");
            javac.add(Files.writeString(file, header + source.getValue()).toString());
        }
        run("javac", javac.toArray(String[]::new));
        List<URL> jars = new ArrayList<>();
        for (String root : List.of("shop", "carrier", "legacy", "jakarta", "io", "redis", "org", "com")) {
            Path jar = folder.resolve(root + ".jar");
            run("jar", "-cf", jar.toString(), "-C", folder.toString(), root);
            jars.add(jar.toUri().toURL());
        }
        application = new URLClassLoader(jars.toArray(URL[]::new));

        var lambda = type("shop.Lambda").getField("BEAN");
        lambda.setAccessible(true);
        Map<Class<?>, Boolean> beans = new HashMap<>();
        beans.put(type("shop.Shop"), true);
        beans.put(type("carrier.Carrier"), true);
        beans.put(type("shop.SqlFinder"), false);
        beans.put(type("shop.SqlJob"), false);
        beans.put(lambda.get(null).getClass(), false);
        beans.put(proxyOf("shop.Mapper"), true);
        beans.put(proxyOf("shop.Remote"), false);
        inspector = new LoaderInspector(beans, List.of(type("carrier.Carrier")));
    }

    @AfterAll
    static void close() throws IOException {
        application.close();
    }

    private static void run(String tool, String... arguments) {
        assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
                .isZero();
    }

    private static Class<?> type(String name) throws ClassNotFoundException {
        return application.loadClass(name);
    }

    private static Class<?> proxyOf(String name) throws ClassNotFoundException {
        return Proxy.newProxyInstance(application, new Class<?>[] {type(name)}, (_, _, _) -> null)
                .getClass();
    }

    private static synchronized boolean readsDatabase(ClassLoader loader, String name) throws ClassNotFoundException {
        Class<?> shop = loader.loadClass("shop.Shop");
        Method method = Stream.of(
                        shop.getDeclaredMethods(), shop.getSuperclass().getDeclaredMethods())
                .flatMap(Stream::of)
                .filter(each -> each.getName().equals(name) && !each.isBridge())
                .findFirst()
                .orElseThrow();
        return inspector.readsDatabase(shop, method);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "field",
                "helper",
                "lambda",
                "reference",
                "task",
                "functionBean",
                "taskBean",
                "lettuce",
                "jedis",
                "redisson",
                "azureStorage",
                "beanOfAnInterface",
                "proxyWithADatabase",
                "lazyAssociation",
                "helperInAnotherJar",
                "beanInAnotherJar"
            })
    void findsADatabase(String method) throws ClassNotFoundException {
        assertThat(readsDatabase(application, method)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lambdaBean",
                "interfaceWithoutABean",
                "functionInAField",
                "runnableInAField",
                "functionInAParameter",
                "missingClass"
            })
    void countsCodeThatItCannotFollow(String method) throws ClassNotFoundException {
        assertThat(readsDatabase(application, method)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"entity", "entityArray", "nestedEntities", "inheritedEntities"})
    void countsAMethodThatReturnsAnEntity(String method) throws ClassNotFoundException {
        assertThat(readsDatabase(application, method)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "nothing",
                "recursion",
                "functionBeanWithoutADatabase",
                "timestamp",
                "exception",
                "sealedType",
                "proxyWithoutADatabase",
                "otherMethodInAnotherJar",
                "libraryWithAnAbsentOption",
                "typeVariable"
            })
    void findsNoDatabaseInOtherMethodsOfTheSameBean(String method) throws ClassNotFoundException {
        assertThat(readsDatabase(application, method)).isFalse();
    }

    @Test
    void countsAClassWithoutAFile() throws IOException, ClassNotFoundException {
        try (var image = new URLClassLoader(application.getURLs()) {
            @Override
            public @Nullable URL getResource(String name) {
                return null;
            }
        }) {
            assertThat(readsDatabase(image, "nothing")).isTrue();
        }
    }
}
