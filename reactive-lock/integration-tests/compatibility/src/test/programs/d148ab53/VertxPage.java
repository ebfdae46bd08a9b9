// include docs/vertx.md:37
// prints Sold: 1
