package io.reactivelock.spring.fenced

import io.reactivelock.spring.Fenced
import java.util.function.Function
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.flow.single
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.reactor.mono
import org.springframework.data.annotation.Id
import org.springframework.data.annotation.Version
import org.springframework.data.r2dbc.repository.Modifying
import org.springframework.data.r2dbc.repository.Query
import org.springframework.data.relational.core.mapping.Table
import org.springframework.data.repository.kotlin.CoroutineCrudRepository
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.r2dbc.core.awaitRowsUpdated
import reactor.core.publisher.Mono

@Table("fenced_item")
data class CoroutineItem(@Id val sku: String, val units: Int, @Version val version: Long? = null)

/** A part of the repository that the application writes itself. */
interface CoroutineStock {
    suspend fun removeUnits(sku: String, n: Int): Long
}

class CoroutineStockImpl(private val client: DatabaseClient) : CoroutineStock {
    override suspend fun removeUnits(sku: String, n: Int): Long =
        client.sql("UPDATE fenced_item SET units = units - :n WHERE sku = :sku")
            .bind("n", n)
            .bind("sku", sku)
            .fetch()
            .awaitRowsUpdated()
}

/** A repository as a Kotlin application would declare it. */
@Fenced(resource = ["item:#{#sku}"])
interface CoroutineItems : CoroutineCrudRepository<CoroutineItem, String>, CoroutineStock {
    @Modifying
    @Query("UPDATE fenced_item SET units = units + :n, version = version + 1 WHERE sku = :sku")
    suspend fun add(sku: String, n: Int): Int
}

/** Lets Java tests call the repository. */
class CoroutineItemsCaller(private val items: CoroutineItems) {
    private suspend fun changed(sku: String) = items.findById(sku)!!.let { it.copy(units = it.units + 1) }

    /** Returns each kind of write, applied to the item with a given key. */
    fun writes(): List<Function<String, Mono<*>>> = listOf(
        write { items.add(it, 1) },
        write { items.removeUnits(it, -1) },
        write { items.save(changed(it)) },
        write { items.saveAll(listOf(changed(it))).single() },
        write { sku -> items.saveAll(flowOf(sku).map { changed(it) }).toList() },
        write { items.deleteById(it) },
        write { items.delete(changed(it)) },
        write { items.deleteAllById(listOf(it)) },
        write { items.deleteAll(listOf(changed(it))) },
        write { items.deleteAll(flowOf(changed(it))) },
    )

    private fun write(write: suspend (String) -> Any?): Function<String, Mono<*>> =
        Function { sku -> mono { write(sku) } }
}
