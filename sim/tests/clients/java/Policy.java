import java.util.concurrent.Callable;
import org.opensearch.client.transport.httpclient5.ResponseException;

class Policy {
  static <T> T patiently(Callable<T> search) throws Exception { // patiently(() -> client.search(...))
    for (int attempt = 1; ; attempt++) {
      try {
        return search.call();
      } catch (ResponseException e) {
        if (e.status() != 429 || attempt == 5) throw e;
      }
      Thread.sleep((long) ((50 << attempt) * (1 + Math.random())));
    }
  }
}
