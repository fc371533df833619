// The JSON of package sim/internal/live/control, and of page_*.go in package controlapi, as far as the live page uses it.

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
  loads?: unknown[];
  page: {
    loads: LoadReport[];
    load_table?: SearchTable;
    node_table: SearchTable;
    demo: DemoReport;
    has_late_limit: boolean;
    no_principals?: boolean;
    quoted: Record<string, string>;
  };
}

interface ClusterHistory {
  now: number;
  faults: Span[];
  changes: Span[];
  page: {has_loads: boolean, recent_loads: Recent, recent_nodes: Recent, times: number[], splits: Record<string, Split>};
}

interface Span {
  description: string;
  from: number;
  to?: number;
}

interface Recent { title: string, source: string, totals: Totals }

interface Split {
  parts: {title: string, rates: (number[] | null)[], p50: (number | null)[], p99: (number | null)[]}[];
  omission?: string;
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

interface NodeUp {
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
  waiting?: number;
}

interface Outcome {
  conclusion: {lines?: string[], warnings?: string[], failure?: string};
  warning?: string;
}

interface LoadReport extends Outcome {
  name: string;
  state: 'running' | 'stopping' | 'stopped' | 'ended';
  final?: boolean;
}

interface DemoReport {
  version: number;
  before?: string;
  finding?: string;
  after?: string;
  commands?: Command[];
}

/** A command of the control API and its body. */
type Command = [name: string, body: Record<string, unknown>];
