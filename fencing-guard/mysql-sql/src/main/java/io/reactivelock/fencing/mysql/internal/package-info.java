/**
 * The guard's SQL script for MySQL and MariaDB, and the class that reads it. On the module path, a class finds only the
 * resources of its own jar. This package is not API: it changes without notice.
 */
@NullMarked
package io.reactivelock.fencing.mysql.internal;

import org.jspecify.annotations.NullMarked;
