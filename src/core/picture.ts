/**
 * Pictures on cards, as plain data: an adapter draws them, and the platforms show them as images. `alt` tells the same in
 * words. All texts are untrusted and plain, as on the card.
 */
export type Picture = BackupCalendar | FailoverTimeline | Curves;

/** As PNG; fails where it cannot be drawn, and the card then shows the words. */
export type Draw = (picture: Picture) => Promise<Uint8Array>;

/**
 * One night of a guest, one character each: `f` fine, `w` with warnings, `x` failed, `-` no backup, and a blank where
 * nobody knows.
 */
export type Nights = string;

export interface BackupCalendar {
  readonly kind: 'backup-calendar';
  readonly alt: string;
  /** The morning after the last night: `2026-12-23`. */
  readonly last: string;
  /** The worst first; all have the same number of nights, the newest last. */
  readonly rows: readonly { readonly name: string; readonly nights: Nights }[];
  /** Guests that are not among them. */
  readonly left: number;
}

/** Times in epoch seconds. */
export interface FailoverTimeline {
  readonly kind: 'failover-timeline';
  readonly alt: string;
  readonly zone: string;
  readonly node: string;
  /** Of the node. */
  readonly aliveAt: number;
  readonly fencedAt?: number;
  readonly rows: readonly FailoverRow[];
  /** Guests that are not among them. */
  readonly left: number;
}

export interface FailoverRow {
  readonly name: string;
  /** `lost up to 3 min 46 s of changes`. */
  readonly says: string;
  /** What it was started from. */
  readonly copiedAt?: number;
  /** Its last sign of life. */
  readonly aliveAt: number;
  /** Runs again; absent while it does not. */
  readonly upAt?: number;
}

/** Values over time, one chart below the other. Times are epoch seconds. */
export interface Curves {
  readonly kind: 'curves';
  readonly alt: string;
  /** The zone in which the times are written. The card of an alert fills in that of the cluster. */
  readonly zone?: string;
  readonly from: number;
  readonly to: number;
  readonly charts: readonly Chart[];
}

export interface Chart {
  /** `Memory`. */
  readonly title: string;
  /** A fraction of 1 is 100 %. */
  readonly unit: 'fraction' | 'bytes' | 'bytes/s';
  /** The most there can be, which is the top of the chart. Without it, the top follows the values. */
  readonly limit?: number;
  /** One or two. */
  readonly curves: readonly Curve[];
}

export interface Curve {
  /** It is needed where a chart has two: `in`, `out`. */
  readonly name?: string;
  /** The oldest comes first. Where a value is null it is unknown, and the line has a gap. */
  readonly points: readonly (readonly [at: number, value: number | null])[];
  /** It is what is expected and not what was measured, so its line is dashed. */
  readonly isForecast?: true;
}

/** The name of its file. */
export const pictureName = ({ kind }: Picture): string => `${kind}.png`;
