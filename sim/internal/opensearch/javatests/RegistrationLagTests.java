/*
 * SPDX-License-Identifier: Apache-2.0
 *
 * The OpenSearch Contributors require contributions made to
 * this file be licensed under the Apache-2.0 license or a
 * compatible open source license.
 */

package org.opensearch.wlm;

import org.opensearch.cluster.ClusterState;
import org.opensearch.cluster.metadata.Metadata;
import org.opensearch.cluster.metadata.WorkloadGroup;
import org.opensearch.cluster.service.ClusterService;
import org.opensearch.common.settings.Settings;
import org.opensearch.common.util.concurrent.ThreadContext;
import org.opensearch.core.tasks.TaskId;
import org.opensearch.test.ClusterServiceUtils;
import org.opensearch.test.OpenSearchTestCase;
import org.opensearch.threadpool.TestThreadPool;
import org.opensearch.threadpool.ThreadPool;
import org.opensearch.wlm.MutableWorkloadGroupFragment.ResiliencyMode;
import org.opensearch.wlm.cancellation.WorkloadGroupTaskCancellationService;

import java.util.Map;
import java.util.concurrent.CountDownLatch;

import static org.mockito.Mockito.mock;

public class RegistrationLagTests extends OpenSearchTestCase {

    public void testASearchEndsBeforeItsNodeHasCountersForTheGroup() throws Exception {
        ThreadPool threads = new TestThreadPool(getTestName());
        ClusterService cluster = ClusterServiceUtils.createClusterService(threads);
        CountDownLatch published = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        cluster.addListener(change -> { // blocks all later listeners
            published.countDown();
            try {
                release.await();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
        WorkloadGroupsStateAccessor counters = new WorkloadGroupsStateAccessor();
        WorkloadGroupService service = new WorkloadGroupService(
            mock(WorkloadGroupTaskCancellationService.class),
            cluster,
            threads,
            new WorkloadManagementSettings(Settings.EMPTY, cluster.getClusterSettings()),
            counters
        );

        WorkloadGroup late = new WorkloadGroup(
            "late",
            new MutableWorkloadGroupFragment(ResiliencyMode.ENFORCED, Map.of(ResourceType.CPU, 0.1))
        );
        ClusterState before = cluster.state();
        ClusterState next = ClusterState.builder(before).metadata(Metadata.builder(before.metadata()).put(late)).build();
        Thread update = new Thread(() -> ClusterServiceUtils.setState(cluster, next));
        update.start();
        published.await();
        assertTrue(cluster.state().metadata().workloadGroups().containsKey(late.get_id())); // what a search reads
        complete(service, threads, late); // runs inside the window
        release.countDown();
        update.join();
        complete(service, threads, late);

        assertEquals(1, counters.getWorkloadGroupState(late.get_id()).getTotalCompletions());
        assertEquals(1, counters.getWorkloadGroupState("DEFAULT_WORKLOAD_GROUP").getTotalCompletions());
        cluster.close();
        terminate(threads);
    }

    private static void complete(WorkloadGroupService service, ThreadPool threads, WorkloadGroup group) {
        WorkloadGroupTask task = new WorkloadGroupTask(1, "transport", "indices:data/read/search", "", TaskId.EMPTY_TASK_ID, Map.of());
        try (ThreadContext.StoredContext stored = threads.getThreadContext().stashContext()) {
            threads.getThreadContext().putHeader(WorkloadGroupTask.WORKLOAD_GROUP_ID_HEADER, group.get_id());
            task.setWorkloadGroupId(threads.getThreadContext());
        }
        service.onTaskCompleted(task);
    }
}
