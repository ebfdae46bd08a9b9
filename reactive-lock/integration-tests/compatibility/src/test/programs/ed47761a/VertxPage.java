// include docs/vertx.md:31
// prints Sold: 1
