package io.reactivelock.generated

import com.zaxxer.hikari.HikariDataSource
import io.r2dbc.spi.Connection
import io.reactivelock.FencingToken
import io.reactivelock.LockClient
import io.reactivelock.LockRequest
import io.reactivelock.blocking.BlockingLockClient
import io.reactivelock.blocking.HeldLock
import io.reactivelock.fencing.jdbc.JdbcFencingGuard
import io.reactivelock.fencing.r2dbc.R2dbcFencingGuard
import io.reactivelock.kotlin.CoroutineLockClient
import io.reactivelock.recipes.MultiLock
import io.reactivelock.testkit.InMemoryLockBackend
import io.reactivelock.testservers.PostgresExtension
import java.util.UUID
import java.util.concurrent.CompletableFuture
import java.util.concurrent.Executors
import javax.sql.DataSource
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.awaitSingle
import kotlinx.coroutines.reactor.mono
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.BeforeEach
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.extension.RegisterExtension
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import reactor.core.publisher.Flux
import reactor.core.publisher.Mono

/** Parallel branches re-enter, read and write an enforced table, and no sale is lost. (A16, A17) */
@Tag("full")
class ReentrySalesTest {
    private val item = "item:${UUID.randomUUID()}"
    private val request = LockRequest.of(item).leaseTime(Patience.LEASE).waitTime(Patience.LIMIT).reentrant()
    private val locks = LockClient.create(InMemoryLockBackend.create())
    private val database = Database.create(Pair(Server.POSTGRESQL, "r2dbc-postgresql"))
    private val pool = database.r2dbcPool("SELECT 1", CONNECTIONS)
    private val guard = R2dbcFencingGuard.create(pool, Patience.OPTIONS)

    @BeforeEach
    fun enforceTheTable() {
        database.execute("CREATE TABLE sales AS SELECT '$item'::text AS item, 0 AS sold")
        guard.createSchema().then(guard.enforce("sales", "item")).block(Patience.LIMIT)
    }

    @AfterEach
    fun close() {
        locks.close().then(pool.disposeLater()).block(Patience.LIMIT)
        database.close()
    }

    @ParameterizedTest(name = "in one transaction: {0}")
    @ValueSource(booleans = [true, false])
    fun coroutinesStoreEachSale(inOneTransaction: Boolean) {
        val client = CoroutineLockClient(locks)

        guard.withLock(locks, request) {
            mono {
                coroutineScope {
                    repeat(BRANCHES) {
                        launch { client.withLock(request) { sell(it.token(), inOneTransaction).awaitSingle() } }
                    }
                }
            }
        }.block(Patience.LIMIT)

        assertThat(database.execute(READ)).containsExactly("$BRANCHES")
    }

    @ParameterizedTest(name = "in one transaction: {0}")
    @ValueSource(booleans = [true, false])
    fun branchesWithSeveralLocksStoreEachSale(inOneTransaction: Boolean) {
        val both = MultiLock.of(item, "$item:till").terms(request)
        val sale = both.withLocks(locks) { held ->
            guard.advance(held.tokens()).then(sell(held.tokens().getValue(item), inOneTransaction))
        }

        // The outer work holds both locks, because a lock that is not re-entered would order the branches by itself.
        both.withLocks(locks) { Flux.range(0, BRANCHES).flatMap { sale }.count() }.block(Patience.LIMIT)

        assertThat(database.execute(READ)).containsExactly("$BRANCHES")
    }

    @ParameterizedTest(name = "in one transaction: {0}")
    @ValueSource(booleans = [true, false])
    fun threadsStoreEachSale(inOneTransaction: Boolean) {
        val threads = Executors.newFixedThreadPool(CONNECTIONS)
        try {
            HikariDataSource().apply { jdbcUrl = database.jdbcUrl() }.use { jdbcPool ->
                val jdbcGuard = JdbcFencingGuard.create(jdbcPool, Patience.OPTIONS)
                val client = BlockingLockClient.create(locks).guard(jdbcGuard)
                val sale = Runnable {
                    client.runWithLock<RuntimeException>(request) { sell(jdbcGuard.dataSource(), inOneTransaction) }
                }

                client.runWithLock<RuntimeException>(request) {
                    List(BRANCHES) { CompletableFuture.runAsync(sale, HeldLock.propagating(threads)) }
                        .forEach { Patience.await("a sale", it) }
                }
            }
        } finally {
            threads.shutdown()
        }

        assertThat(database.execute(READ)).containsExactly("$BRANCHES")
    }

    private fun sell(token: FencingToken, inOneTransaction: Boolean): Mono<Long> =
        if (inOneTransaction) {
            guard.write(item, token) { connection -> read(connection).flatMap { store(connection, it + 1) } }
        } else {
            Mono.usingWhen(pool.create(), ::read) { it.close() }
                .flatMap { sold -> guard.write(item, token) { store(it, sold + 1) } }
        }

    private fun read(connection: Connection): Mono<Int> = Flux.from(connection.createStatement(READ).execute())
        .concatMap { result -> result.map { row, _ -> (row.get(0) as Number).toInt() } }
        .single()

    private fun store(connection: Connection, sold: Int): Mono<Long> =
        Flux.from(connection.createStatement("UPDATE sales SET sold = $sold").execute())
            .concatMap { it.rowsUpdated }
            .single()

    private fun sell(fenced: DataSource, inOneTransaction: Boolean) = fenced.connection.use { connection ->
        connection.autoCommit = !inOneTransaction
        connection.createStatement().use { statement ->
            val sold = statement.executeQuery(READ).apply { next() }.getInt(1)
            statement.executeUpdate("UPDATE sales SET sold = ${sold + 1}")
        }
        if (inOneTransaction) connection.commit()
    }

    companion object {
        private const val BRANCHES = 100
        private const val CONNECTIONS = 8
        private const val READ = "SELECT sold FROM sales"

        @JvmField
        @RegisterExtension
        val SERVER = PostgresExtension()
    }
}
