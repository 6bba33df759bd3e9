import { SITE_WORLDS } from '../../adapters/simulator/cluster/site-worlds.ts';
import type { GuestSpec, WorldSpec } from '../../adapters/simulator/cluster/types.ts';
import { GIB } from '../../src/core/basics/byte-units.ts';
import { GOALS } from './goals.ts';
import type { Row } from './table.ts';
import { openTimedSite, type TimedTask } from './timed-site.ts';

/** How long guests are down in an overwrite and a recovery, in simulated seconds, beside the time of Proxmox's tasks. */

const APPROVAL_SECONDS = 5 * 60;

/** Containers with a fixed address take turns with VMs. */
function guestOn(node: string, index: number): GuestSpec {
  const guest = { vmid: 101 + index, name: `guest${index}`, node, storage: 'local-zfs' };
  if (index % 2 === 1) return { ...guest, kind: 'qemu' };
  const net0 = `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:${String(index).padStart(2, '0')},gw=192.168.1.1,ip=192.168.1.${50 + index}/24`;
  return { ...guest, config: { net0 } };
}

/** The third node keeps the quorum. */
function siteWith(guests: GuestSpec[], replication: WorldSpec['replication'] = []): WorldSpec {
  const site = SITE_WORLDS['two-nodes']();
  const bridges = [{ iface: 'vmbr0', cidr: '192.168.1.13/24', gateway: '192.168.1.1' }];
  const nodes = [...site.nodes, { ...site.nodes[1], name: 'pve3', ip: '192.168.1.13', bridges }];
  return { ...site, nodes: nodes.map((node) => ({ ...node, memory: 256 * GIB })), guests, replication, ha: [] };
}

const secondsOf = (tasks: readonly TimedTask[]) => tasks.reduce((sum, { from, to }) => sum + to - from, 0) / 1000;

/** The goals are seconds, and the table holds the ratio to the baseline against its aim. */
const rowOf = (what: string, ms: number, baseline: number, goal: number): Row => ({
  ...{ what, measured: ms / 1000, baseline, unit: 's' },
  aim: goal / baseline,
});

async function overwriteRow(): Promise<Row> {
  const site = await openTimedSite(siteWith([guestOn('pve1', 0)]));
  await site.carryOut('restore 101 overwrite:yes', APPROVAL_SECONDS, '101');
  await site.close();
  const tasks = site.tasks.filter(({ type }) => /^vz(shutdown|dump|restore|start)$/.test(type));
  const what = 'downtime of an overwrite that is approved after 5 min, against its tasks';
  return rowOf(what, tasks.at(-1)!.to - tasks[0]!.from, secondsOf(tasks), GOALS.downtimeSeconds.overwrite);
}

async function recoveryRows(): Promise<Row[]> {
  const guests = Array.from({ length: 6 }, (_, index) => guestOn('pve2', index));
  const jobs = guests.map(({ vmid }) => ({ id: `${vmid}-0`, target: 'pve1', schedule: '*/15' }));
  const site = await openTimedSite(siteWith(guests, jobs));
  await site.simulator.unplug('pve2');
  await site.time.pass(120);
  const approvedAt = await site.carryOut('recover pve2 seen:"its power light is off"', 10);
  await site.close();
  const starts = site.tasks.filter(({ type }) => /^(vz|qm)start$/.test(type));
  const last = Math.max(...starts.map(({ to }) => to));
  const what = 'recover, from the approval to the sixth guest, against six starts';
  return [rowOf(what, last - approvedAt, secondsOf(starts), GOALS.downtimeSeconds.sixthGuest)];
}

/** Some 35 GiB at 1 Gbit/s. */
const UNPACKING_SECONDS = 5 * 60;
const RESTORES_AT_ONCE = 4;

async function timeRestores(count: number) {
  const guests = Array.from({ length: count }, (_, index) => ({ ...guestOn('pve2', index), disk: 2 }));
  const site = await openTimedSite({ ...siteWith(guests), backupJobs: [] }, { unpacking: UNPACKING_SECONDS });
  for (const { vmid } of guests) site.simulator.backups.add(vmid, { storage: 'backups' });
  await site.simulator.unplug('pve2');
  await site.time.pass(120);
  const askedAt = site.time.now();
  const approvedAt = await site.carryOut('recover pve2 seen:"its power light is off"', 0);
  await site.close();
  const restores = site.tasks.filter(({ type }) => /^(vz|qm)restore$/.test(type));
  if (restores.length !== count) throw new Error(`${restores.length} of ${count} guests were restored`);
  const last = Math.max(...site.tasks.filter(({ type }) => /^(vz|qm)start$/.test(type)).map(({ to }) => to));
  const baseline = secondsOf(restores) / RESTORES_AT_ONCE;
  const what = `recover of ${count} guests from backups, from the approval to the last start, against their restores`;
  const run = rowOf(what, last - approvedAt, baseline, baseline * GOALS.recoveryToRestoresRatio);
  return { run, planMs: approvedAt - askedAt };
}

async function restoreRows(): Promise<Row[]> {
  const [few, many] = [await timeRestores(8), await timeRestores(80)];
  const what = 'plan of recover for 80 guests from backups, against 8';
  return [few.run, many.run, rowOf(what, many.planMs, few.planMs / 1000, (10 * few.planMs) / 1000)];
}

const rows = [await overwriteRow(), ...(await recoveryRows()), ...(await restoreRows())];
process.stdout.write(`${JSON.stringify(rows)}\n`);
