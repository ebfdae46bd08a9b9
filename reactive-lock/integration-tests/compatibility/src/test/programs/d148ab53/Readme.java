// include README.md:7
// prints Sold: 1
