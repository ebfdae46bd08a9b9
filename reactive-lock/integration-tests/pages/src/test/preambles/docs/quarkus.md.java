// Each block of the page is a whole file, so it needs none of the imports in docs.java.
abstract class Preamble {}
