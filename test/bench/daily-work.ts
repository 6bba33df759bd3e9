import { connectProxmox } from '../../adapters/proxmox/index.ts';
import { lastNightOf } from '../../adapters/simulator/cluster/demo-past.ts';
import { demoWorld, type Simulator, startSimulator } from '../../adapters/simulator/index.ts';
import { configSchema } from '../../src/config/schema.ts';
import { DAY, toMs } from '../../src/core/basics/time-units.ts';
import { systemClock } from '../../src/core/clock.ts';
import { formatStamp } from '../../src/core/plans/plan.ts';
import { snapshotEndLine } from '../../src/core/pve/snapshot-end.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { ALICE } from './bots.ts';
import { inProcessWith } from './in-process.ts';
import { ANSWER_MS, byTrip } from './round-trips.ts';
import { median } from './stats.ts';
import { type Row, table } from './table.ts';

/**
 * The commands that look at every guest, among 35 and 350 on three nodes. Each guest has a backup, and two in seven have
 * the tag and two snapshots. By itself, it takes another size and lines: `node test/bench/daily-work.ts 2000 "backup list"`.
 */

/** With the title that each must answer with. */
const LINES: Readonly<Record<string, RegExp>> = {
  top: /^3 nodes, all up/,
  'top ovh1': /^Node ovh1 is up/,
  'top ovh1 at:2h': /^The busiest guests on/,
  'set 303 cdrom:debian-13.1.0-amd64-netinst.iso': /needed: change CD medium of VM 303/,
  'console 300': /^Console of/,
  'snapshot list': /^\d+ snapshots of \d+ guests: /,
  'snapshot delete tag:windows prepatch': /^Approval needed: delete snapshot prepatch of \d+ guests/,
  'snapshot list tag:windows': /^\d+ snapshots of \d+ guests: tag/,
  'snapshot create tag:windows v2 for:3d': /^Confirmation needed: create snapshot v2 of \d+ guests/,
  'snapshot extend tag:windows prepatch for:7d': /^Confirmation needed: keep snapshot prepatch of \d+ guests/,
  'snapshot delete older:14d': /^Approval needed: delete the snapshots older than 14 d of \d+ guests/,
  'backup server': /^Backup Server .*: storage pbs/,
  'backup exclude 303': /^Approval needed: take VM 303 guest3 out of/,
  'destroy 302': /^Approval needed: DESTROY VM 302/,
  'destroy 302 backup:yes': /^Approval needed: DESTROY VM 302/,
  'backup list': /^Backups OK, \d+ guests/,
  'list onboot:no': /^(No|\d+) guests? without start at boot/,
  'history 303': /^History of VM 303/,
  'history since:1d': /^History of cluster/,
};
const ROUNDS = 5;
const TOKEN = 'bascule@pve!operate';

async function openSite(count: number): Promise<Simulator> {
  const demo = demoWorld();
  const guests = Array.from({ length: count }, (_, n) => ({
    vmid: 300 + n,
    node: `ovh${(n % 3) + 1}`,
    name: `guest${n}`,
    kind: n % 7 === 6 ? ('lxc' as const) : ('qemu' as const),
    disk: 1,
    running: n !== 2,
    tags: n % 7 < 2 ? 'windows' : 'linux',
  }));
  const backupJobs = [
    { id: 'nightly', storage: 'backups', schedule: '01:00', vmid: guests.map(({ vmid }) => vmid).join() },
  ];
  const nodes = demo.nodes.slice(0, 3);
  const world = { ...demo, nodes, guests, replication: [], ha: [], haRules: [], backupJobs };
  const simulator = await startSimulator({ world, taskMs: 1, pbs: true });
  // So the token changes backup jobs itself, and the site needs no SSH.
  for (const ugid of ['bascule@pve', TOKEN])
    for (const path of ['/', '/storage']) simulator.grant(ugid, path, 'Administrator');
  // A backup that is older than its VM would be opened, since it may be an earlier guest's.
  for (const { config } of simulator.world.state.guests.values())
    if (config['meta']) config['meta'] = 'creation-qemu=10.0.2,ctime=1700000000';
  simulator.world.guest(303)!.config['ide2'] = 'none,media=cdrom';
  simulator.backups.addRunOfEachJob(lastNightOf(simulator.world));
  const access = {
    urls: simulator.urls,
    token: simulator.token(TOKEN),
    tls: { fingerprints: [simulator.fingerprint] },
  };
  const { writer, close } = connectProxmox({ name: 'firm', ...access, clock: systemClock });
  const description = snapshotEndLine(formatStamp(systemClock.now() + toMs(3 * DAY)));
  const snapshots = guests
    .filter(({ tags }) => tags === 'windows')
    .map(async ({ kind, node, vmid }) => {
      const path = `/nodes/${node}/${kind}/${vmid}/snapshot`;
      const { upid = '' } = await writer.send({ method: 'POST', path, params: { snapname: 'prepatch', description } });
      await writer.followTask(upid);
      const { snapshots: own } = simulator.world.guest(vmid)!;
      own.unshift({ ...own[0]!, name: 'forgotten', description: '', snaptime: own[0]!.snaptime - 30 * DAY });
    });
  await Promise.all(snapshots);
  await close();
  return simulator;
}

/** The processor time includes that of the simulator, which runs in this process. */
async function measure(count: number, lines: readonly string[], countsTrips: boolean) {
  const simulator = await openSite(count);
  const config = configSchema.parse({
    clusters: { firm: { urls: simulator.urls, token: simulator.token(TOKEN), fingerprints: [simulator.fingerprint] } },
    people: { alice: { slack: ALICE.slack, roles: ['admin'] }, oscar: { slack: 'U000OSCAR', roles: ['operator'] } },
    automations: { 'settings-history': { enabled: false } },
    limits: UNLIMITED,
    store: { file: ':memory:' },
  });
  const { asks, bot, stop, store } = await inProcessWith(config, ':memory:', 'by hand');
  for (let poll = 0; poll < 2; poll++) await bot.poller.poll('firm');
  // Every guest has a changed setting in its history.
  await bot.schedules.run('firm', 'settings-history');
  for (const { config } of simulator.world.state.guests.values()) config['cpuunits'] = 200;
  await bot.schedules.run('firm', 'settings-history');
  const once = async (line: string) => {
    const [before, cpuBefore] = [simulator.requests.length, process.cpuUsage()];
    const ms = await asks(line, LINES[line] ?? /./);
    const { user, system } = process.cpuUsage(cpuBefore);
    const asked = simulator.requests.slice(before);
    for (const { id } of await store.requests({ states: ['waiting'] })) await bot.requests.cancel(id, 'alice');
    return { ms, cpuMs: (user + system) / 1000, asked };
  };
  const results = [];
  for (const line of lines) {
    const rounds: Awaited<ReturnType<typeof once>>[] = [];
    // The first round is there to load and compile the code.
    for (let round = 0; round <= ROUNDS; round++) rounds.push(await once(line));
    const typical = (of: (round: (typeof rounds)[number]) => number) => median(rounds.slice(1).map(of));
    const calls = typical(({ asked }) => asked.length);
    results.push({ line, ms: typical(({ ms }) => ms), cpuMs: typical(({ cpuMs }) => cpuMs), calls, trips: 0 });
  }
  simulator.faults.onRequest({ times: Number.POSITIVE_INFINITY }, { kind: 'delay', ms: ANSWER_MS });
  for (const result of countsTrips ? results : []) result.trips = byTrip((await once(result.line)).asked).length;
  await stop();
  await simulator.close();
  return results;
}

export async function dailyWorkRows(count = 350, lines = Object.keys(LINES)): Promise<Row[]> {
  const [few, many] = [await measure(35, lines, true), await measure(count, lines, false)];
  return few.flatMap((small, n): Row[] => {
    const large = many[n]!;
    const what = `${small.line}, ${count} guests against 35`;
    const aim = count / 35;
    return [
      { what: `${what}: calls`, measured: large.calls, baseline: small.calls, unit: 'calls', aim },
      { what: `${what}: processor`, measured: large.cpuMs, baseline: small.cpuMs, unit: 'ms', aim },
      { what: `${what}: time`, measured: large.ms, baseline: small.ms, unit: 'ms' },
      { what: `${small.line}, 35 guests: answers in a row`, measured: small.trips, unit: 'trips', aim: 6 },
    ];
  });
}

if (import.meta.main) {
  const [count = 350, ...lines] = process.argv.slice(2);
  process.stdout.write(`${table(await dailyWorkRows(Number(count), lines.length > 0 ? lines : undefined))}\n`);
}
