# A campaign in nine shards: each pod runs the scenarios and the fuzzer on every ninth seed,
# and writes its results to a shared volume. See docs/hosts.md.
apiVersion: batch/v1
kind: Job
metadata:
  name: wlmsim-campaign
spec:
  completionMode: Indexed
  # Keep this equal to SHARDS. An odd number gives each pod both kinds of generated test.
  completions: 9
  parallelism: 9
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      - action: Ignore # an eviction does not use up a retry
        onPodConditions: [{type: DisruptionTarget}]
      - action: FailIndex # failed, invalid input or inconclusive: retrying would not help
        onExitCodes: {operator: In, values: [1, 2, 3]}
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: wlmsim
          image: REGISTRY/wlmsim:COMMIT # replace with the image that you pushed
          env:
            - {name: SHARDS, value: "9"}
            - {name: SCENARIOS, value: /scenarios}
            - {name: RUN_SEEDS, value: "1..1000"}
            - {name: FUZZ_SEEDS, value: "1..20000"}
          workingDir: /results
          command: ["sh", "-c"]
          args:
            - |
              verdict=0
              shard() {
                file=$1-$JOB_COMPLETION_INDEX.json
                rm -f "$file"
                wlmsim "$@" --shard "$JOB_COMPLETION_INDEX/$SHARDS" --format json > "$file.part"
                code=$?
                case $code in
                  0) ;;
                  1|3) [ "$verdict" = 1 ] || verdict=$code ;;
                  *) exit "$code" ;;
                esac
                mv "$file.part" "$file" || exit 4
              }
              shard run "$SCENARIOS" --seeds "$RUN_SEEDS"
              shard fuzz --seeds "$FUZZ_SEEDS" --stop-at-first=false --out "failures/$JOB_COMPLETION_INDEX"
              exit "$verdict"
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: "2", memory: 2Gi}
            limits: {cpu: "2", memory: 4Gi}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: wlmsim-results}
