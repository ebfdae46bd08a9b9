package io.reactivelock.consumers;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The poms of applications on JDBC. */
final class BootProject {
    static final String BOOT_3 = "3.5.16";
    static final String BOOT_4 = "4.2.1";

    /** The line before this build's, on which the pages' examples also run. 4.1.4 lacks the R2DBC starter. */
    static final String PREVIOUS_BOOT = "4.1.2";

    static final List<String> VERSIONS = List.of(BOOT_3, BOOT_4);

    /**
     * Boot's beans that a starter replaces with an object of the same public type. The client translates the guard's
     * refusals, a subclass of the interceptor lets a handler join the transaction of an idempotent request, and a
     * subclass of Flyway restores the guard's schema after a clean.
     */
    static final List<String> WRAPPED_BEANS = List.of("r2dbcDatabaseClient", "transactionInterceptor", "flyway");

    private BootProject() {}

    /**
     * @param added a dependency from a page, or nothing
     * @param own the application's dependencies, as group:artifact with an optional version
     */
    static void write(String name, String boot, String added, String... own) throws IOException {
        UserProjects.write(name, """
                <parent>
                  <groupId>org.springframework.boot</groupId>
                  <artifactId>spring-boot-starter-parent</artifactId>
                  <version>%s</version>
                </parent>
                <dependencies>%s%s</dependencies>
                """.formatted(boot, dependencies(own), added));
    }

    static String dependencies(String... coordinates) {
        return Stream.of(coordinates)
                .map(each -> each.split(":", -1))
                .map(part -> "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s</dependency>"
                        .formatted(part[0], part[1], part.length > 2 ? "<version>" + part[2] + "</version>" : ""))
                .collect(Collectors.joining());
    }
}
