<dependency>
  <groupId>org.mariadb</groupId>
  <artifactId>r2dbc-mariadb</artifactId>
  <version>${r2dbc-mariadb.version}</version>
</dependency>
