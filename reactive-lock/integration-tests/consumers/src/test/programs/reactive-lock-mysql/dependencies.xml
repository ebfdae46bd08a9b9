<dependency>
  <groupId>org.mariadb</groupId>
  <artifactId>r2dbc-mariadb</artifactId>
  <version>${r2dbc-mariadb.version}</version>
</dependency>
<!-- for the module path -->
<dependency>
  <groupId>io.reactivelock</groupId>
  <artifactId>reactive-lock-requires-r2dbc</artifactId>
</dependency>
