import type { Clock } from '../../../src/core/clock.ts';
import type { ClusterReader, Node, ProbeAnswer } from '../../../src/core/cluster.ts';
import type { Probe } from '../../../src/core/plan.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import type { Asker } from '../client.ts';
import { reads } from '../endpoints.ts';
import { View } from '../reader.ts';
import { readAs, Tasks } from '../schema.ts';
import { answer, sinceOn, type Timed, unlessSilent } from './lookups.ts';
import { list, notArrived } from './node-empty.ts';

/** Seconds after a boot until a guest that was to start by itself is somebody else's work. */
const STARTING = 180;
/** Uptimes are whole seconds, and 1 at least. */
const ROUNDED_MS = 1000;

const look = (client: Asker, clock: Clock): ClusterReader => new View(client, clock, new Map());

export async function nodePower(
  client: Asker,
  clock: Clock,
  probe: Extract<Probe, { readonly kind: 'node-power' }>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const { goes, node, sole, want } = probe;
  const nodes = await (want === 'off' && sole ? unlessGone(client, clock) : look(client, clock).nodes());
  if (nodes === undefined) return answer('done', `${node} no longer answers`);
  const found = nodes.find((one) => one.name === node);
  if (!found?.online) return answer(want === 'off' ? 'done' : 'absent', `${node} is unreachable`);
  const seen = await powerOf(found, look(client, clock), probe, trace);
  const also = goes && (await unlessSilent(alsoDown(client, node, goes, trace)));
  return also ? { ...seen, result: { also } } : seen;
}

async function powerOf(
  { hastate = 'online', name, uptime }: Node,
  reader: ClusterReader,
  { arrive = [], starts, want }: Extract<Probe, { readonly kind: 'node-power' }>,
  { intentAt, now }: Timed,
): Promise<ProbeAnswer> {
  if (want === 'off') return answer('absent', `${name} is still up`);
  if (want === 'ready' && hastate !== 'online') return answer('absent', `${name}: state of HA "${hastate}"`);
  if (want === 'ready') return cameHome(name, arrive, now - intentAt, reader);
  if (uptime === undefined || now - uptime * 1000 < intentAt - ROUNDED_MS)
    return answer('absent', `${name} has not rebooted`);
  const missing = (await reader.guests()).filter(({ vmid, status }) => starts.includes(vmid) && status !== 'running');
  if (missing.length > 0 && uptime < STARTING) return answer('absent', `${name} is back, and starts ${list(missing)}`);
  return answer('done', `${name} is back`);
}

/** HA begins a move within two of its rounds of 10 s. A guest that it has not touched by then stays where it is. */
const HA_BEGINS_MS = 60_000;

async function cameHome(
  node: string,
  arrive: readonly number[],
  waitedMs: number,
  reader: ClusterReader,
): Promise<ProbeAnswer> {
  const ready = answer('done', `${node} takes guests`);
  if (arrive.length === 0) return ready;
  const [guests, services] = await Promise.all([reader.guests(), reader.haServices()]);
  const expected = guests.filter(({ vmid }) => arrive.includes(vmid));
  const missing = await notArrived(expected, services, reader);
  if (missing) return missing;
  const away = expected.filter((guest) => guest.node !== node);
  if (away.length > 0 && waitedMs < HA_BEGINS_MS) return answer('absent', `HA has not begun to move ${list(away)}`);
  return { ...ready, result: { stayed: away.map(({ vmid }) => vmid) } };
}

/** Its API is silent for a moment also when only that restarts; a node that was told to go off stays silent. */
const SILENCES = 3;
const SILENCE_MS = 10_000;

async function unlessGone(client: Asker, clock: Clock): Promise<readonly Node[] | undefined> {
  for (let silences = 0; ; ) {
    const nodes = await unlessSilent(look(client, clock).nodes());
    silences += 1;
    if (nodes || silences === SILENCES) return nodes;
    await clock.wait(SILENCE_MS, client.closing);
  }
}

/** A node that goes down shuts each guest down with a task, which it still knows when it is back (PVE 9.2, source). */
async function alsoDown(client: Asker, node: string, goes: readonly number[], trace: Timed): Promise<number> {
  const since = Math.floor((await sinceOn(client, node, trace)) / 1000);
  const vmids = new Set<string>();
  for (const type of ['vzshutdown', 'qmshutdown'] as const) {
    const read = reads.shutdowns(node, since, type);
    for (const { upid } of readAs(Tasks, (await client.get(read)).data, client.attempt(read))) {
      const task = readUpid(upid);
      if (task?.type === type && !goes.includes(Number(task.id))) vmids.add(task.id);
    }
  }
  return vmids.size;
}
