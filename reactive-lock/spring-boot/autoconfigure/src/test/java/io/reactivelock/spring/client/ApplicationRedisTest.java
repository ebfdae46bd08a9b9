package io.reactivelock.spring.client;

import static io.reactivelock.Waiting.PATIENCE;
import static io.reactivelock.spring.client.StartFailures.find;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.resource.ClientResources;
import io.reactivelock.spring.internal.StartupException;
import io.reactivelock.spring.internal.redis.LockRedisClient;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.data.redis.autoconfigure.LettuceClientOptionsBuilderCustomizer;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;
import org.springframework.test.util.ReflectionTestUtils;
import reactor.core.publisher.Mono;

/** Nothing here connects: the tests look at the address of the client that the locks use. */
@DisplayName("Locks go to the Redis that the application uses")
@Tag("full")
class ApplicationRedisTest {
    static final ClassLoader WITHOUT_SPRING_DATA =
            new FilteredClassLoader("org.springframework.boot.data.redis", "org.springframework.data.redis");

    private final ApplicationContextRunner withoutSpringData = new ApplicationContextRunner()
            .withClassLoader(WITHOUT_SPRING_DATA)
            .withConfiguration(AutoConfigurations.of(RedisLockAutoConfiguration.class));
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    SslAutoConfiguration.class,
                    DataRedisAutoConfiguration.class,
                    RedisLockAutoConfiguration.class,
                    ReactiveLockAutoConfiguration.class));

    private static LettuceConnectionFactory lettuce(String uri) {
        return new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration(uri));
    }

    @Test
    @DisplayName("with any kind of configuration")
    void followsAnyKindOfConfiguration() {
        runner.withBean(LettuceConnectionFactory.class, () -> new LettuceConnectionFactory("redis.prod.example", 6380))
                .run(goTo("redis.prod.example", 6380));
        runner.withBean(LettuceConnectionFactory.class, () -> lettuce("redis://me:secret@redis.prod.example:6380/2"))
                .run(context -> {
                    assertGoesTo(context, "redis.prod.example", 6380);
                    assertThat(uri(context).getDatabase()).isEqualTo(2);
                    assertCredentials(uri(context), "me", "secret");
                });
        runner.withBean(LettuceConnectionFactory.class, () -> lettuce("redis-sentinel://one:1,two:2/3#mymaster"))
                .run(context -> {
                    assertThat(uri(context).getSentinels())
                            .extracting(RedisURI::getHost)
                            .containsExactlyInAnyOrder("one", "two");
                    assertThat(uri(context).getSentinelMasterId()).isEqualTo("mymaster");
                });
        runner.withBean(LettuceConnectionFactory.class, () -> lettuce("redis-socket:///run/redis.sock"))
                .run(context -> assertThat(uri(context).getSocket()).isEqualTo("/run/redis.sock"));
    }

    @Test
    @Tag("nightly")
    @ExtendWith(OutputCaptureExtension.class)
    @DisplayName("with a warning if a refresh can replace the factory")
    void warnsOfAFactoryInARefreshScope(CapturedOutput output) {
        String warning = "The locks keep the address and credentials";
        Supplier<LettuceConnectionFactory> factory = () -> lettuce("redis://redis.prod.example:6380");
        runner.withBean(LettuceConnectionFactory.class, factory).run(goTo("redis.prod.example", 6380));
        assertThat(output.getAll()).doesNotContain(warning);

        runner.withInitializer(context -> {
                    context.getBeanFactory().registerScope("refresh", new SimpleThreadScope());
                    BeanDefinitionRegistry beans = (BeanDefinitionRegistry) context.getBeanFactory();
                    BeanDefinition target = new RootBeanDefinition(LettuceConnectionFactory.class, "refresh", factory);
                    beans.registerBeanDefinition(
                            "mine",
                            ScopedProxyUtils.createScopedProxy(new BeanDefinitionHolder(target, "mine"), beans, true)
                                    .getBeanDefinition());
                })
                .run(goTo("redis.prod.example", 6380));

        assertThat(output.getAll()).containsOnlyOnce(warning);
    }

    @Test
    @DisplayName("with any declared type of the factory's bean")
    void findsAFactoryOfAnyDeclaredType() {
        runner.withBean(RedisConnectionFactory.class, () -> lettuce("redis://redis.prod.example:6380"))
                .run(goTo("redis.prod.example", 6380));
        // Boot does not see this factory and creates a second one
        ApplicationContextRunner reactive = runner.withBean(
                "mine", ReactiveRedisConnectionFactory.class, () -> lettuce("redis://redis.prod.example:6380"));
        reactive.run(context -> {
            assertThat(context).hasBean("redisConnectionFactory");
            assertGoesTo(context, "redis.prod.example", 6380);
        });
        reactive.withPropertyValues("spring.data.redis.host=boots.example").run(goTo("boots.example", 6379));
        reactive.withBean(RedisStandaloneConfiguration.class, () -> new RedisStandaloneConfiguration("bean.example"))
                .run(goTo("bean.example", 6379));
    }

    @Test
    @DisplayName("without Boot's auto-configuration of Redis")
    void worksWithoutBootsRedisAutoConfiguration() {
        ApplicationContextRunner bare = new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(RedisLockAutoConfiguration.class, ReactiveLockAutoConfiguration.class));

        bare.withBean(LettuceConnectionFactory.class, () -> lettuce("redis://redis.prod.example:6380"))
                .run(goTo("redis.prod.example", 6380));
        // the factory is never called, so an application without locks starts
        bare.withBean(RedisConnectionFactory.class, ApplicationRedisTest::unknown)
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LockRedisClient.class));
    }

    /** Creates its own client, like a factory that discovers its server or rotates its credentials. */
    static class OwnClientFactory extends LettuceConnectionFactory {
        @Override
        protected AbstractRedisClient createClient() {
            return RedisClient.create("redis://found.example:7000");
        }
    }

    @Test
    @DisplayName("with the client that a custom factory creates")
    void usesTheClientOfACustomFactory() {
        runner.withBean(LettuceConnectionFactory.class, OwnClientFactory::new).run(goTo("found.example", 7000));
    }

    @Test
    @DisplayName("with TLS, login and options of its factory")
    void usesTheOptionsOfTheFactory() {
        RedisCredentials login = RedisCredentials.just("iam", "token");
        RedisCredentialsProviderFactory logins = new RedisCredentialsProviderFactory() {
            @Override
            public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration address) {
                return () -> Mono.just(login);
            }
        };
        LettuceClientConfiguration options = LettuceClientConfiguration.builder()
                .redisCredentialsProviderFactory(logins)
                .commandTimeout(Duration.ofSeconds(7))
                .clientName("orders")
                .useSsl()
                .verifyPeer(SslVerifyMode.CA)
                .startTls()
                .build();
        runner.withBean(
                        LettuceConnectionFactory.class,
                        () -> new LettuceConnectionFactory(new RedisStandaloneConfiguration("one.example"), options))
                .run(context -> {
                    RedisURI uri = uri(context);
                    assertCredentials(uri, "iam", "token");
                    assertThat(uri.getTimeout()).isEqualTo(Duration.ofSeconds(7));
                    assertThat(uri.getClientName()).isEqualTo("orders");
                    assertThat(uri.isSsl() && uri.isStartTls()).isTrue();
                    assertThat(uri.getVerifyMode()).isEqualTo(SslVerifyMode.CA);
                });
        runner.run(
                context -> assertThat(client(context).getResources()).isSameAs(context.getBean(ClientResources.class)));
    }

    @Test
    @DisplayName("through the primary factory, if there are several")
    void usesThePrimaryFactory() {
        runner.withBean("cache", LettuceConnectionFactory.class, () -> lettuce("redis://cache.example"))
                .withBean(
                        "sessions",
                        LettuceConnectionFactory.class,
                        () -> lettuce("redis://sessions.example"),
                        definition -> definition.setPrimary(true))
                .run(goTo("sessions.example", 6379));
        runner.withBean("cache", LettuceConnectionFactory.class, () -> lettuce("redis://cache.example"))
                .withBean(
                        "internal",
                        LettuceConnectionFactory.class,
                        () -> lettuce("redis://internal.example"),
                        definition -> definition.setAutowireCandidate(false))
                .run(goTo("cache.example", 6379));
    }

    @Test
    @DisplayName("and never to localhost: startup fails with several factories and no primary one")
    void rejectsSeveralFactoriesWithoutAPrimary() {
        ApplicationContextRunner two = runner.withBean(
                        "cache", LettuceConnectionFactory.class, () -> lettuce("redis://cache.example"))
                .withBean("sessions", RedisConnectionFactory.class, () -> lettuce("redis://sessions.example"));

        two.run(refused("connection factory among [cache, sessions]", "@Primary"));
        two.withPropertyValues("reactive-lock.redis.url=redis://localhost:1")
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LockRedisClient.class));
        // the application names this address, and its locks have been there so far
        two.withPropertyValues("spring.data.redis.host=boots.example").run(goTo("boots.example", 6379));
    }

    @Test
    @DisplayName("and never to localhost: startup fails with a static list of a master and its replicas")
    void rejectsAStaticListOfMasterAndReplicas() {
        RedisStaticMasterReplicaConfiguration servers = new RedisStaticMasterReplicaConfiguration("primary.example");
        servers.addNode("replica.example", 6379);

        runner.withBean(LettuceConnectionFactory.class, () -> new LettuceConnectionFactory(servers))
                .run(refused("static list of a master and its replicas", "spring.data.redis.sentinel"));
        for (ApplicationContextRunner any :
                new ApplicationContextRunner[] {runner, withoutSpringData, withoutLettuce(ApplicationRedisTest::unknown)
                }) {
            any.withPropertyValues("spring.data.redis.masterreplica.nodes=one:1,two:2")
                    .run(refused("static list of a master and its replicas", "spring.data.redis.sentinel"));
        }
    }

    @Test
    @DisplayName("through Jedis")
    void usesTheAddressOfAJedisFactory() {
        RedisStandaloneConfiguration address = new RedisStandaloneConfiguration("jedis.example", 6380);
        address.setUsername("me");
        address.setPassword("secret");
        address.setDatabase(4);
        JedisClientConfiguration options =
                JedisClientConfiguration.builder().useSsl().build();
        withoutLettuce(() -> new JedisConnectionFactory(address, options))
                .withPropertyValues("spring.data.redis.host=boots.example", "spring.data.redis.timeout=7s")
                .run(context -> {
                    assertGoesTo(context, "jedis.example", 6380);
                    assertThat(uri(context).getDatabase()).isEqualTo(4);
                    assertThat(uri(context).isSsl()).isTrue();
                    assertThat(uri(context).getTimeout()).isEqualTo(Duration.ofSeconds(7));
                    assertCredentials(uri(context), "me", "secret");
                });
        withoutLettuce(() ->
                        new JedisConnectionFactory(
                                new RedisSentinelConfiguration("mymaster", Set.of("one:1")), options) {
                            // Does nothing, because the real method would connect to the sentinels.
                            @Override
                            public void start() {}
                        })
                .run(context -> assertThat(uri(context).getSentinels())
                        .extracting(RedisURI::getHost)
                        .containsExactly("one"));
        runner.withPropertyValues("spring.data.redis.client-type=jedis").run(goTo("localhost", 6379));
    }

    @Test
    @DisplayName("from spring.data.redis, if the factory does not expose its address: standalone")
    void fallsBackToStandaloneProperties() {
        withoutLettuce(ApplicationRedisTest::unknown)
                .withPropertyValues(
                        "spring.data.redis.url=rediss://me:secret@there:4321/5",
                        "spring.data.redis.timeout=7s",
                        "spring.data.redis.client-name=orders")
                .run(context -> {
                    assertThat(context).doesNotHaveBean(LettuceConnectionFactory.class);
                    assertGoesTo(context, "there", 4321);
                    RedisURI uri = uri(context);
                    assertThat(uri.getDatabase()).isEqualTo(5);
                    assertCredentials(uri, "me", "secret");
                    assertThat(uri.isSsl()).isTrue();
                    assertThat(uri.getTimeout()).isEqualTo(Duration.ofSeconds(7));
                    assertThat(uri.getClientName()).isEqualTo("orders");
                });
    }

    @Test
    @DisplayName("from spring.data.redis, if the factory does not expose its address: Sentinel")
    void fallsBackToSentinelProperties() {
        withoutLettuce(ApplicationRedisTest::unknown)
                .withPropertyValues(
                        "spring.data.redis.database=3",
                        "spring.data.redis.password=secret",
                        "spring.data.redis.sentinel.master=mymaster",
                        "spring.data.redis.sentinel.nodes=one:1,two:2",
                        "spring.data.redis.sentinel.username=watch",
                        "spring.data.redis.sentinel.password=dog")
                .run(context -> {
                    RedisURI uri = uri(context);
                    assertThat(uri.getSentinels())
                            .extracting(RedisURI::getHost)
                            .containsExactlyInAnyOrder("one", "two");
                    assertThat(uri.getSentinels()).allSatisfy(one -> assertCredentials(one, "watch", "dog"));
                    assertThat(uri.getSentinelMasterId()).isEqualTo("mymaster");
                    assertThat(uri.getDatabase()).isEqualTo(3);
                    assertCredentials(uri, null, "secret");
                });
    }

    @Test
    @DisplayName("from spring.data.redis, if the factory does not expose its address: Cluster")
    void fallsBackToClusterProperties() {
        withoutLettuce(ApplicationRedisTest::unknown)
                .withPropertyValues(
                        "spring.data.redis.username=me",
                        "spring.data.redis.password=secret",
                        "spring.data.redis.cluster.nodes=one:1,two:2")
                .run(context -> {
                    Iterable<?> nodes = (Iterable<?>)
                            Objects.requireNonNull(ReflectionTestUtils.getField(client(context), "initialUris"));
                    assertThat(nodes).extracting("host").containsExactlyInAnyOrder("one", "two");
                    assertThat(nodes).allSatisfy(node -> assertCredentials((RedisURI) node, "me", "secret"));
                });
    }

    @Test
    @DisplayName("and never to localhost: startup fails if the address is unknown")
    void failsToStartIfTheAddressIsUnknown() {
        withoutLettuce(ApplicationRedisTest::unknown)
                .run(refused("no single Lettuce or Jedis", "spring.data.redis.url"));
        withoutLettuce(ApplicationRedisTest::unknown)
                .withPropertyValues("spring.data.redis.timeout=7s")
                .run(refused("no single Lettuce or Jedis", "spring.data.redis.url"));
        runner.withPropertyValues("spring.data.redis.client-type=jedis")
                .withClassLoader(new FilteredClassLoader("redis.clients.jedis"))
                .run(refused("connection factory among []", "spring.data.redis.url"));
        // connection details, as a test container supplies them
        withoutLettuce(ApplicationRedisTest::unknown)
                .withBean(DataRedisConnectionDetails.class, () -> new DataRedisConnectionDetails() {
                    @Override
                    public Standalone getStandalone() {
                        return Standalone.of("localhost", 6379);
                    }
                })
                .run(goTo("localhost", 6379));
    }

    @Test
    @DisplayName("with auto-reconnect and a frequent refresh of the Cluster topology")
    void enablesReconnectAndTopologyRefresh() {
        LettuceClientOptionsBuilderCustomizer own =
                options -> options.autoReconnect(false).pingBeforeActivateConnection(false);
        runner.withPropertyValues("spring.data.redis.cluster.nodes=one:1")
                .withBean(LettuceClientOptionsBuilderCustomizer.class, () -> own)
                .run(context -> {
                    ClusterClientOptions options =
                            (ClusterClientOptions) client(context).getOptions();
                    assertThat(options.isAutoReconnect()).isTrue();
                    assertThat(options.isPingBeforeActivateConnection()).isFalse();
                    assertThat(options.getTopologyRefreshOptions().getAdaptiveRefreshTimeout())
                            .isEqualTo(Duration.ofSeconds(1));
                    assertThat(options.getTopologyRefreshOptions().getAdaptiveRefreshTriggers())
                            .isNotEmpty();
                });
        runner.withBean(LettuceClientOptionsBuilderCustomizer.class, () -> own).run(context -> {
            assertThat(client(context)).isInstanceOf(RedisClient.class);
            assertThat(client(context).getOptions().isAutoReconnect()).isTrue();
        });
    }

    @ParameterizedTest
    @DisplayName("at the same address with and without Spring Data Redis")
    @ValueSource(
            strings = {
                "",
                "url=redis://there:6379",
                "url=redis://secret@there:1/ database=3 username=other",
                "url=redis://:a%40b:c@there:1/2?database=5",
                "url=rediss://me:secret@there:1/2 host=other port=2",
                "url=redis://[::1]:1",
                "host=there port=1 database=3 username=me password=secret timeout=7s client-name=orders",
                "host=there password= ssl.enabled=true connect-timeout=3s",
                "ssl.enabled=false ssl.bundle=unused",
                "sentinel.master=main sentinel.nodes=one:1 sentinel.password=dog database=3 ssl.enabled=true",
                "sentinel.master=main sentinel.nodes[0]=one:1 url=redis://me:secret@there:1/2 cluster.nodes=two:2",
                "cluster.nodes=one:1,two:2 url=rediss://me:secret@there:1 cluster.max-redirects=9",
                "cluster.nodes=one:1 lettuce.cluster.refresh.period=3s"
                        + " lettuce.cluster.refresh.dynamic-refresh-sources=false"
            })
    void readsThePropertiesAsBootDoes(String settings) {
        String[] properties = Stream.of(settings.split(" "))
                .map(setting -> setting.isEmpty() ? "" : "spring.data.redis." + setting)
                .toArray(String[]::new);

        runner.withPropertyValues(properties)
                .run(boots -> withoutSpringData
                        .withPropertyValues(properties)
                        .run(ours -> assertThat(describe(client(ours))).isEqualTo(describe(client(boots)))));
    }

    @Test
    @DisplayName("on the default port, if the URL has none")
    void acceptsAUrlWithoutAPort() {
        withoutSpringData
                .withPropertyValues("spring.data.redis.url=redis://there")
                .run(goTo("there", 6379));
    }

    private static Set<String> describe(AbstractRedisClient client) {
        Set<String> parts = new TreeSet<>();
        parts.add("connects in " + client.getOptions().getSocketOptions().getConnectTimeout());
        if (client.getOptions() instanceof ClusterClientOptions cluster) {
            var refresh = cluster.getTopologyRefreshOptions();
            parts.add(
                    cluster.getMaxRedirects() + " " + refresh.getRefreshPeriod() + refresh.useDynamicRefreshSources());
            ((Iterable<?>) Objects.requireNonNull(ReflectionTestUtils.getField(client, "initialUris")))
                    .forEach(node -> parts.add(describe((RedisURI) node)));
        } else {
            RedisURI uri = (RedisURI) Objects.requireNonNull(ReflectionTestUtils.getField(client, "redisURI"));
            parts.add(describe(uri));
            uri.getSentinels().forEach(sentinel -> parts.add("sentinel " + describe(sentinel)));
        }
        return parts;
    }

    private static String describe(RedisURI uri) {
        RedisCredentials login = Objects.requireNonNull(
                uri.getCredentialsProvider().resolveCredentials().block(PATIENCE));
        return "%s:%s/%s#%s as %s %s, TLS %s, named %s, within %s"
                .formatted(
                        uri.getHost(),
                        uri.getPort(),
                        uri.getDatabase(),
                        uri.getSentinelMasterId(),
                        login.getUsername(),
                        Arrays.toString(login.getPassword()),
                        uri.isSsl(),
                        uri.getClientName(),
                        uri.getTimeout());
    }

    @ParameterizedTest
    @DisplayName("and never to localhost: startup fails with an invalid URL, without showing its password")
    @ValueSource(strings = {"", "there:1", "redis://me:se cret@there", "redis://me:secret@my_host", "redis://there/a"})
    void rejectsAnInvalidUrl(String url) {
        withoutSpringData
                .withPropertyValues("spring.data.redis.url=" + url)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("it is not a Redis URL")
                        .hasMessageNotContaining("cret"));
    }

    /** Sets up an application that uses another driver, such as Jedis or Redisson. */
    private ApplicationContextRunner withoutLettuce(Supplier<RedisConnectionFactory> factory) {
        return runner.withBean(RedisConnectionFactory.class, factory);
    }

    private static RedisConnectionFactory unknown() {
        return (RedisConnectionFactory) Proxy.newProxyInstance(
                RedisConnectionFactory.class.getClassLoader(),
                new Class<?>[] {RedisConnectionFactory.class},
                (me, call, its) -> {
                    if (call.getName().equals("hashCode")) {
                        return 0;
                    }
                    throw new UnsupportedOperationException(call.getName());
                });
    }

    private static ContextConsumer<AssertableApplicationContext> goTo(String host, int port) {
        return context -> assertGoesTo(context, host, port);
    }

    private static void assertGoesTo(AssertableApplicationContext context, String host, int port) {
        assertThat(context).hasNotFailed();
        assertThat(uri(context).getHost()).isEqualTo(host);
        assertThat(uri(context).getPort()).isEqualTo(port);
    }

    private static ContextConsumer<AssertableApplicationContext> refused(String description, String action) {
        return context -> {
            StartupException refusal = find(context.getStartupFailure(), StartupException.class);
            assertThat(refusal).hasMessageContaining(description);
            assertThat(refusal.analysis().getAction()).contains("reactive-lock.redis.url=redis://HOST:6379", action);
        };
    }

    private static void assertCredentials(RedisURI uri, @Nullable String user, String password) {
        RedisCredentials credentials = Objects.requireNonNull(
                uri.getCredentialsProvider().resolveCredentials().block(PATIENCE));
        assertThat(credentials.getUsername()).isEqualTo(user);
        assertThat(credentials.getPassword()).isEqualTo(password.toCharArray());
    }

    private static RedisURI uri(AssertableApplicationContext context) {
        return (RedisURI) Objects.requireNonNull(ReflectionTestUtils.getField(client(context), "redisURI"));
    }

    private static AbstractRedisClient client(AssertableApplicationContext context) {
        return (AbstractRedisClient)
                Objects.requireNonNull(ReflectionTestUtils.getField(context.getBean(LockRedisClient.class), "client"));
    }
}
