import { SITE_WORLDS } from '../../adapters/simulator/cluster/site-worlds.ts';
import { basculeRights, startSimulator } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { configSchema } from '../../src/config/schema.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { ALICE } from './bots.ts';
import { GOALS } from './goals.ts';
import { inProcessWith } from './in-process.ts';
import type { Row } from './table.ts';

/** The time to the plan that recovers all VMs of one of two nodes. That node answers nothing, as one without power. */

const ANSWER_MS = 40;
/** An answer over SSH includes the start of the node program. */
const SSH_MS = 200;

async function timeToPlan(count: number): Promise<number> {
  const vm = { kind: 'qemu', node: 'pve2', storage: 'local-zfs', disk: 1 } as const;
  const guests = Array.from({ length: count }, (_, n) => ({ ...vm, vmid: 100 + n, name: `guest${n}` }));
  const replication = guests.map(({ vmid }) => ({ id: `${vmid}-0`, target: 'pve1' }));
  const world = { ...SITE_WORLDS['two-nodes'](), ...basculeRights(), guests, replication };
  const ssh = { programSha256: nodeProgramSha256() };
  const cluster = await startSimulator({ world, ssh, ownAddresses: true });
  const nodes = cluster.nodes.map((node) => {
    const { host, port, hostKey } = cluster.ssh(node);
    return [node, { host, port, hostKeys: [hostKey] }] as const;
  });
  const home = {
    urls: cluster.urls,
    token: cluster.token('bascule@pve!operate'),
    fingerprints: [cluster.fingerprint],
    shell: { user: cluster.sshUser, key: cluster.sshKey, nodes: Object.fromEntries(nodes) },
  };
  const config = configSchema.parse({
    clusters: { home },
    people: { alice: { slack: ALICE.slack, roles: ['admin'] } },
    limits: UNLIMITED,
    store: { file: ':memory:' },
  });
  await cluster.unplug('pve2', 'hang');
  cluster.world.expect(1);
  cluster.onRequest({ times: Number.POSITIVE_INFINITY }, { kind: 'delay', ms: ANSWER_MS });
  cluster.faults.programStartMs = SSH_MS;
  const { asks, stop } = await inProcessWith(config, ':memory:', 'by hand');
  try {
    return await asks('recover pve2 seen:"its power light is off"', new RegExp(`start ${count} guests`));
  } finally {
    await stop();
    await cluster.close();
  }
}

export async function recoverRows(): Promise<Row[]> {
  // The first plan is there to load and compile the code.
  await timeToPlan(2);
  const [baseline, measured] = [await timeToPlan(10), await timeToPlan(100)];
  const what = 'plan of recover for a node with 100 guests, against 10';
  return [{ what, measured, baseline, unit: 'ms', aim: GOALS.tenfoldRecoveryRatio }];
}
