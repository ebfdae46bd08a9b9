// include README.md:45
// prints Sold: 1
