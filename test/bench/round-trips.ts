import { connectProxmox } from '../../adapters/proxmox/index.ts';
import { demoWorld, type SeenRequest, type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { commands } from '../../handlers/index.ts';
import { demoConfig, startDemoCluster } from '../../src/cli/demo.ts';
import { type Config, configSchema } from '../../src/config/schema.ts';
import { systemClock } from '../../src/core/clock.ts';
import { APPROVAL_NEEDED, NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { ALICE, OPS } from './bots.ts';
import { inProcessWith } from './in-process.ts';
import { type Row, table } from './table.ts';

/**
 * How many answers of Proxmox a card waits for, one after the other, where each takes 200 ms. By itself it prints the
 * questions of each trip: `node test/bench/round-trips.ts "ct create shop" "node drain ovh2"`, or `large` for the long drain.
 * `several 100` compares plans for so many guests with those for one.
 */

export const ANSWER_MS = 200;

/** A line for each kind of plan that the demo's cluster allows as it starts. Lists are taken from their examples. */
const PLANS = [
  'backup add storage:backups',
  'backup cover',
  'backup retention backup-nightly keep:keep-last=1',
  'backup run 103',
  'backup schedule backup-nightly schedule:04:00',
  'backup test 102',
  'ceph noout for:2h',
  'ct create shop',
  'ct destroy 115',
  'ct migrate 102',
  'ct migrate 104',
  'ct reboot 102',
  'ct rename 120 stage',
  'ct resize 102 memory:4G disk:+10G',
  'ct restore 102',
  'ct restore 102 start:yes network:yes',
  'ct restore 115 overwrite:yes',
  'ct shutdown 102',
  'ct start 115',
  'ct stop 102',
  'ha add 117',
  'ha remove 103',
  'ha set 103 state:stopped',
  'node drain ovh2',
  'node drain ovh3',
  'node reboot ovh4 down:yes',
  'node shutdown ovh4 down:yes',
  'replication add 102 ovh3',
  'replication disable 104-0',
  'replication remove 104-0',
  'replication renew 104-0',
  'replication run 104-0',
  'rules except 120 swap reason:test',
  'rules fix 120',
  'rules fix rule:protection',
  'snapshot create 102 v2',
  'snapshot retention',
  'ssh grant person:alice vmid:110',
  'vm migrate 200',
  'vm resize 200 cores:4 disk:+10G',
  'vm restore 200',
  'vm shutdown 200',
];
/** Examples are left out if they name an ID, a version or a cluster that the demo lacks. */
const LISTS = commands.flatMap(({ risk, examples }) =>
  risk === 'read' ? examples.filter((line) => !/\b(id|from):|^task show|\boff$/.test(line)) : [],
);
const PLANNED = new RegExp(`^(${APPROVAL_NEEDED}|Confirm)`);
const ANSWERED = new RegExp(String.raw`^(?!.*(\bwas not\b|${NOT_ALLOWED}|not understood))`);

interface Measured {
  readonly line: string;
  /** Until the card was ready, in answers of Proxmox. */
  readonly trips: number;
  readonly asked: readonly SeenRequest[];
}

/** Each line meets a bot without open requests. `grant` is run first, and makes SSH as slow as the API. */
async function measure(
  simulator: Simulator,
  config: Config,
  lines: readonly string[],
  grant?: string,
): Promise<Measured[]> {
  const people = { ...(grant ? config.people : {}), alice: { ...config.people['alice']!, slack: ALICE.slack } };
  const clusters = Object.fromEntries(
    Object.entries(config.clusters).map(([name, one]) => [name, { ...one, channels: [OPS], alerts: [] }]),
  );
  const { asks, bot, stop, store } = await inProcessWith(
    { ...config, people, clusters, limits: UNLIMITED, hooks: undefined, automations: {} } as Config,
    ':memory:',
    'by hand',
  );
  if (grant) {
    await asks(grant, PLANNED);
    const [request] = await store.requests({ states: ['waiting'], limit: 1 });
    const person = { id: 'nina', name: 'Nina', roles: ['operator'], accounts: {} };
    const actor = { platform: 'web', id: 'nina', name: 'Nina' } as const;
    await bot.requests.vote(request!, { person, actor, place: request!.place, kind: 'approve' });
    while ((await store.requests({ states: ['approved', 'running'], limit: 1 })).length > 0)
      await systemClock.wait(100);
  }
  const measured: Measured[] = [];
  for (const slow of [false, true]) {
    // The first round is there to load and compile the code.
    if (slow) simulator.faults.onRequest({ times: Number.POSITIVE_INFINITY }, { kind: 'delay', ms: ANSWER_MS });
    if (slow && grant) simulator.faults.programStartMs = ANSWER_MS;
    for (const line of lines) {
      const before = simulator.requests.length;
      const took = await asks(line, LISTS.includes(line) ? ANSWERED : PLANNED).catch((error: Error) => {
        if (!import.meta.main) throw error;
        if (slow) process.stdout.write(`${error.message}\n`);
        return Number.NaN;
      });
      if (slow) measured.push({ line, trips: took / ANSWER_MS, asked: simulator.requests.slice(before) });
      for (const { id } of await store.requests({ states: ['waiting'], limit: 10 }))
        await bot.requests.cancel(id, 'alice');
    }
  }
  await stop();
  await simulator.close();
  return measured;
}

async function backUp(simulator: Simulator, node: string, vmid: number): Promise<void> {
  const token = simulator.token('bascule@pve!operate');
  const tls = { fingerprints: [simulator.fingerprint] };
  const { writer, close } = connectProxmox({ name: 'demo', urls: simulator.urls, token, tls, clock: systemClock });
  const params = { vmid, storage: 'backups', mode: 'snapshot', remove: 0 };
  const { upid = '' } = await writer.send({ method: 'POST', path: `/nodes/${node}/vzdump`, params });
  await writer.followTask(upid);
  await close();
}

async function inDemo(lines: readonly string[]): Promise<Measured[]> {
  const simulator = await startDemoCluster({ taskMs: 20 });
  // Two restores need a backup that the demo lacks.
  await backUp(simulator, 'ovh3', 115);
  await backUp(simulator, 'ovh4', 200);
  return measure(simulator, demoConfig(simulator, 'a-secret-that-nobody-uses'), lines);
}

async function largeDrain(): Promise<Measured[]> {
  const demo = demoWorld();
  const nodes = Array.from({ length: 20 }, (_, n) => ({ name: `pve${n + 1}`, cores: 32, memory: 256 * 1024 ** 3 }));
  const guests = Array.from({ length: 100 }, (_, n) => ({
    vmid: 100 + n,
    kind: n % 4 === 0 ? ('qemu' as const) : ('lxc' as const),
    node: 'pve1',
    name: `guest${n}`,
  }));
  const world = { ...demo, nodes, guests, replication: [], ha: [], haRules: [], backupJobs: [] };
  const simulator = await startSimulator({ world });
  const off = {
    urls: simulator.urls.slice(0, 3),
    token: simulator.token('bascule@pve!operate'),
    fingerprints: [simulator.fingerprint],
  };
  const config = configSchema.parse({
    clusters: { off },
    people: { alice: { slack: ALICE.slack, roles: ['admin'] } },
    store: { file: ':memory:' },
  });
  return measure(simulator, config, ['node drain pve1']);
}

/** `RUNNING` and `STOPPED` stand for one such guest, or for many. */
const FOR_SEVERAL = [
  'ct start STOPPED',
  'ct shutdown RUNNING',
  'ct reboot RUNNING',
  'ct migrate RUNNING',
  'ct migrate RUNNING ovh4',
  'ct resize RUNNING memory:1G disk:+1G',
  'set RUNNING tags:new',
  'snapshot create RUNNING v2',
  'backup run RUNNING storage:backups',
  'replication add RUNNING ovh4',
  'ssh grant person:alice vmid:RUNNING',
  'ssh revoke person:oscar vmid:RUNNING',
];

/** The guests are spread over three nodes, and an answer over SSH takes as long as one of the API. */
async function severalGuestRows(count: number, lines = FOR_SEVERAL): Promise<Row[]> {
  const guests = Array.from({ length: 2 * count }, (_, n) => ({
    vmid: 300 + n,
    node: `ovh${(n % 3) + 1}`,
    name: `guest${n}`,
    running: n < count,
    disk: 2,
    config: { net0: `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:01:${(n + 16).toString(16)},ip=10.1.0.${n + 16}/24` },
  }));
  const world = { ...demoWorld(), guests, replication: [], ha: [], haRules: [], backupJobs: [] };
  const ssh = { programSha256: nodeProgramSha256() };
  const simulator = await startSimulator({ world, ssh, github: true });
  const vmids = (first: number, length: number) => Array.from({ length }, (_, n) => first + n).join();
  const fill = (line: string, length: number) =>
    line.replace('RUNNING', vmids(300, length)).replace('STOPPED', vmids(300 + count, length));
  const measured = await measure(
    simulator,
    demoConfig(simulator, 'a-secret-that-nobody-uses'),
    lines.flatMap((line) => [fill(line, 1), fill(line, count)]),
    fill('ssh grant person:oscar vmid:RUNNING', count),
  );
  if (lines !== FOR_SEVERAL) for (const one of measured) printTrips(one, true);
  return lines.map((line, n) => ({
    what: `round trips for ${count} guests, against one: ${line.replace(/RUNNING|STOPPED/, '…')}`,
    measured: measured[2 * n + 1]!.trips,
    baseline: measured[2 * n]!.trips,
    unit: 'trips',
    aim: count <= 20 ? 2 : undefined,
  }));
}

export async function roundTripRows(): Promise<Row[]> {
  const all = (await inDemo([...PLANS, ...LISTS])).toSorted((a, b) => b.trips - a.trips);
  const named = all.filter(
    ({ line }, at) => at === 0 || /^(ct create shop|ct restore 102|node drain ovh2)$/.test(line),
  );
  const row = ({ line, trips }: Measured, where: string, aim: number): Row => ({
    what: `round trips of ${ANSWER_MS} ms, ${where}: ${line}`,
    measured: trips,
    unit: 'trips',
    aim,
  });
  return [
    ...named.map((one) => row(one, one === all[0] ? `most of ${all.length} plans and lists` : 'the demo', 6)),
    ...(await largeDrain()).map((one) => row(one, '100 guests among 20 nodes', 30)),
    ...(await severalGuestRows(20)),
  ];
}

/** A question belongs to the trip after the latest one whose answer it could have waited for. */
export function byTrip(asked: readonly SeenRequest[]): readonly (readonly SeenRequest[])[] {
  const trips: SeenRequest[][] = [];
  for (const request of asked) {
    const after = trips.findLastIndex((trip) => trip.some(({ at }) => at + ANSWER_MS - 5 <= request.at));
    trips[after + 1] = [...(trips[after + 1] ?? []), request];
  }
  return trips;
}

function printTrips({ line, trips, asked }: Measured, withQuestions: boolean): void {
  const chain = byTrip(asked);
  process.stdout.write(
    `${line}: ${chain.length} in a row, ${trips.toFixed(1)} by the clock, ${asked.length} questions\n`,
  );
  if (!withQuestions) return;
  for (const [n, trip] of chain.entries()) {
    const kinds = Map.groupBy(trip, ({ path }) => path.replace(/^.*\/(lxc|qemu)\/\d+/, '$1'));
    const asked = [...kinds].map(([kind, same]) => (same.length > 1 ? `${same.length}×${kind}` : same[0]!.path));
    process.stdout.write(`  ${n + 1}. ${asked.join(' ')}\n`);
  }
}

if (import.meta.main && process.argv[2] === 'several') {
  const [count = 20, ...lines] = process.argv.slice(3);
  process.stdout.write(`${table(await severalGuestRows(Number(count), lines.length > 0 ? lines : undefined))}\n`);
} else if (import.meta.main) {
  const lines = process.argv.slice(2);
  const measured = await (lines[0] === 'large'
    ? largeDrain()
    : inDemo(lines.length > 0 ? lines : [...PLANS, ...LISTS]));
  for (const one of measured) printTrips(one, lines.length > 0 && lines[0] !== 'large');
}
