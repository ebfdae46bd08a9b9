package io.reactivelock.spring.fenced

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.reactor.mono
import kotlinx.coroutines.withContext
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.r2dbc.core.awaitRowsUpdated
import reactor.core.publisher.Mono

/** A plain write from a coroutine on another dispatcher. */
class CoroutineBookings(private val client: DatabaseClient) {
    fun book(account: String): Mono<Long> = mono {
        withContext(Dispatchers.IO) {
            client.sql("INSERT INTO booking (account) VALUES (:account)")
                .bind("account", account)
                .fetch()
                .awaitRowsUpdated()
        }
    }
}
