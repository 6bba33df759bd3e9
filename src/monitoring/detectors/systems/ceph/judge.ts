import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { concernedAfter } from '../concerned.ts';
import type { Judged, Scene } from '../system.ts';
import { groupsThatAre, type Status } from './answers.ts';
import { adviceOf, dataNow, isDataKnown, linesOf, recoveryOf } from './report.ts';
import type { Course } from './state.ts';
import { type Seen, type Stated, troublesOf } from './troubles.ts';

/** The report on one Ceph that has answered at least once. */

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

export function judgeCeph(seen: Seen, unanswered: Unanswered | undefined, course: Course, scene: Scene): CephJudged {
  const { place, good, tree } = seen;
  const { status } = good;
  const before = { ...course };
  const troubles = troublesOf(seen, unanswered?.silent ?? [], course, scene);
  course.concerned = concernedAfter(before.concerned ?? {}, troubles);
  course.had = hadAfter(before.had, status);
  const unproved = endsWithoutProof(before, seen);
  const inPart = course.areDisksApart
    ? { [place.key]: `${place.name} has no warning left but for its dead disks` }
    : {};
  const lasting = {
    seenAt: good.at,
    troubles,
    advice: adviceOf(status, tree, place),
    recovery: recoveryOf(status, place),
    isWell: (key: string) => !unanswered && !unproved[key],
    ended: { ...inPart, ...unproved },
  };
  if (unanswered)
    return { ...lasting, state: troubles[0]?.state ?? 'unknown', unknown: [`State of Ceph: ${unanswered.why}`] };
  const isKnown = isDataKnown(status);
  return {
    ...lasting,
    state: troubles[0]?.state ?? (isKnown ? calmState(status) : 'unknown'),
    unknown: isKnown ? [] : ['Placement groups: not all are reported as active now'],
    lines: [...(troubles.length > 0 ? [] : [dataNow(status)]), ...linesOf(status, good.rate)],
  };
}

/** A disk that is down is no trouble if it was taken out on purpose, or its check is muted. */
function calmState({ osds, flags }: Status): string {
  const down = osds.total - osds.up;
  return `OK${down > 0 ? `, ${count(down, 'disk')} down` : ''}${flags.includes('noout') ? ', noout set' : ''}`;
}

function hadAfter(had: Course['had'], { osds, monitors }: Status): NonNullable<Course['had']> {
  return {
    disks: osds.up < osds.total ? Math.max(had?.disks ?? 0, osds.total) : 0,
    monitors: monitors.quorum.length < monitors.total ? Math.max(had?.monitors ?? 0, monitors.total) : 0,
  };
}

/** By key, why the end of that alert would not mean that it was mended. */
function endsWithoutProof({ concerned = {}, had }: Course, { place, good: { status } }: Seen): Record<string, string> {
  const isReported = status.manager?.active !== false && groupsThatAre(status, 'not reported') === 0;
  const whyOf = (codes: readonly string[]) => {
    const muted = status.muted.filter((code) => codes.includes(code));
    if (muted.length > 0) return `${someOf(muted, 3)} of ${place.name}, which somebody has muted`;
    if (codes.includes('OSD_DOWN') && status.osds.total < (had?.disks ?? 0))
      return `a dead disk of ${place.name}, which was removed`;
    if (codes.includes('MON_DOWN') && status.monitors.total < (had?.monitors ?? 0))
      return `a dead monitor of ${place.name}, which was removed`;
    const needsManager = codes.some((code) => /^(PG|OBJECT|POOL)_/.test(code));
    return needsManager && !isReported ? `the data of ${place.name}, on which it does not report now` : undefined;
  };
  return Object.fromEntries(
    Object.entries(concerned).flatMap(([key, codes]) => {
      const why = whyOf(codes);
      return why ? [[key, why]] : [];
    }),
  );
}
