import java.net.URI;
import java.util.*;
import java.util.concurrent.Callable;
import org.apache.hc.core5.http.HttpHost;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.opensearch.core.msearch.RequestItem;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;

/** Searches once and prints what the application gets: see clients_test.go. */
public class Measure {
  public static void main(String[] args) {
    var hosts = Arrays.stream(args).skip(1).map(url -> HttpHost.create(URI.create(url))).toArray(HttpHost[]::new);
    try (var transport = ApacheHttpClient5TransportBuilder.builder(hosts).build()) {
      var client = new OpenSearchClient(transport);
      // With aggregations, since this client is the strictest about their answers.
      Callable<?> search = () -> client.search(s -> s.index("logs").aggregations("t", a -> a.terms(t -> t.field("f")))
          .aggregations("a", a -> a.avg(t -> t.field("f"))).aggregations("s", a -> a.stats(t -> t.field("f"))), Map.class);
      if (args[0].equals("msearch")) {
        var one = RequestItem.of(r -> r.header(h -> h.index("logs")).body(b -> b));
        var items = client.msearch(m -> m.searches(one, one), Map.class).responses();
        System.out.print("no error; items");
        for (var item : items) System.out.print(" " + (item.isFailure() ? item.failure().status() : item.result().status()));
        return;
      }
      if (args[0].equals("policy")) Policy.patiently(search);
      else search.call();
      System.out.println("hits");
    } catch (Exception e) {
      e.printStackTrace();
      System.out.println("`" + e.getClass().getSimpleName() + "`");
    }
  }
}
