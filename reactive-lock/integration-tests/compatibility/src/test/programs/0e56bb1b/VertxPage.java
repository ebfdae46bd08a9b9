// include docs/vertx.md:44
// prints Sold: 1
