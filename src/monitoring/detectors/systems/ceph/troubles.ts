import { someOf } from '../../guest-names.ts';
import type { Concerning } from '../concerned.ts';
import type { Scene } from '../system.ts';
import { worsened } from '../worsened.ts';
import { checkOf, type Disk, type Status } from './answers.ts';
import { deadAfter } from './dead-disks.ts';
import { DISK_WAIT, disksDown, type Finding, loss, standstills, weaknesses } from './findings.ts';
import { OWN, type Place } from './place.ts';
import { dataNow } from './report.ts';
import { type Course, FORGOTTEN, type Good } from './state.ts';
import { areAway, awayAfter, counting, REBOOT, type Waiting, waitsAfter } from './waits.ts';

/** Findings become alerts: one for all that only weakens Ceph, and one each for what stops or loses data. */

export type Stated = Concerning & { readonly state: string };

export interface Seen {
  readonly place: Place;
  readonly good: Good;
  readonly tree: readonly Disk[];
}

export interface Silence {
  readonly since: number;
  readonly at: number;
  readonly why: string;
}

/** Seconds without an answer: an election of monitors is shorter. */
const SILENCE = 50;
/** Seconds from which on a warning has nothing to do with a disk that fails. */
const STANDING = 900;

export function factsOf(status: Status) {
  const usable = standstills(status, [], OWN).length === 0 && !loss(status);
  return { status: status.health, checks: status.checks.map(({ code }) => code), osds: { ...status.osds }, usable };
}

/** The gravest first. `silent` are those of {@link silence}. It notes in `course` what waits. */
export function troublesOf(seen: Seen, silent: readonly Stated[], course: Course, scene: Scene): Stated[] {
  const { place, good, tree } = seen;
  const { key, name } = place;
  const [still, lost] = [standstills(good.status, tree, place), loss(good.status)];
  const weak = weakByKey(seen, course, scene);
  const causes = weak.flatMap(([, findings]) => findings).filter(({ isDown }) => isDown);
  const grave = [
    ...silent,
    ...(lost ? [ofData(`${key}/lost`, `${name} reports no missing objects any more`, [lost], causes, seen)] : []),
    ...(still.length > 0
      ? [ofData(`${key}/data`, `${name} reads and writes all data again`, still, causes, seen)]
      : []),
  ];
  const warnings = weak.flatMap(([of, findings]) =>
    findings.length > 0 ? health(of, findings, grave.length > 0, seen, scene) : outgrown(of, grave, scene),
  );
  return [...grave, ...warnings, ...flagsLeft(seen)];
}

/** The findings of each of the two alerts for warnings. */
function weakByKey({ place, good, tree }: Seen, course: Course, scene: Scene): [string, Finding[]][] {
  const { status, at } = good;
  const dead = (good.dead ?? deadAfter(undefined, undefined, status)).all.map((disk) => ({
    ...disk,
    after: DISK_WAIT,
    nodes: disk.host && !place.isExternal ? [disk.host] : [],
  }));
  const others = weaknesses(status, tree, place, dead.length > 0).map((one) => ({ ...one, part: one.parts[0]! }));
  const waits = waitsAfter(course.waits, [...dead, ...others], at, scene);
  course.waits = waits;
  course.awayAt = awayAfter(course.awayAt, at, scene);
  const firstOf = (all: readonly Waiting[]) => Math.min(...all.map(({ part }) => waits[part]!.since));
  if (dead.length === 0) delete course.areDisksApart;
  else course.areDisksApart ??= firstOf(dead) - firstOf(others) >= STANDING;
  const findingsOf = (disks: typeof dead, checks: typeof others): Finding[] => {
    const parts = new Set(counting<Waiting>([...disks, ...checks], waits, at).map(({ part }) => part));
    const down = disks.filter(({ part }) => parts.has(part));
    const all = [
      ...(down.length > 0 ? [disksDown(down, status, place)] : []),
      ...checks.filter(({ part }) => parts.has(part)),
    ];
    return all.map((finding) => withAbsentNodes(finding, course, scene));
  };
  return [
    [`${place.key}/disks`, course.areDisksApart ? findingsOf(dead, []) : []],
    [place.key, findingsOf(course.areDisksApart ? [] : dead, others)],
  ];
}

/** Nobody can start a disk or a monitor on a node that is away, and it needs no replacing. */
function withAbsentNodes(finding: Finding, { awayAt = {} }: Course, { world }: Scene): Finding {
  const { nodes = [], next } = finding;
  const { away, there } = Object.groupBy(nodes, (node) => (world.nodes[node]?.online === false ? 'away' : 'there'));
  if (!away && there?.every((node) => node in awayAt))
    return { ...finding, isStarting: true, next: `wait a few minutes: Ceph is starting on ${someOf(there, 3)}.` };
  if (!away) return finding;
  const first = `bring back ${someOf(away, 3)}, which ${away.length > 1 ? 'are' : 'is'} unreachable.`;
  return { ...finding, next: `${first} ${there ? `On ${someOf(there, 3)}, ${next}` : 'Stop no other node now.'}` };
}

function outgrown(key: string, [worse]: readonly Stated[], { world }: Scene): Stated[] {
  const stood = worse && world.systems.some(({ troubles }) => troubles.some((one) => one.key === key));
  return stood ? [{ ...worsened(key, worse), state: worse.state, about: [] }] : [];
}

function worded(findings: readonly Finding[], { place, good: { at, status, isFirst } }: Seen) {
  const { state, next, command = 'ceph health detail' } = findings[0]!;
  const states = findings.slice(0, 2).map(({ state }) => state);
  return {
    state,
    subject: place.name,
    title: `${place.name}: ${states.join(', ')}${findings.length > 2 ? ` and ${findings.length - 2} more` : ''}`,
    next,
    commands: [command],
    parts: findings.flatMap(({ parts }) => parts),
    about: findings.flatMap(({ codes }) => codes),
    seenAt: at,
    // Of what the very first answer shows nobody knows how long it has lasted.
    after: isFirst ? 0 : Math.min(...findings.map(({ after }) => after)),
    facts: factsOf(status),
  };
}

const meanings = (findings: readonly Finding[]): string[] => findings.slice(0, 5).map(({ means }) => means);
const nodesOf = (findings: readonly Finding[]): string[] => [...new Set(findings.flatMap(({ nodes = [] }) => nodes))];

function ofData(
  key: string,
  over: string,
  findings: readonly Finding[],
  causes: readonly Finding[],
  seen: Seen,
): Stated {
  return {
    ...worded(findings, seen),
    key,
    over,
    means: meanings([...findings, ...causes]),
    // Its next step is to bring back these nodes, which another alert may forbid.
    ...(findings[0]!.needsNodes && { nodes: nodesOf(causes), isWider: true }),
    severity: 'critical',
    nature: 'data',
  };
}

function health(key: string, findings: readonly Finding[], isWorse: boolean, seen: Seen, scene: Scene): Stated {
  const { place, good } = seen;
  const isOfDisks = key !== place.key;
  return {
    ...worded(findings, seen),
    key,
    ...(isOfDisks && { subject: `Disks of ${place.name}` }),
    severity: good.status.health === 'HEALTH_ERR' && !isOfDisks ? 'error' : 'warning',
    means: [...(isWorse ? [] : [dataNow(good.status)]), ...meanings(findings)],
    over: isOfDisks ? `${place.name} has its disks again` : `${place.name} is OK again`,
    nodes: nodesOf(findings),
    isWider: findings.some(({ nodes }) => !nodes),
    ...(findings.every(({ nodes }) => areAway(nodes, scene)) && { excusedFor: REBOOT }),
    ...(findings.every(({ wire }) => wire) && !place.isExternal && { nature: 'wire' }),
    ...((isWorse || findings.every(({ isStarting }) => isStarting)) && { after: 'shown' }),
  };
}

export function silence({ key, name, isExternal }: Place, { since, at, why }: Silence): Stated[] {
  if (at - since < SILENCE) return [];
  const cause = isExternal
    ? 'Its monitors have no quorum, or the way to them is cut.'
    : 'Its monitors probably have no quorum.';
  return [
    {
      key: `${key}/monitors`,
      state: 'NO ANSWER',
      subject: name,
      severity: 'critical',
      nature: 'data',
      title: `${name} does NOT ANSWER`,
      means: [`${cause} Then guests with disks on Ceph hang, or soon will.`, `Last error: ${why}`],
      next: 'check the storage network, and start the monitors: more than half must run.',
      commands: ['ceph -s --connect-timeout 10', ...(isExternal ? [] : ["systemctl status 'ceph-mon@*'"])],
      over: `${name} answers again`,
      since,
      seenAt: at,
      after: 0,
      facts: { status: 'UNKNOWN', checks: [], usable: false },
    },
  ];
}

/** While somebody may be at work a flag is no trouble at all, only a line. */
function flagsLeft({ place, good: { status, at, idleFlagsSince: since } }: Seen): Stated[] {
  if (since === undefined || at - since < FORGOTTEN) return [];
  const flags = checkOf(status, 'OSDMAP_FLAGS') ? status.flags : [];
  const isNoout = flags.join() === 'noout';
  const botCanUnset = isNoout && !place.isExternal;
  return [
    {
      key: `${place.key}/flags`,
      state: isNoout ? 'noout still set' : 'flags still set',
      subject: `Flags of ${place.name}`,
      severity: 'warning',
      title: `${place.name}: ${flags.join(', ') || 'flags of single disks'} set for more than a day`,
      means: [
        isNoout
          ? 'If a disk fails, Ceph makes no new copies of its data.'
          : 'They can keep Ceph from checking data or making new copies.',
      ],
      next: botCanUnset
        ? 'if the maintenance is done: {root}ceph unset'
        : 'if the maintenance is done, remove the flags.',
      commands: botCanUnset ? [] : ['ceph health detail'],
      parts: flags,
      about: ['OSDMAP_FLAGS', 'OSD_FLAGS'],
      over: `${place.name} has no flags left set`,
      since,
      seenAt: at,
      after: 0,
      facts: factsOf(status),
    },
  ];
}
