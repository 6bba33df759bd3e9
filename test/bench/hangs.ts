import { PBS_TOKEN_LINES } from '../../adapters/proxmox/pbs.ts';
import { startFleet } from '../../adapters/simulator/fleet/index.ts';
import { DEFAULT_PVE, type Simulator } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { configSchema } from '../../src/config/schema.ts';
import { NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { ALICE } from './bots.ts';
import { GOALS } from './goals.ts';
import { inProcessWith } from './in-process.ts';
import type { Row } from './table.ts';

/**
 * The time to the card while something unrelated is broken, in a cluster of four nodes and 20 guests. Each command meets
 * a bot that has just started and monitors nothing, so it has to find out by itself what hangs.
 */

const ANSWER_MS = 40;
const ALWAYS = Number.POSITIVE_INFINITY;
const ANSWERED = new RegExp(String.raw`^(?!.*(\bwas not\b|Not planned|${NOT_ALLOWED}|not understood))`);

/** None of these is about `z7d`, or needs the NAS. */
const LINES = [
  'cluster status',
  'show z7-g0',
  'start z7-g4',
  'ct create hostname:fresh node:z7a',
  'migrate z7-g8 z7b',
  'file versions z7-g0 /etc/hosts',
  'restore z7-g9',
  'backup list',
];
const RECOVER = 'recover z7-g3 seen:"its power light is off"';

interface Situation {
  readonly name: string;
  readonly isNodeOff?: true;
  readonly begin?: (cluster: Simulator) => Promise<void> | void;
  readonly beforeEachBot?: (cluster: Simulator) => void;
}

/** The bots share no store, so each would leave one more worker of pvedaemon hanging, until none is left. */
function letNasHangAnew(cluster: Simulator): void {
  cluster.switchStorage('nas', true);
  if (cluster.nodes.some((node) => cluster.world.workers.heldOn(node).length > 0))
    throw new Error('a worker still hangs');
  cluster.switchStorage('nas', false, 'hang');
}

async function letHang(cluster: Simulator, node: string): Promise<void> {
  cluster.hang({ path: `/nodes/${node}/`, times: ALWAYS });
  await cluster.silence(node, 'hang');
}

const SITUATIONS: readonly Situation[] = [
  { name: 'all well' },
  { name: 'a node is off', isNodeOff: true },
  { name: 'a node hangs', begin: (cluster) => letHang(cluster, 'z7d') },
  {
    name: 'a node is off, the NAS hangs',
    isNodeOff: true,
    beforeEachBot: letNasHangAnew,
  },
];

export async function hangRows(): Promise<Row[]> {
  const rows: Row[] = [];
  let recoverMs: number | undefined;
  for (const { name, isNodeOff, begin, beforeEachBot } of SITUATIONS) {
    const ssh = { programSha256: nodeProgramSha256() };
    const fleet = await startFleet({
      pbsTokenLines: PBS_TOKEN_LINES,
      pve: DEFAULT_PVE,
      clusters: ['z7'],
      isTidy: true,
      nights: 3,
      snapshots: 3,
      ssh,
    });
    const cluster = fleet.cluster('z7');
    // The first round is there to load and compile the code.
    if (rows.length === 0) for (const line of LINES) await timeToCard(cluster, line);
    if (isNodeOff) await cluster.unplug('z7d', 'hang');
    await begin?.(cluster);
    cluster.onRequest({ times: ALWAYS }, { kind: 'delay', ms: ANSWER_MS });
    const measure = async (line: string, aim: number | undefined) => {
      beforeEachBot?.(cluster);
      const measured = await timeToCard(cluster, line);
      rows.push({ what: `to the card, ${name}: ${line.replace(/ (z7|hostname).*/, '')}`, measured, unit: 'ms', aim });
      return measured;
    };
    for (const line of LINES) await measure(line, GOALS.cardWhileHangingMs);
    if (isNodeOff) recoverMs = await measure(RECOVER, recoverMs && recoverMs + GOALS.cardWhileHangingMs);
    await fleet.close();
  }
  return rows;
}

async function timeToCard(cluster: Simulator, line: string): Promise<number> {
  const nodes = cluster.nodes.map((node) => {
    const { host, port, hostKey } = cluster.ssh(node);
    return [node, { host, port, hostKeys: [hostKey] }] as const;
  });
  const z7 = {
    urls: cluster.urls,
    token: cluster.token('bascule@pve!operate'),
    fingerprints: [cluster.fingerprint],
    shell: { user: cluster.sshUser, key: cluster.sshKey, nodes: Object.fromEntries(nodes) },
    house: { ct: { storage: 'local-zfs', address: 'dhcp' } },
  };
  const config = configSchema.parse({
    clusters: { z7 },
    people: { alice: { slack: ALICE.slack, roles: ['admin'] } },
    limits: UNLIMITED,
    store: { file: ':memory:' },
  });
  const { asks, stop } = await inProcessWith(config, ':memory:', 'by hand');
  try {
    return await asks(line, ANSWERED);
  } finally {
    await stop();
  }
}
