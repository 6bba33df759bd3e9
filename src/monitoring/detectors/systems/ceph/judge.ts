import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { concernedAfter } from '../concerned.ts';
import type { Judged, Scene } from '../system.ts';
import { groupsThatAre, type Status } from './answers.ts';
import { adviceOf, dataNow, isDataKnown, linesOf, recoveryOf } from './report.ts';
import type { Course } from './state.ts';
import { type Seen, type Stated, troublesOf } from './troubles.ts';

/** Builds the report on one Ceph that has answered at least once. */

/** Why the newest call brought no status, and the trouble that this is. */
export interface Unanswered {
  readonly why: string;
  readonly silent: readonly Stated[];
}

/** None of its lines is about one guest. */
export interface CephJudged extends Judged {
  readonly lines?: readonly string[];
  readonly unknown?: readonly string[];
}

export function judgeCeph(
  snapshot: Seen,
  unanswered: Unanswered | undefined,
  history: Course,
  context: Scene,
): CephJudged {
  const { place, good, tree } = snapshot;
  const { status } = good;
  const before = { ...history };
  const troubles = troublesOf(snapshot, unanswered?.silent ?? [], history, context);
  history.concerned = concernedAfter(before.concerned ?? {}, troubles);
  history.had = trackPeakCounts(before.had, status);
  const unproved = endsWithoutProof(before, snapshot);
  const partlyFixed: Record<string, string> = {};
  if (history.areDisksApart) partlyFixed[place.key] = `${place.name} has no warning left but for its dead disks`;
  const common = {
    seenAt: good.at,
    troubles,
    advice: adviceOf(status, tree, place),
    recovery: recoveryOf(status, place),
    isHealthy: (key: string) => !unanswered && !unproved[key],
    ended: { ...partlyFixed, ...unproved },
  };
  if (unanswered)
    return { ...common, state: troubles[0]?.state ?? 'unknown', unknown: [`State of Ceph: ${unanswered.why}`] };
  const isKnown = isDataKnown(status);
  const lines = linesOf(status, good.rate);
  if (troubles.length === 0) lines.unshift(dataNow(status));
  return {
    ...common,
    state: troubles[0]?.state ?? (isKnown ? healthyState(status) : 'unknown'),
    unknown: isKnown ? [] : ['Placement groups: not all are reported as active now'],
    lines,
  };
}

/** A disk that is down is no trouble if it was taken out on purpose, or its check is muted. */
function healthyState({ osds, flags }: Status): string {
  const down = osds.total - osds.up;
  const words = ['OK'];
  if (down > 0) words.push(`${count(down, 'disk')} down`);
  if (flags.includes('noout')) words.push('noout set');
  return words.join(', ');
}

function trackPeakCounts(had: Course['had'], { osds, monitors }: Status): NonNullable<Course['had']> {
  return {
    disks: osds.up < osds.total ? Math.max(had?.disks ?? 0, osds.total) : 0,
    monitors: monitors.quorum.length < monitors.total ? Math.max(had?.monitors ?? 0, monitors.total) : 0,
  };
}

/** Says for each key why the end of its alert would not mean that it was fixed. */
function endsWithoutProof({ concerned = {}, had }: Course, { place, good: { status } }: Seen): Record<string, string> {
  const isReported = status.manager?.active !== false && groupsThatAre(status, 'not reported') === 0;
  const whyUnproved = (codes: readonly string[]) => {
    const muted = status.muted.filter((code) => codes.includes(code));
    if (muted.length > 0) return `${someOf(muted, 3)} of ${place.name}, which somebody has muted`;
    if (codes.includes('OSD_DOWN') && status.osds.total < (had?.disks ?? 0))
      return `a dead disk of ${place.name}, which was removed`;
    if (codes.includes('MON_DOWN') && status.monitors.total < (had?.monitors ?? 0))
      return `a dead monitor of ${place.name}, which was removed`;
    const needsManager = codes.some((code) => /^(PG|OBJECT|POOL)_/.test(code));
    if (needsManager && !isReported) return `the data of ${place.name}, on which it does not report now`;
    return undefined;
  };
  const ends: Record<string, string> = {};
  for (const [key, codes] of Object.entries(concerned)) {
    const why = whyUnproved(codes);
    if (why) ends[key] = why;
  }
  return ends;
}
