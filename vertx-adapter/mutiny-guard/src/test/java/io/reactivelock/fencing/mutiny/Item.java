package io.reactivelock.fencing.mutiny;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

@Entity
@Table(name = "item")
class Item {
    @Id
    String sku = "";

    int sold;

    Item() {}

    Item(String sku) {
        this.sku = sku;
    }
}
