// The JSON of package sim/internal/live/control, as far as the live page uses it.

declare const uPlot: typeof import('uplot');

interface ClusterStatus {
  instance: string;
  leader: string;
  allow_faults: boolean;
  nodes: (NodeUp | NodeDown)[];
  faults: {id: string, description: string, step?: string, notice?: string}[];
  absent_voters: string[];
  quorum?: string;
  diverged?: string;
  stalled?: string;
  injected?: string;
  groups?: GroupStatus[];
  notes?: string[];
  profile: string;
  switches?: Record<string, string>;
  loads?: (Searches & {name: string})[];
}

interface ClusterHistory {
  now: number;
  samples: Sample[];
  faults: Span[];
  changes: Span[];
}

interface Span {
  description: string;
  from: number;
  to?: number;
}

interface Interval extends Searches {
  p50_ms: number | null;
  p99_ms: number | null;
}

interface Sample extends Interval {
  from: number;
  to: number;
  groups?: Record<string, Interval>;
  loads?: Record<string, Interval>;
}

interface Searches {
  served: number;
  partial: number;
  throttled: number;
  rejected: number;
  failed: number;
  gave_up?: number;
  in_flight?: number;
  causes?: Record<string, number>;
  error_causes?: Record<string, number>;
  timed_out?: number;
  partial_timed_out?: number;
}

type Role = 'cluster_manager' | 'data' | 'coordinating_only';

interface NodeDown {
  name: string;
  roles: Role[] | null;
  url: string;
  state: 'unresponsive' | 'stopped' | 'killed' | 'died';
  reason?: string;
  restart_in_ms?: number;
}

interface NodeUp extends Searches {
  name: string;
  roles: Role[] | null;
  url: string;
  state: 'running' | 'starting' | 'paused';
  members: number;
  published_version: number;
  notified_version: number;
  cut_off?: boolean;
  removed?: boolean;
  default_group_throttled: number | null;
  holds: string[];
  groups: Group[];
  buckets: Bucket[];
  other_buckets: number;
}

interface ThrottlingTables {
  /** The numeric keys of a group's throttling. Group has a field for each. */
  keys: {name: 'node_limit' | 'shared_limit', label: string}[];
  attributes: {key: string, plural: string}[];
}

interface Group {
  id: string;
  name: string;
  by: string;
  node_limit: number;
  shared_limit: number;
  total_throttled: number | null;
  demo?: boolean;
}

interface GroupStatus {
  id: string;
  name: string;
  setting: string;
  not_enforced?: string;
  outdated?: string[];
  unpublished?: string[];
}

interface Bucket {
  group: string;
  by: string;
  principal: string;
  shared: boolean;
  held: number;
}

interface BurstResult extends Searches {
  warning?: string;
  note?: string;
  failure?: string;
}

interface DemoResult {
  node: string;
  group: string;
  burst: BurstResult;
  on_default: number;
  commands: Command[];
}

/** The fields are all absent unless the demonstration has throttled searches. */
interface ReleaseResult {
  node: string;
  group?: string;
  throttled: number;
  total_throttled: number;
}

/** A command of the control API and its body. */
type Command = [name: string, body: Record<string, unknown>];
