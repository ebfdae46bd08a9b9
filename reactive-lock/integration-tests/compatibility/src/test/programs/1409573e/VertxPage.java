// include docs/vertx.md:30
// prints Sold: 1
