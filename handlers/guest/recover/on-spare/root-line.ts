import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { setAsideLine } from '../../../../src/core/operations/guest/set-aside.ts';
import { GUEST_TOOL } from '../../../../src/core/pve/type-words.ts';
import { quoteForShell } from '../../../../src/core/text/shell-word.ts';
import type { SpareRefusal } from './judge.ts';

/** What root types on the spare for a guest that the bot leaves out, and on the lost host before that rejoins. */

export interface RootRestore {
  readonly guest: Pick<Guest, 'type' | 'vmid'>;
  readonly node: string;
  readonly volid: string;
  readonly storage: string | undefined;
  /** The node of its stopped twin, whose config has to make way. */
  readonly twinOn: string | undefined;
  readonly freeVmid: number;
}

/** A guest that needs other settings must not start before somebody has changed them, now or at the next boot. */
export function describeRootRestore(restore: RootRestore, left: NonNullable<SpareRefusal['root']>): string {
  const { freeVmid, guest, node, storage, twinOn } = restore;
  const vmid = left === 'number' ? freeVmid : guest.vmid;
  const [tool, file] = [GUEST_TOOL[guest.type], quoteForShell(restore.volid)];
  const unpack = guest.type === 'lxc' ? `pct restore ${vmid} ${file}` : `qmrestore ${file} ${vmid}`;
  const lines = [
    ...(twinOn !== undefined && left !== 'number' ? [setAsideLine([{ ...guest, node: twinOn }])] : []),
    storage === undefined ? unpack : `${unpack} --storage ${storage}`,
    left === 'nothing' ? `${tool} start ${vmid}` : `${tool} set ${vmid} --onboot 0`,
  ];
  const then = left === 'nothing' ? '' : ', and check its settings before you start it';
  return `as root on ${node}${then}: ${lines.join(' && ')}`;
}

/** The `rank`th number from `first` on that nobody has, so that the lines of several guests do not collide. */
export function nthFreeVmid(first: number, used: ReadonlySet<number>, rank: number): number {
  for (let vmid = first, passed = 0; ; vmid += 1) {
    if (used.has(vmid)) continue;
    if (passed === rank) return vmid;
    passed += 1;
  }
}

/** The host may still be starting its guests, one by one. While any of them runs, all keep their configs. */
export function keepFromBootingLine(guests: readonly Pick<Guest, 'type' | 'vmid' | 'node'>[]): string {
  const stops = [...Map.groupBy(guests, ({ type }) => GUEST_TOOL[type])].map(
    ([tool, own]) =>
      `for v in ${own.map(({ vmid }) => vmid).join(' ')}; do ${tool} stop $v; ${tool} status $v | grep -q stopped || { echo "NOT done: type this again"; exit; }; done`,
  );
  return `(${[...stops, setAsideLine(guests)].join('; ')})`;
}
