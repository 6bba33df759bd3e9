import { expect, test } from 'vitest';
import type { RecoveryGuest, RecoveryState } from '../../../../handlers/recovery/forecast/cluster-state.ts';
import { recoveryPlanCard } from '../../../../handlers/recovery/page/card.ts';
import { buildRecoveryPlan } from '../../../../handlers/recovery/page/page.ts';
import { BOT } from '../../../support/commands/call-command.ts';
import { GIB, job, NOW } from '../../../support/commands/fake-cluster-reader.ts';

/** Every guest is replicated to the node after its own. */
function cluster(size: number): RecoveryState {
  const names = Array.from({ length: size }, (_, n) => `node${n}`);
  const next = (node: string) => names[(names.indexOf(node) + 1) % size]!;
  const members = names.flatMap((node, n) =>
    Array.from({ length: 30 }, (_, k) => {
      const vmid = 1000 + n * 30 + k;
      const volumes = [{ key: 'rootfs', storage: 'local-zfs', volid: `local-zfs:${vmid}`, replicate: true }];
      const networks = [{ name: 'eth0', bridge: 'vmbr0' }];
      const detail = { vmid, type: 'lxc', name: `guest-${vmid}`, node, status: 'running', volumes, networks };
      return {
        detail,
        backups: [],
        jobs: [`${vmid}-0`],
        copies: new Map([[next(node), 'copied every 5 min']]),
      } as unknown as RecoveryGuest;
    }),
  );
  const jobs = members.map(({ detail: { vmid, node } }) => job(`${vmid}-0`, node, next(node)));
  const zfs = { id: 'local-zfs', type: 'zfspool', content: ['rootdir'], shared: false, active: true };
  return {
    ...{ cluster: 'large', at: NOW, zone: 'UTC', sites: [], bot: BOT, members, places: [] },
    ...{ off: 0, disarmed: false, haSetup: { kind: 'rules', rules: [] }, systems: [] },
    ...{ servers: [], hasNodeProgram: () => true },
    membership: {
      ...{ asked: 'node0', at: NOW, quorate: true, expected: size, present: size, needed: Math.floor(size / 2) + 1 },
      ...{ votesKnown: true, cutOff: [] },
      members: names.map((name) => ({ name, online: true, votes: 1 })),
    },
    holdings: {
      ha: { services: [], placements: [], available: names, maintenanceOrigins: new Map(), arming: 'armed' },
      nodes: names.map((name) => ({ name, online: true, memoryTotal: 256 * GIB })),
      storages: new Map(names.map((name) => [name, [zfs]])),
      bridges: new Map(names.map((name) => [name, ['vmbr0']])),
      files: new Map(),
      rights: new Map(),
      jobs,
      synced: new Map(jobs.map(({ id }) => [id, 1])),
      unreachable: new Set(),
    },
  };
}

test('500 nodes with 30 guests each: every guest has its lines, in files that Discord still takes', async () => {
  const { files = [] } = await recoveryPlanCard(await buildRecoveryPlan(cluster(500)));
  expect(files[1]!.text.match(/^ {2}pct start \d+$/gm)).toHaveLength(15_000);
  for (const { text } of files) expect(Buffer.byteLength(text)).toBeLessThan(10 * 1024 ** 2);
});
