// The JSON of package timeline, whose comments explain the fields. Times are in nanoseconds.

interface Holders { names?: string[], more?: number, changed?: boolean, limit: string, waiting?: Holders }

interface GroupState {
  name: string, counters?: boolean, counters_changed?: boolean,
  throttled?: number, throttled_changed?: boolean, of_other_groups?: number,
  buckets: Holders[], more_buckets?: number,
}

interface NodeState { name: string, state: string, changed?: boolean, groups?: GroupState[] }

interface RunRow {
  number: number, at: number, name?: string, text: string, client?: number, node?: string, interest?: number, version?: number, kills?: number[],
  wrong?: boolean, lag?: boolean, busy?: boolean, holds?: boolean, response?: string, panel?: NodeState[],
}

interface RunClient {
  inferred?: boolean,
  node: string, user?: string, group?: string, series?: string, from: number, layer?: number, bin?: number,
  acquired?: number, released?: number, buckets?: number[],
}

interface RunMessage {
  client?: number, from: string, to: string, sent: number, at: number,
  version?: number, fate?: 'lost' | 'unknown', note?: string, carries_name?: boolean,
}

type BucketPoint = [at: number, value: number];

type BinValue = [bin: number, value: number];

interface RunBucket {
  title: string, shared?: boolean, throttled: number, limit: BucketPoint[], monitored?: BucketPoint[],
  peaks: BinValue[], uncounted?: BinValue[], waiting?: BinValue[], peak: number, peak_with_uncounted?: number,
}

/** A fault or an update, as marks.go describes it. Its times are in seconds. */
interface Change { from: number, to: number, description: string, when: string, bands?: { from: number, to: number }[] }

/** The JSON of axis.go. */
interface Axis { end: number, marks?: Change[], unfolded: number, omission?: string }

interface Attempts {
  interval: number, bins: number, layers: { name: string, label: string }[],
  latencies: Record<string, [bin: number, median: number, p95: number][]>,
}

interface RunTimeline {
  events: number, dropped?: number, end: number, axis: Axis, attempts: Attempts,
  clients: RunClient[], rows: RunRow[], messages: RunMessage[], buckets: RunBucket[],
}

/** The parts of the address that a run's page reads. */
interface RunAddress { node?: string, user?: string, group?: string, at?: string, step?: string }

// What the type-checked scripts use of lanes.js and page.js.

interface PictureLane { id: string, label: string, node?: boolean }
type PictureRow = RunRow & { label: string, lane?: string, killed_lanes?: string[] };
type PictureRows = PictureRow[] & {
  /** the searches that began above the picture */
  before: { lane: string, holds: boolean }[],
  messages: (RunMessage & { lanes: string[], mine: boolean })[],
  whole: boolean,
};
declare function picture(rows: PictureRows, lanes: PictureLane[], at: number, href: (row: PictureRow) => string): HTMLElement;
declare let moves: (by: number) => void;
