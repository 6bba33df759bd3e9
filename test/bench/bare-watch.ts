import { setTimeout } from 'node:timers/promises';
import { Agent, request } from 'undici';
import {
  CLUSTER_STATUS_PATH,
  PollSchedule,
  pollQuestionsFor,
  UNKNOWN_CLUSTER,
} from '../../src/monitoring/polling/poll-schedule.ts';

/**
 * The requests of monitoring at their pace, and `JSON.parse`: nothing is checked, judged or stored. So it cannot know,
 * as Bascule does, which nodes need not be asked about replication this minute.
 */
const { url, clusters, nodes, guests, type, watch } = JSON.parse(process.argv[2]!);

const known = {
  ...UNKNOWN_CLUSTER,
  nodes: Object.fromEntries(Array.from({ length: nodes }, (_, n) => [`node${n + 1}`, true])),
  backups: [{ node: 'node1', storage: 'backups' }],
};
const ofSystems = [
  ...Object.keys(known.nodes).flatMap((node) =>
    ['disks/zfs/rpool', 'rrddata?timeframe=hour', 'apt/versions', 'services'].map((path) => `/nodes/${node}/${path}`),
  ),
  ...Array.from(
    { length: type === 'qemu' ? guests : 0 },
    (_, n) => `/nodes/node${(n % nodes) + 1}/qemu/${101 + n}/agent/get-fsinfo`,
  ),
];
const all = [...pollQuestionsFor(known, watch), ...ofSystems.map((endpoint) => ({ endpoint, every: watch.health }))];

async function watchOne(): Promise<never> {
  const dispatcher = new Agent({ connections: 16, allowH2: false, connect: { rejectUnauthorized: false } });
  const once = async (endpoint: string) =>
    JSON.parse(await (await request(`${url}/api2/json${endpoint}`, { dispatcher })).body.text());
  // The server may close an idle connection under a request. Bascule then asks once more too.
  const get = ({ endpoint }: { readonly endpoint: string }) => once(endpoint).catch(() => once(endpoint));
  const calendar = new PollSchedule();
  for (;;) {
    const next = setTimeout(watch.status * 1000 * (1 - 0.05 * Math.random()));
    await get({ endpoint: CLUSTER_STATUS_PATH });
    await Promise.all(calendar.takeDue(all, Date.now()).map(get));
    await next;
  }
}

await Promise.all(Array.from({ length: clusters }, watchOne));
