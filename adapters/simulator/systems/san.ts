import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { World } from '../cluster/world.ts';
import type { FactsQuestion, FactsQuestions } from './question.ts';

/** One iSCSI volume that every node reaches over two switches, with a volume group on it. */

const PORTALS = ['10.20.1.10', '10.20.2.10'];

const stateOf = cachePerObject((_: World) => ({ isThere: false, queues: true, cut: new Set<string>() }));

/** Without `queues`, multipath has a limited `no_path_retry`, and fails writes while it has no path. */
export function addSan(world: World, { queues = true } = {}): void {
  Object.assign(stateOf(world), { isThere: true, queues });
}

export function setSanPath(world: World, node: string, path: 0 | 1, up: boolean): void {
  const { cut } = stateOf(world);
  if (up) cut.delete(`${node}/${path}`);
  else cut.add(`${node}/${path}`);
  if (stateOf(world).queues) return;
  const isCutOff = PORTALS.every((_, index) => cut.has(`${node}/${index}`));
  for (const storage of world.storagesOf(node).filter(({ type }) => type === 'lvm'))
    world.readOnlyDisks.setCutOff(node, storage, isCutOff);
}

/** `facts` returns undefined where the real question would hang. */
const sanQuestion = (facts: (up: boolean[], queues: boolean) => object | undefined): FactsQuestion => ({
  answer({ world, node }) {
    const { isThere, cut, queues } = stateOf(world);
    if (!isThere) return { state: 'absent', why: 'there is no SAN' };
    const found = facts(
      PORTALS.map((_, path) => !cut.has(`${node}/${path}`)),
      queues,
    );
    if (!found) return { state: 'hangs', why: 'no answer within 20 s' };
    return { state: 'ok', facts: found };
  },
});

/** A lost session is FAILED at first, and FREE once the kernel has given it up. */
const lostSession = (queues: boolean): string => (queues ? 'FAILED' : 'FREE');

const VOLUME_GROUP = {
  name: 'san',
  uuid: 'Zq3vKe-san',
  size: 4 * 2 ** 40,
  free: 2.5 * 2 ** 40,
  missing: 0,
  autoactivated: 0,
};

const lvmOnSan = sanQuestion((up, queues) => {
  if (up.includes(true)) return { groups: [VOLUME_GROUP], thin: [] };
  return queues ? undefined : { groups: [], thin: [] };
});

/** By node, the ten-minute periods in which LVM's tools have scanned its disks in vain. */
const scansOf = cachePerObject((_: World) => new Map<string, Set<number>>());

/** Every node has LVM's tools. Without a volume group they read all its disks each time (run with LVM 2.03). */
function scanDisksInVain(world: World, node: string): void {
  const period = Math.floor(world.clock.now() / toMs(10 * MINUTE));
  const ofLastHour = new Set([...(scansOf(world).get(node) ?? []), period].filter((one) => Math.abs(period - one) < 6));
  scansOf(world).set(node, ofLastHour);
  if (ofLastHour.size >= 4)
    world.harms.note('needless-scan', `${node} has no LVM, and its disks are scanned too often to sleep`);
}

export const sanQuestions: FactsQuestions = {
  multipath: sanQuestion((up, queues) => {
    const whileLimited = up.includes(true) ? '12 chk' : 'off';
    const paths = up.map((isUp, path) => ({
      dev: `sd${'cd'[path]}`,
      kernel: isUp ? 'active' : 'failed',
      check: isUp ? 'ready' : 'faulty',
    }));
    return {
      maps: [
        { name: 'san-vms', uuid: '36001405a1b2c3d4e5f60718293a4b5c6', queueing: queues ? 'on' : whileLimited, paths },
      ],
    };
  }),
  iscsi: sanQuestion((up, queues) => ({
    sessions: PORTALS.map((portal, path) => ({
      target: 'iqn.2020-01.org.example:san',
      portal,
      state: up[path] ? 'LOGGED_IN' : lostSession(queues),
    })),
  })),
  lvm: {
    answer(program, ...more) {
      const { world, node } = program;
      if (!stateOf(world).isThere && world.thinPools.storageOn(node))
        return { state: 'ok', facts: world.thinPools.lvmFacts(node) };
      // LVM leaves out a group whose device fails, and does not call it partial (LVM 2.03.31, recorded).
      const onLvm = world.storagesOf(node).filter(({ type }) => type.startsWith('lvm'));
      if (onLvm.length > 0 && onLvm.every(({ offline }) => offline) && !stateOf(world).cut.size)
        return { state: 'ok', facts: { groups: [], thin: [] } };
      // The volume groups behind other local storages are not simulated.
      if (stateOf(world).isThere || onLvm.length > 0) return lvmOnSan.answer(program, ...more);
      scanDisksInVain(world, node);
      return { state: 'ok', facts: { groups: [], thin: [] } };
    },
  },
};
