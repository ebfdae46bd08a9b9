// include README.md:41
// prints Sold: 1
