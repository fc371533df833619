import java.util.Map;
import org.apache.hc.core5.http.HttpHost;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.opensearch.generic.Requests;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;
import org.opensearch.client.transport.httpclient5.ResponseException;

public class Start {
  public static void main(String[] args) throws Exception {
    var up = new ProcessBuilder("wlmsim up --http 127.0.0.1:0 --format json --exit-with-parent".split(" ")).start();
    var url = jakarta.json.Json.createReader(new java.io.StringReader(up.inputReader().readLine())).readObject().getJsonArray("nodes").getJsonObject(0).getString("url");
    try (var transport = ApacheHttpClient5TransportBuilder.builder(HttpHost.create(url)).build()) {
      var client = new OpenSearchClient(transport);
      client.index(i -> i.index("films").id("1").document(Map.of("title", "Up")));
      client.generic().execute(Requests.builder().method("PUT").endpoint("/_wlmsim/throttle").json("{\"next\": 1}").build()).close();
      try { client.search(s -> s.index("films"), Map.class); } catch (ResponseException e) { System.out.println(e.status()); } // 429
      System.out.println(client.search(s -> s.index("films"), Map.class).hits().hits().get(0).source().get("title")); // Up
    } finally { up.destroy(); }
  }
}
