import java.lang.reflect.Method;
import java.util.*;
import org.opensearch.action.ActionRequest;
import org.opensearch.wlm.WorkloadGroupTask;

/** Measures how long the searches of one node wait in a request queue, which OpenSearch reports only as a sum. */
class Waits {
  static final String HEADER = "X-Wlmsim-Waited-Micros";
  /** This is null in a build without a request queue. */
  private static final Method HAS_WAITED = PrincipalFilter.method("hasWaitedInQueue");

  /** When each search in flight was admitted, or null before that. Equal searches must not share an entry. */
  private final Map<ActionRequest, Long> admissions = Collections.synchronizedMap(new IdentityHashMap<>());

  void arrived(ActionRequest search) { if (HAS_WAITED != null) admissions.put(search, null); }

  void admitted(ActionRequest search) { admissions.replace(search, System.nanoTime()); }

  /** Forgets a search, and returns its wait in microseconds if it has waited. */
  OptionalLong ended(ActionRequest search, WorkloadGroupTask task) throws ReflectiveOperationException {
    Long admitted = admissions.remove(search);
    boolean cancelledInQueue = admitted == null && task.isCancelled();
    if (HAS_WAITED == null || !(cancelledInQueue || (Boolean) HAS_WAITED.invoke(task))) return OptionalLong.empty();
    long end = admitted == null ? System.nanoTime() : admitted;
    return OptionalLong.of((end - task.getStartTimeNanos()) / 1000);
  }
}
