<!-- No appender: thousands of programs provoke warnings of the guard and the drivers on purpose. -->
<configuration>
  <root level="INFO"/>
</configuration>
