import { unhurried } from '../../../../core/system-paces.ts';
import { someOf } from '../../guest-names.ts';
import { ANSWERED, askNodes, nodeQuestion, unread } from '../readings.ts';
import type { Ask, Judged, Scene, System, Trouble } from '../system.ts';
import { worsened } from '../worsened.ts';
import { FORGOTTEN, type SanMemory, see, wants } from './memory.ts';
import { type NodePaths, pathsOf, pathTroubles } from './paths.ts';
import { described, stateOf } from './report.ts';
import { spaceOf, spaceTroubles } from './space.ts';
import { volumeTroubles } from './volumes.ts';

/** iSCSI, multipath and LVM. Without SSH only thin pools can be seen. */

function asks(memory: SanMemory, scene: Scene): Ask[] {
  const { nodes, limits } = scene.world;
  const withAgent = new Set(limits.withAgent.filter((node) => memory.iscsi[node]?.failed?.status !== ANSWERED.refused));
  // LVM reads every volume, and freezes with one that has no path.
  const mayAskLvm = (node: string) => withAgent.has(node) && !memory.standing[`san/${node}/cut-off`];
  const ofLvm = askNodes('lvm', memory.lvm, scene, unhurried(limits.pace));
  return [
    ...askNodes('multipath', memory.multipath, scene),
    ...askNodes('iscsi', memory.iscsi, scene),
    ...ofLvm.filter(({ endpoint }) => mayAskLvm(nodeQuestion(endpoint)!.node)),
    ...Object.entries(memory.storages)
      .filter(([node]) => !withAgent.has(node) && nodes[node]?.online)
      .filter(([node, all]) => all.some(({ thin }) => thin) || memory.lvm[node]?.good?.facts.thin.length)
      .map(([node]) => ({ endpoint: `/nodes/${node}/disks/lvmthin`, every: limits.pace.health })),
  ];
}

function judge(memory: SanMemory, scene: Scene): Judged | undefined {
  const found = { paths: pathsOf(memory, scene), ...spaceOf(memory, scene) };
  const ofPaths = found.paths.flatMap((paths) => pathTroubles(paths, memory));
  const cutOff = new Set(ofPaths.flatMap(({ nature, nodes = [] }) => (nature === 'data' ? nodes : [])));
  const troubles = [...ofPaths, ...volumeTroubles(memory, scene, cutOff), ...spaceTroubles(found, memory, scene)];
  troubles.push(...outgrown(memory, troubles));
  const ended = { ...vanished(memory, found.paths), ...forgotten(memory) };
  memory.standing = Object.fromEntries(troubles.map(({ key, subject }) => [key, subject]));
  const times = (found.paths.length > 0 ? found.paths : [...found.groups, ...found.pools]).map(({ at }) => at);
  const hangs = Object.values(memory.lvm).some(({ failed }) => failed?.status === ANSWERED.hangs);
  if (times.length + troubles.length === 0 && !hangs) return undefined;
  const unknown = [
    ...unread('Paths', memory.multipath, scene),
    ...unread('iSCSI sessions', memory.iscsi, scene),
    ...unread('LVM', memory.lvm, scene),
  ];
  const state = stateOf(found, troubles, unknown.length === 0);
  return { state, seenAt: Math.min(scene.at, ...times), troubles, ended, unknown, ...described(found) };
}

function outgrown({ standing }: SanMemory, troubles: readonly Trouble[]): Trouble[] {
  const now = new Map(troubles.map((one) => [one.key, one]));
  return Object.keys(standing).flatMap((key) => {
    const worse = now.get(key.replace(/\/paths$/, '/cut-off').replace(/\/(meta)?data$/, '/stopped'));
    return worse && !now.has(key) ? worsened(key, worse) : [];
  });
}

/** A node that boots while the SAN is dead lists no failed path: it lists nothing. */
function vanished(memory: SanMemory, paths: readonly NodePaths[]): Record<string, string> {
  const now = new Map(paths.map(({ node, volumes, targets }) => [node, [...volumes, ...targets]]));
  const ended: Record<string, string> = {};
  for (const [node, names] of Object.entries(memory.ailing ?? {})) {
    const gone = names.filter((name) => !now.get(node)?.some((one) => one.name === name));
    if (gone.length === 0) continue;
    for (const part of ['paths', 'cut-off'])
      ended[`san/${node}/${part}`] = `${node} no longer lists ${someOf(gone, 3)}: removed, or cut off from the SAN`;
  }
  memory.ailing = Object.fromEntries(
    [...now].map(([node, all]) => [node, all.filter(({ up, of }) => up < of).map(({ name }) => name)]),
  );
  return ended;
}

/** What was only forgotten must not end as if it were back. */
function forgotten({ forgetful, standing }: SanMemory): Record<string, string> {
  const keys = forgetful.splice(0).flatMap((node) => [`san/${node}/paths`, `san/${node}/volumes`]);
  const why = `what is gone for ${FORGOTTEN / 86_400} days counts as removed`;
  return Object.fromEntries(keys.filter((key) => standing[key]).map((key) => [key, `${standing[key]}: ${why}`]));
}

export const sanSystem: System<SanMemory> = {
  system: 'san',
  title: 'SAN',
  kinds: { bad: 'san-trouble', ok: 'san-ok' },
  blank: { multipath: {}, iscsi: {}, lvm: {}, had: {}, storages: {}, levels: {}, standing: {}, forgetful: [] },
  asks,
  wants,
  see,
  judge,
};
