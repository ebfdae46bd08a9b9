<dependency>
  <groupId>io.r2dbc</groupId>
  <artifactId>r2dbc-mssql</artifactId>
  <version>${r2dbc-mssql.version}</version>
</dependency>
