import type { SystemAdvice } from '../../../../core/systems.ts';
import { count, size } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import type { Judged, Trouble } from '../system.ts';
import { type NodePaths, type Reach, sum } from './paths.ts';
import { type Group, groupKey, type ThinPool, usedOf } from './space.ts';

/** The SAN as people are shown it. */

interface Found {
  readonly paths: readonly NodePaths[];
  readonly groups: readonly Group[];
  readonly pools: readonly ThinPool[];
}

const waysOf = ({ volumes, targets }: NodePaths) => (volumes.length > 0 ? volumes : targets);
const lost = (all: readonly Reach[]) => sum(all, 'of') - sum(all, 'up');
const ofAll = (all: readonly Reach[]) => (all.length > 0 ? `${sum(all, 'up')} of ${sum(all, 'of')}` : '-');
const fill = ({ data = 0, metadata = 0 }: ThinPool) => Math.max(data, metadata);
const figure = (used: number | undefined) => (used === undefined ? 'unknown' : `${Math.floor(used)} %`);
const fullest = (lines: string[]) => [...lines.slice(0, 4), ...(lines[4] ? [`… ${lines.length - 4} less full`] : [])];

export function stateOf({ paths, pools, groups }: Found, troubles: readonly Trouble[], isKnown: boolean): string {
  const ways = paths.flatMap(waysOf);
  const worst = troubles.find(({ severity }) => severity !== 'warning');
  if (!worst && lost(ways) > 0) return `${lost(ways)} of ${sum(ways, 'of')} paths DOWN`;
  const title = (worst ?? troubles[0])?.title;
  if (title) return title.replace(/^SAN |( on |:).*/g, '');
  if (!isKnown) return 'partly unknown';
  if (ways.length > 0) return `OK, ${count(sum(ways, 'of'), 'path')}`;
  return `OK, ${pools.length > 0 ? count(pools.length, 'thin pool') : count(groups.length, 'volume group')}`;
}

export function described({ paths, groups, pools }: Found): Pick<Judged, 'lines' | 'table' | 'advice' | 'recovery'> {
  const ofGroups = groups
    .toSorted((a, b) => usedOf(b) - usedOf(a))
    .map((one) => `Volume group ${one.name} on ${someOf(one.nodes, 3)}: ${size(one.free)} of ${size(one.size)} free`);
  const ofPools = pools
    .toSorted((a, b) => fill(b) - fill(a))
    .map(
      (it) =>
        `Thin pool ${it.group}/${it.name} on ${it.node}: data ${figure(it.data)}, metadata ${figure(it.metadata)}`,
    );
  const rows = paths
    .toSorted((a, b) => lost(waysOf(b)) - lost(waysOf(a)))
    .map(({ node, volumes, targets }) => [node, String(volumes.length || '-'), ofAll(volumes), ofAll(targets)]);
  const names = [...new Set(paths.flatMap(waysOf).map(({ name }) => name))].sort();
  const recovery = [
    `SAN storage of ${count(paths.length, 'node')}: ${someOf(names, 6)}.`,
    'After an outage: start the switches and the SAN before the nodes, and check all paths before guests start.',
  ];
  return {
    lines: [...fullest(ofGroups), ...fullest(ofPools)],
    advice: [...singlePath(paths), ...groups.flatMap(autoactivation)],
    ...(paths.length > 0 && { table: { columns: ['Node', 'Volumes', 'Paths', 'Sessions'], rows }, recovery }),
  };
}

function singlePath(paths: readonly NodePaths[]): SystemAdvice[] {
  const nodes = paths.filter((one) => waysOf(one).some(({ of }) => of === 1)).map(({ node }) => node);
  const says = `Only one path leads to the SAN from ${someOf(nodes, 3)}: a switch reboot can stop guests.`;
  const next = 'add a second path over another switch, with multipath.';
  return nodes.length > 0 ? [{ key: 'san/single-path', says, next }] : [];
}

function autoactivation(group: Group): SystemAdvice[] {
  const { name, nodes, autoactivated } = group;
  const says = `Every node activates ${count(autoactivated, 'guest disk')} of the shared group ${name} at boot: creating or moving guests can fail.`;
  const next = 'run lvchange --setautoactivation n for each of them.';
  return nodes.length > 1 && autoactivated > 0 ? [{ key: `${groupKey(group)}/autoactivation`, says, next }] : [];
}
