version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    open-pull-requests-limit: 5
    groups:
      reactor-and-netty:
        patterns: ['io.projectreactor*', 'io.netty*']
      build:
        patterns: ['org.apache.maven.plugins*', 'org.codehaus.mojo*', 'com.diffplug*', 'org.cyclonedx*']
      tests:
        patterns: ['org.junit*', 'org.assertj*', 'com.tngtech*', 'org.testcontainers*', 'io.zonky*']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ['*']
