package io.reactivelock.spring.fenced;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Readable;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Row;
import io.r2dbc.spi.RowMetadata;
import io.reactivelock.fencing.internal.mysql.MySqlErrors;
import io.reactivelock.fencing.internal.postgresql.PostgresErrors;
import io.reactivelock.fencing.internal.session.FenceErrors.Stage;
import io.reactivelock.spring.UnfencedWriteException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Post-processor that wraps every {@link DatabaseClient} bean, so that rejections by the guard and by enforced tables
 * arrive as specific exceptions. Templates and repositories built on these clients inherit this. Spring has no R2DBC
 * exception translator that could be extended instead.
 */
final class DatabaseClientPostProcessor implements BeanPostProcessor {
    private static final PostgresErrors ERRORS = new PostgresErrors(DatabaseClientPostProcessor::sqlState);

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        return bean instanceof DatabaseClient client && !(bean instanceof TranslatingClient)
                ? new TranslatingClient(client)
                : bean;
    }

    /**
     * Translates a driver exception, or Spring's wrapper around it.
     *
     * @return the specific exception, or the given error if there is none
     */
    private static Throwable translate(Throwable error) {
        String sqlState = sqlState(error);
        if (sqlState == null) {
            return error;
        }
        return switch (sqlState) {
            case "FG001" -> ERRORS.translateUserError("statement", Stage.OPEN, cause(error));
            case "FG005" -> new UnfencedWriteException(String.valueOf(error.getMessage()), error);
            // lock_not_available: use the same exception as Spring's JDBC support
            case "55P03" -> new CannotAcquireLockException(String.valueOf(error.getMessage()), error);
            default -> error;
        };
    }

    private static Throwable cause(Throwable error) {
        Throwable cause = error.getCause();
        return error instanceof DataAccessException && cause != null ? cause : error;
    }

    private static @Nullable String sqlState(Throwable error) {
        if (error instanceof UnfencedWriteException
                || error instanceof CannotAcquireLockException
                || !(cause(error) instanceof R2dbcException answer)) {
            return null;
        }
        // r2dbc-mysql omits the SQLSTATE of this error
        return answer.getErrorCode() == MySqlErrors.UNGUARDED ? "FG005" : answer.getSqlState();
    }

    /**
     * A client that translates its errors.
     *
     * @param client the delegate
     */
    record TranslatingClient(DatabaseClient client) implements DatabaseClient {
        @Override
        public ConnectionFactory getConnectionFactory() {
            return client.getConnectionFactory();
        }

        @Override
        public GenericExecuteSpec sql(String sql) {
            return translateErrors(client.sql(sql));
        }

        @Override
        public GenericExecuteSpec sql(Supplier<String> sqlSupplier) {
            return translateErrors(client.sql(sqlSupplier));
        }

        /** Wraps each result, because statement errors arrive through it, before Spring translates them. */
        private static GenericExecuteSpec translateErrors(GenericExecuteSpec spec) {
            return spec.filter((statement, next) -> Flux.from(next.execute(statement))
                    .<TranslatingResult>map(TranslatingResult::new)
                    .onErrorMap(DatabaseClientPostProcessor::translate));
        }

        @Override
        public <T> Mono<T> inConnection(Function<Connection, Mono<T>> action) {
            return client.inConnection(action).onErrorMap(DatabaseClientPostProcessor::translate);
        }

        @Override
        public <T> Flux<T> inConnectionMany(Function<Connection, Flux<T>> action) {
            return client.inConnectionMany(action).onErrorMap(DatabaseClientPostProcessor::translate);
        }
    }

    /**
     * A result that translates its errors.
     *
     * @param result the driver's result
     */
    private record TranslatingResult(Result result) implements Result {
        @Override
        public Publisher<Long> getRowsUpdated() {
            return translateErrors(result.getRowsUpdated());
        }

        @Override
        public <T> Publisher<T> map(BiFunction<Row, RowMetadata, ? extends T> mappingFunction) {
            return translateErrors(result.map(mappingFunction));
        }

        @Override
        public <T> Publisher<T> map(Function<? super Readable, ? extends T> mappingFunction) {
            return translateErrors(result.map(mappingFunction));
        }

        @Override
        public Result filter(Predicate<Segment> filter) {
            return new TranslatingResult(result.filter(filter));
        }

        @Override
        public <T> Publisher<T> flatMap(Function<Segment, ? extends Publisher<? extends T>> mappingFunction) {
            return translateErrors(result.flatMap(mappingFunction));
        }

        private static <T> Publisher<T> translateErrors(Publisher<T> answer) {
            return Flux.from(answer).onErrorMap(DatabaseClientPostProcessor::translate);
        }
    }
}
