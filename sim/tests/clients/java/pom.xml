<!-- The jars of the Java client, for clients_test.go. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>wlmsim</groupId>
  <artifactId>compat</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>org.opensearch.client</groupId>
      <artifactId>opensearch-java</artifactId>
      <version>3.9.0</version>
    </dependency>
  </dependencies>
</project>
