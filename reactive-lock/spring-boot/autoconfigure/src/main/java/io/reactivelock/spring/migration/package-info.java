/**
 * Lets Flyway's and Liquibase's migrations write to enforced tables. A post-processor for each tool gives it a {@code
 * MigrationDataSource}, whose sessions the tables' triggers recognise. All other sessions are still rejected.
 */
@NullMarked
package io.reactivelock.spring.migration;

import org.jspecify.annotations.NullMarked;
