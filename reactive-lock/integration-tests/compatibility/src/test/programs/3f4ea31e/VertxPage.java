// include docs/vertx.md:29
// prints Sold: 1
