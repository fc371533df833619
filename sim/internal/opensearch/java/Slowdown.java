import java.util.Map;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;

/** Lengthens each shard query of the node with one data directory. It outlasts a restart of that node. */
record Slowdown(String data, long shortestNanos, long longestNanos, AtomicLong queries) {
  private static final Map<Long, Slowdown> inForce = new ConcurrentHashMap<>(); // by ID
  private static final AtomicLong ids = new AtomicLong();

  /** Starts a slowdown, and returns its ID. */
  static long start(String data, long shortestNanos, long longestNanos) {
    long id = ids.incrementAndGet();
    inForce.put(id, new Slowdown(data, shortestNanos, longestNanos, new AtomicLong()));
    return id;
  }

  /** Ends a slowdown, and returns the number of queries that it has lengthened. */
  static long end(long id) { return inForce.remove(id).queries.get(); }

  /** Returns the time to add to one query, which is the sum over the node's slowdowns. */
  static long drawNanos(String data) {
    long sum = 0;
    for (Slowdown s : inForce.values()) {
      if (!s.data.equals(data)) continue;
      s.queries.incrementAndGet();
      sum += ThreadLocalRandom.current().nextLong(s.shortestNanos, s.longestNanos + 1);
    }
    return sum;
  }
}
