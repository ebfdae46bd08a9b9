/**
 * Database support for the auto-configurations. {@code SqlDatabase} identifies the product behind an R2DBC pool, and
 * {@code LibraryConnectionFactories} keeps the library's statements out of the application's transactions.
 * {@code SqlSchema} checks the schemas at startup and explains the failures.
 * {@code SchemaInstaller} creates them with regard for migration tools and logical replication.
 * {@code GuardSchema} gives the other packages access to the setup of the guard's schema.
 */
@NullMarked
package io.reactivelock.spring.internal.databases;

import org.jspecify.annotations.NullMarked;
