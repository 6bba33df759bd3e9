import { someOf } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { worsened } from '../worsened.ts';
import { checkOf, type Status } from './answers.ts';
import { type Finding, loss, standstills, weaknesses } from './findings.ts';
import { type CephMemory, type Failure, FORGOTTEN } from './memory.ts';
import { dataNow } from './report.ts';

/** Findings become alerts: one for all that only weakens Ceph, and one each for what stops or loses data. */

type Good = NonNullable<CephMemory['good']>;
export type Stated = Trouble & { readonly state: string };

/** Seconds without an answer: an election of monitors is shorter. */
const SILENCE = 50;
/** Seconds that a server may take to reboot. */
const REBOOT = 900;

export function factsOf(status: Status) {
  const usable = standstills(status, []).length === 0 && !loss(status);
  return { status: status.health, checks: status.checks.map(({ code }) => code), osds: { ...status.osds }, usable };
}

/** The gravest first. */
export function troublesOf(good: Good, { failed, tree }: CephMemory, scene: Scene): Stated[] {
  const { status } = good;
  const disks = tree?.disks ?? [];
  const [still, lost] = [standstills(status, disks), loss(status)];
  const weak = weaknesses(status, disks).map((finding) => withAbsentNodes(finding, scene));
  const silent = Object.values(failed).find(({ is, at, since }) => is === 'silent' && at - since >= SILENCE);
  const grave = [
    ...(silent ? [silence(silent)] : []),
    ...(lost ? [ofData('ceph/lost', 'Ceph reports no missing objects any more', [lost], weak, good)] : []),
    ...(still.length > 0 ? [ofData('ceph/data', 'Ceph reads and writes all data again', still, weak, good)] : []),
  ];
  const warning = weak.length > 0 ? [health(weak, grave.length > 0, good, scene)] : outgrown(grave, scene);
  return [...grave, ...warning, ...flagsLeft(good)];
}

/** Nobody can start a disk or a monitor on a node that is away, and it needs no replacing. */
function withAbsentNodes(finding: Finding, { world }: Scene): Finding {
  const { nodes = [], next } = finding;
  const { away, there } = Object.groupBy(nodes, (node) => (world.nodes[node]?.online === false ? 'away' : 'there'));
  if (!away) return finding;
  const first = `bring back ${someOf(away, 3)}, which ${away.length > 1 ? 'are' : 'is'} unreachable.`;
  return { ...finding, next: `${first} ${there ? `On ${someOf(there, 3)}, ${next}` : 'Stop no other node now.'}` };
}

function outgrown([worse]: readonly Stated[], { world }: Scene): Stated[] {
  const stood = world.systems.some(({ troubles }) => troubles.some(({ key }) => key === 'ceph'));
  return worse && stood ? [{ ...worsened('ceph', worse), state: worse.state }] : [];
}

function worded(findings: readonly Finding[], { at, status, isFirst }: Good) {
  const { state, next, command = 'ceph health detail' } = findings[0]!;
  const states = findings.slice(0, 2).map(({ state }) => state);
  return {
    state,
    subject: 'Ceph',
    title: `Ceph: ${states.join(', ')}${findings.length > 2 ? ` and ${findings.length - 2} more` : ''}`,
    next,
    commands: [command],
    seenAt: at,
    // Of what the very first answer shows nobody knows how long it has lasted.
    after: isFirst ? 0 : Math.min(...findings.map(({ after }) => after)),
    facts: factsOf(status),
  };
}

const meanings = (findings: readonly Finding[]): string[] => findings.slice(0, 5).map(({ means }) => means);

function ofData(key: string, over: string, findings: readonly Finding[], weak: readonly Finding[], good: Good): Stated {
  const means = meanings([...findings, ...weak.filter(({ nodes }) => nodes)]);
  return { ...worded(findings, good), key, over, means, severity: 'critical', nature: 'data' };
}

function health(findings: readonly Finding[], isWorse: boolean, good: Good, { world }: Scene): Stated {
  const isAway = (node: string) => world.nodes[node]?.online === false;
  return {
    ...worded(findings, good),
    key: 'ceph',
    severity: good.status.health === 'HEALTH_ERR' ? 'error' : 'warning',
    means: [...(isWorse ? [] : [dataNow(good.status)]), ...meanings(findings)],
    over: 'Ceph is OK again',
    nodes: [...new Set(findings.flatMap(({ nodes = [] }) => nodes))],
    isWider: findings.some(({ nodes }) => !nodes),
    ...(findings.every(({ nodes }) => nodes?.length && nodes.every(isAway)) && { excusedFor: REBOOT }),
    ...(findings.every(({ wire }) => wire) && { nature: 'wire' }),
    ...(isWorse && { after: 'shown' }),
  };
}

const silence = ({ since, at, why }: Failure): Stated => ({
  key: 'ceph/monitors',
  state: 'NO ANSWER',
  subject: 'Ceph',
  severity: 'critical',
  nature: 'data',
  title: 'Ceph does NOT ANSWER',
  means: [
    'Its monitors probably have no quorum. Then guests with disks on Ceph hang, or soon will.',
    `Last error: ${why}`,
  ],
  next: 'check the storage network, and start the monitors: more than half must run.',
  commands: ['ceph -s --connect-timeout 10', "systemctl status 'ceph-mon@*'"],
  over: 'Ceph answers again',
  since,
  seenAt: at,
  after: 0,
  facts: { status: 'UNKNOWN', checks: [], usable: false },
});

/** While somebody may be at work a flag is no trouble at all, only a line. */
function flagsLeft({ status, at, idleFlagsSince: since }: Good): Stated[] {
  if (since === undefined || at - since < FORGOTTEN) return [];
  const flags = checkOf(status, 'OSDMAP_FLAGS') ? status.flags : [];
  const isNoout = flags.join() === 'noout';
  return [
    {
      key: 'ceph/flags',
      state: isNoout ? 'noout still set' : 'flags still set',
      subject: 'Flags of Ceph',
      severity: 'warning',
      title: `Ceph: ${flags.join(', ') || 'flags of single disks'} set for more than a day`,
      means: [
        isNoout
          ? 'If a disk fails, Ceph makes no new copies of its data.'
          : 'They can keep Ceph from checking data or making new copies.',
      ],
      next: isNoout ? 'if the maintenance is done: {root}ceph unset' : 'if the maintenance is done, unset them.',
      commands: isNoout ? [] : ['ceph health detail'],
      over: 'Ceph has no flags left set',
      since,
      seenAt: at,
      after: 0,
      facts: factsOf(status),
    },
  ];
}
