package io.reactivelock.generated.statements;

import io.reactivelock.generated.Database;
import java.util.List;

/** The tables that statements write. */
final class Tables {
    private final Database database;
    private final String read;

    Tables(Database database) {
        this.database = database;
        String columns = "`where`, `limit`, `returning`, `order`, `it's`, `current`, a$1"
                .replace('`', database.pair().isPostgres() ? '"' : '`');
        this.read = "SELECT concat_ws('|', 'item', id, shelf, n, note, " + columns + ") FROM item"
                + " UNION ALL SELECT concat_ws('|', 'other', other_id, label) FROM other";
        database.execute(
                "CREATE TABLE item (id INT PRIMARY KEY, shelf VARCHAR(20), n INT DEFAULT 0, note TEXT, "
                        + columns.replace(",", " INT DEFAULT 1,") + " INT DEFAULT 1)",
                "CREATE TABLE other (other_id INT PRIMARY KEY, label TEXT)",
                "INSERT INTO item (id, shelf, note) VALUES"
                        + " (1, 'own', 'a'), (2, 'own', 'b'), (3, 'own', 'c'), (4, 'foreign', 'c')",
                "INSERT INTO other VALUES (1, 'a'), (2, 'b')");
    }

    /** Saves the current rows for {@link #restore}. */
    void save() {
        database.execute(
                "CREATE TABLE saved_item AS SELECT * FROM item", "CREATE TABLE saved_other AS SELECT * FROM other");
    }

    void restore() {
        database.execute(
                "DELETE FROM item",
                "INSERT INTO item SELECT * FROM saved_item",
                "DELETE FROM other",
                "INSERT INTO other SELECT * FROM saved_other");
    }

    List<String> rows() {
        return database.execute(read).stream().sorted().toList();
    }
}
