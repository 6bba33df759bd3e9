import { z } from 'zod';
import { maybe } from '../../../../core/pve/answers/fields.ts';
import type { SystemAdvice } from '../../../../core/systems.ts';
import { naturalOrder } from '../../../../core/text/order.ts';
import { someOf } from '../../guest-names.ts';
import { name } from '../../read.ts';
import { lastGood, type Readings } from '../readings.ts';
import type { Judged, Scene } from '../system.ts';

/** What is installed and what waits, from `/nodes/N/apt/versions`: as fresh as the node's last `apt update`. */

export interface VersionsMemory {
  readonly versions: Readings<z.output<typeof versionsSchema>>;
  readonly pins: Readings<z.output<typeof pinSchema>>;
  unequalSince?: number;
}

export const pinSchema = z.object({ pinned: name.nullable() });

/** `proxmox-kernel-6.14` only draws in the newest of its series. */
const KERNEL = /^(?:proxmox|pve)-kernel-(\d[\d.]*-\d.*-pve|\d[\d.]*-\d+-pve)(?:-signed)?$/;

/** `OldVersion` is installed, `Version` is what apt would install. */
export const versionsSchema = z
  .array(
    z.object({
      Package: name,
      Version: maybe(name),
      OldVersion: maybe(name),
      CurrentState: name,
      RunningKernel: maybe(name),
    }),
  )
  .min(1)
  .transform((all) => {
    const installed = all.filter(({ CurrentState }) => CurrentState === 'Installed');
    return {
      manager: installed.find(({ Package }) => Package === 'pve-manager')?.OldVersion,
      updates: installed.filter((one) => one.Version && one.OldVersion && one.Version !== one.OldVersion).length,
      running: all.find(({ RunningKernel }) => RunningKernel)?.RunningKernel,
      newest: installed
        .flatMap(({ Package }) => KERNEL.exec(Package)?.[1] ?? [])
        .sort(naturalOrder)
        .at(-1),
    };
  });

/** Seconds: nodes are upgraded one after the other. */
const UNEQUAL_FOR = 7 * 86_400;
/** By major version; each comes with the last release before the next one. */
const UPGRADE_CHECKS: Readonly<Record<number, string>> = { 7: 'pve7to8', 8: 'pve8to9' };

const named = (some: readonly { readonly node: string }[]): string =>
  someOf(
    some.map(({ node }) => node),
    3,
  );

export function judgeVersions(memory: VersionsMemory, scene: Scene): Pick<Judged, 'advice' | 'lines' | 'commands'> {
  const all = lastGood(memory.versions, scene).map(({ node, facts }) => ({
    node,
    ...facts,
    pin: memory.pins[node]?.good?.facts,
  }));
  const releases = [
    ...Map.groupBy(
      all.filter(({ manager }) => manager),
      ({ manager }) => manager!,
    ),
  ].sort(([a], [b]) => naturalOrder(a, b));
  const which = someOf(
    releases.map(([version, nodes]) => `${version} (${named(nodes)})`),
    3,
  );
  memory.unequalSince = releases.length > 1 ? (memory.unequalSince ?? scene.at) : undefined;
  const behind = all.filter(({ updates }) => updates > 0);
  const due = all.filter(
    ({ running, newest, pin }) =>
      running && (pin?.pinned ? pin.pinned !== running : newest && naturalOrder(newest, running) > 0),
  );
  const advice: SystemAdvice[] = [];
  if (behind.length > 0)
    advice.push({
      key: 'nodes/updates',
      says: `Updates of Proxmox wait on ${named(behind)}.`,
      next: 'install them on one node after the other, with apt dist-upgrade.',
    });
  if (due.length > 0)
    advice.push({
      key: 'nodes/kernel',
      says: `Another kernel waits for a reboot of ${named(due)}${due.every(({ pin }) => pin) ? '' : ', unless the running one is pinned'}.`,
      next: 'for one node after the other: {root}node drain, then {root}node reboot.',
    });
  if (scene.at - (memory.unequalSince ?? scene.at) >= UNEQUAL_FOR)
    advice.push({
      key: 'nodes/versions',
      says: `Nodes have run different versions for more than a week: ${which}. Moving a guest to an older one can fail.`,
      next: 'upgrade the older ones.',
    });
  const [oldest] = releases[0] ?? [];
  if (!oldest) return { advice };
  const check = UPGRADE_CHECKS[Number.parseInt(oldest, 10)];
  const upgrade = check
    ? `Before the next major upgrade, run ${check} on each node yourself: it may mount storage and hang. Read its count of FAILURES; it exits with 0 all the same.`
    : 'Bascule knows no check for a next major upgrade of this version.';
  return { advice, lines: [`Proxmox VE ${which}.`, upgrade], commands: check ? [`${check} --full`] : [] };
}
