import { hasFailed, nameOf } from '../pools/disks.ts';
import { damageOf, diskLines, type Finding, findingOf, isUnexplained, isUsable, partOf } from '../pools/findings.ts';
import { labelOf } from '../pools/labels.ts';
import { isResilvering, progressOf, secondsLeft } from '../pools/status.ts';
import { type Kept, split, type Untold } from './memory.ts';

/** A pool has at most two alerts: one about itself and its disks, and one about damaged data. */

const textOf = ({ title, says, next }: Finding, lines: readonly string[]): string =>
  [title, says, ...lines, `Next: ${next}`].join('\n');

/** What is to be posted of the pool as it is remembered now. `hasShrunk`: it has fewer data disks than before. */
export function posted(memory: Kept, key: string, at: number, hasShrunk = false): Untold[] {
  const pool = memory.unwell[key];
  if (!pool) return [];
  const { health, scan, disks, told } = pool;
  const state = { ...split(key), health, scan, disks };
  const finding = findingOf(state);
  if (!finding) {
    delete memory.unwell[key];
    return told ? [wellAgain(key, told.wasDegraded, hasShrunk)] : [];
  }
  // The card of the damage names the disks that returned it.
  if (!told && finding.kind === 'drive-trouble' && key in memory.damaged) return [];

  // A pool that was degraded before, and whose failed disk has only left its tree, has no new one.
  const isNameless = isUnexplained(state) && (told?.isNameless || told?.health !== 'DEGRADED');
  // All disks of a suspended pool count errors, for the one reason.
  const all = [...new Set((isUsable(health) ? disks : disks.filter(hasFailed)).map(partOf))];
  const meant = told?.isNameless ? all : told?.meant;
  // A disk that has no name yet is news all the same, also beside those that were posted before.
  const unnamed = (told?.unnamed ?? 0) + Number(isNameless && !told?.isNameless);
  const parts = [...all.filter((part) => !meant?.includes(part)), ...(isNameless ? [`disk ${unnamed}`] : [])];
  const gist = [finding.severity, finding.title, finding.next, ...all].join('\n');
  const resilver = isResilvering(scan) && isUsable(health) ? progressOf(scan) : undefined;
  const labels = disks.flatMap((disk) => labelOf(memory.labels[state.node], disk, at) ?? []);
  // The time left changes with every look, and a label that has only lost its bay is no news.
  const details = [...labels, ...(resilver && secondsLeft(scan) !== undefined ? ['resilver'] : [])];
  const untold = details.filter((one) => !told?.details.some((said) => said.startsWith(one)));
  if (told?.gist === gist && untold.length === 0) return [];

  const wasDegraded = told?.wasDegraded || health !== 'ONLINE' || finding.word === 'DEGRADED';
  pool.told = { gist, health, details: [...(told?.details ?? []), ...untold], isNameless, unnamed, meant, wasDegraded };
  const names = [...new Set(disks.map(nameOf))].filter(Boolean);
  return [
    {
      kind: finding.kind,
      severity: finding.severity,
      phase: told ? 'goes-on' : 'opens',
      incident: `zfs/${key}`,
      node: state.node,
      parts,
      text: textOf(finding, [...diskLines(state, memory.labels, at), ...(resilver ? [resilver] : [])]),
      facts: { pool: state.name, health, ...(names.length > 0 ? { disks: names } : {}) },
    },
  ];
}

function wellAgain(key: string, wasDegraded: boolean | undefined, hasShrunk: boolean): Untold {
  const { node, name } = split(key);
  const how = wasDegraded ? 'is ONLINE again' : 'has no failed disk and counts no disk errors any more';
  const text = `ZFS pool ${name} on ${node} ${how}${hasShrunk ? ', but has fewer disks than before' : ''}`;
  return { ...ending(`zfs/${key}`, key, text), facts: { pool: name, health: 'ONLINE' } };
}

function ending(incident: string, key: string, text: string): Untold {
  const { node, name } = split(key);
  return { kind: 'zfs-ok', severity: 'info', phase: 'ends', incident, node, text, facts: { pool: name } };
}

/** Ends the alerts of a pool of which nothing says that it is well. */
export function lostSightOf(memory: Kept, key: string, why: string): Untold[] {
  const { node, name } = split(key);
  const open = [...(memory.unwell[key]?.told ? [`zfs/${key}`] : []), ...(key in memory.damaged ? [dataOf(key)] : [])];
  for (const byPool of [memory.unwell, memory.damaged, memory.roles]) delete byPool[key];
  return open.map((incident) => ({ ...ending(incident, key, `ZFS pool ${name} on ${node}, ${why}`), unseen: true }));
}

const dataOf = (key: string): string => `zfs/${key}/data`;

/** `errors`: what the pool counts, or `mailed` where ZED told of one. A pool can be ONLINE with them. */
export function damage(memory: Kept, key: string, errors: number | 'mailed' | undefined, at: number): Untold[] {
  const { node, name } = split(key);
  const before = memory.damaged[key];
  const { health = 'ONLINE', scan = '', disks = [] } = memory.unwell[key] ?? {};
  // What a suspended pool cannot read it counts as data errors, and forgets them when its disks are back.
  if (health === 'SUSPENDED') {
    if (before !== 0) return [];
    delete memory.damaged[key];
    const text = `data errors of ZFS pool ${name} on ${node}, which mean nothing while it is suspended`;
    return [{ ...ending(dataOf(key), key, text), unseen: true }];
  }
  if (errors === 0 && before !== undefined) {
    delete memory.damaged[key];
    return [ending(dataOf(key), key, `ZFS pool ${name} on ${node} has no known data errors any more`)];
  }
  if (!errors) return [];
  const counted = errors === 'mailed' ? 0 : errors;
  // A scrub finds them one by one.
  if (before !== undefined && counted < Math.max(2 * before, 1)) return [];
  memory.damaged[key] = counted;
  const finding = damageOf({ node, name }, counted);
  return [
    {
      kind: finding.kind,
      severity: finding.severity,
      phase: before === undefined ? 'opens' : 'goes-on',
      incident: dataOf(key),
      node,
      text: textOf(finding, diskLines({ node, name, health, scan, disks }, memory.labels, at)),
      facts: { pool: name, ...(counted > 0 ? { dataErrors: counted } : {}) },
    },
  ];
}
