spring:
  application:
    name: transfer-service
  sql:
    init:
      mode: always
      schema-locations:
        - classpath:io/polylock/jdbc/polylock.sql
        - classpath:io/polylock/jdbc/polylock-fence.sql
        - classpath:schema.sql

polylock:
  # A process that has lost its lock cannot overwrite the work of the next holder.
  fence: true

management:
  endpoints:
    web:
      exposure:
        include: health, metrics, locks

bank:
  url: http://localhost:9090

nightly:
  cron: "0 0 3 * * *"
  # Longer than the clocks of the servers differ. Otherwise a server could start the job after another one has finished it.
  lock-at-least-for: 1m
  lock-at-most-for: 1h
