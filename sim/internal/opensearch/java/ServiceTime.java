import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.*;
import org.opensearch.common.settings.Settings;
import org.opensearch.core.common.io.stream.*;
import org.opensearch.core.xcontent.*;
import org.opensearch.search.SearchExtBuilder;

/**
 * The time that a shard's query takes, in the simulator's form: "20ms", or a
 * distribution such as {"exponential": {"mean": "20ms"}}. In the body of a search
 * it is ext.wlmsim.service_time, in an index's settings index.wlmsim.service_time.
 */
class ServiceTime extends SearchExtBuilder {
  static final String NAME = "wlmsim", KEY = "service_time";
  private static final Pattern PART = Pattern.compile("([0-9.]+)(nanos|ns|micros|us|µs|ms|s|m|h|d)");
  private static final Map<String, Double> NANOS = Map.of("nanos", 1., "ns", 1., "micros", 1e3, "us", 1e3, "µs", 1e3,
      "ms", 1e6, "s", 1e9, "m", 60e9, "h", 3600e9, "d", 86400e9);
  private final Settings settings;

  ServiceTime(Settings settings) { this.settings = settings; }

  ServiceTime(StreamInput in) throws IOException { this(Settings.readSettingsFromStream(in)); }

  static ServiceTime parse(XContentParser body) throws IOException {
    ServiceTime time = new ServiceTime(Settings.builder().loadFromMap(body.map()).build());
    time.drawNanos(); // fails for an invalid one
    return time;
  }

  /** Returns whether a time is given, which can be 0. */
  boolean given() { return !settings.isEmpty(); }

  long drawNanos() {
    double u = 1 - ThreadLocalRandom.current().nextDouble(); // over 0
    Settings exponential = of("exponential"), lognormal = of("lognormal"), uniform = of("uniform"), pareto = of("pareto");
    if (!exponential.isEmpty()) return (long) (-Math.log(u) * nanos(exponential, "mean"));
    if (!uniform.isEmpty()) return (long) (nanos(uniform, "min") + u * (nanos(uniform, "max") - nanos(uniform, "min")));
    if (!pareto.isEmpty()) return (long) (nanos(pareto, "min") * Math.pow(u, -1 / pareto.getAsDouble("alpha", 1.)));
    if (!lognormal.isEmpty()) {
      double p50 = nanos(lognormal, "p50"), sigma = Math.log(nanos(lognormal, "p99") / p50) / 2.3263;
      return (long) (p50 * Math.exp(sigma * ThreadLocalRandom.current().nextGaussian()));
    }
    return given() ? (long) nanos(settings, KEY) : 0;
  }

  private Settings of(String distribution) { return settings.getByPrefix(KEY + "." + distribution + "."); }

  private static double nanos(Settings from, String key) {
    String text = from.get(key, "");
    double sum = 0;
    int end = 0;
    for (Matcher part = PART.matcher(text); part.find(end) && part.start() == end; end = part.end()) {
      sum += Double.parseDouble(part.group(1)) * NANOS.get(part.group(2));
    }
    if (end == 0 || end < text.length()) throw new IllegalArgumentException(NAME + "." + KEY + ": " + key + " must be a time such as 20ms but was [" + text + "]");
    return sum;
  }

  @Override public String getWriteableName() { return NAME; }
  @Override public void writeTo(StreamOutput out) throws IOException { Settings.writeSettingsToStream(settings, out); }
  @Override public XContentBuilder toXContent(XContentBuilder b, ToXContent.Params p) throws IOException {
    b.startObject(NAME);
    settings.toXContent(b, p);
    return b.endObject();
  }
  @Override public int hashCode() { return settings.hashCode(); }
  @Override public boolean equals(Object o) { return o instanceof ServiceTime t && settings.equals(t.settings); }
}
