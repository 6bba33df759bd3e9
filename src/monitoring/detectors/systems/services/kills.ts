import { z } from 'zod';
import type { Observation } from '../../../../core/news.ts';
import { size } from '../../../../core/text/format.ts';
import { ignoringTag } from '../../by-tag.ts';
import { guestName } from '../../guest-names.ts';
import { ANSWERED, keep, nodeQuestion, type Readings } from '../readings.ts';
import type { Scene } from '../system.ts';
import { containerOf, isRemoved } from './named.ts';

/** Processes that the kernel killed for lack of memory, by the counters of the cgroups. Times: epoch seconds. */

/** `atLimit` counts how often a limit of this cgroup, or of one below it, was reached. A node that runs out counts none. */
const counters = z.object({ kills: z.number(), atLimit: z.number() });
type Counters = z.output<typeof counters>;

/** `cgroup` is another one after each start of the container. `limit` is in bytes. */
const containerCounters = counters.extend({
  vmid: z.int(),
  cgroup: z.string(),
  atOwnLimit: z.number(),
  limit: z.number().nullable(),
});
type ContainerCounters = z.output<typeof containerCounters>;

const answerSchema = z.object({
  boot: z.string(),
  own: counters,
  vms: counters,
  containers: z.array(containerCounters),
});
type Answer = z.output<typeof answerSchema>;

export interface KillsMemory {
  /** Only containers that have counted something are kept. */
  readonly counted: Readings<Answer>;
  /** By the key of the trouble. */
  readonly shortages: Record<string, Shortage>;
  /** By key, the titles of the ends that an answer has proved since it was last judged. */
  mended: Record<string, string>;
}

/** It lasts from the first kill until there was none for a day, so that a job which dies each night is told once. */
export interface Shortage {
  node: string;
  /** Undefined: the victim was a process of the node itself, or a VM. */
  readonly vmid?: number;
  /** Whose memory ran out: that of the container, that of one service with a limit of its own, or that of the node. */
  readonly of: 'container' | 'service' | 'node';
  readonly kills: number;
  readonly hasHitVm?: boolean;
  /** Of the container at the last kill, in bytes. */
  readonly limit?: number;
  readonly since: number;
  readonly lastAt: number;
}

const CALM = 25 * 3600;
const NONE = { kills: 0, atLimit: 0, atOwnLimit: 0 };

export const shortageKey = (of: number | string): string => `services/memory/${of}`;

export function seeKills(memory: KillsMemory, seen: Observation, scene: Scene): void {
  const { node } = nodeQuestion(seen.endpoint)!;
  const last = memory.counted[node]?.good?.facts;
  const now = keep(memory.counted, answerSchema, seen);
  if (!now) return;
  const containers = now.containers.filter(({ kills, atLimit }) => kills > 0 || atLimit > 0);
  memory.counted[node] = { good: { at: seen.at, facts: { ...now, containers } } };
  // At the first look nobody knows how old the kills are.
  if (!last) return;
  const before = last.boot === now.boot ? last : { boot: now.boot, own: NONE, vms: NONE, containers: [] };
  seeNode(memory, node, before, now, scene);
  for (const one of now.containers) {
    const same = before.containers.find(({ vmid, cgroup }) => vmid === one.vmid && cgroup === one.cgroup);
    seeContainer(memory, node, same ?? NONE, one, scene);
  }
}

const grown = (before: Counters, now: Counters): number => Math.max(0, now.kills - before.kills);

function seeNode(memory: KillsMemory, node: string, before: Answer, now: Answer, { at }: Scene): void {
  const key = shortageKey(node);
  const open = memory.shortages[key];
  const [own, vms] = [grown(before.own, now.own), grown(before.vms, now.vms)];
  if (own + vms === 0) {
    if (open && at - open.lastAt >= CALM) mend(memory, key, `No process on ${node} was killed for a day`);
    return;
  }
  memory.shortages[key] = {
    node,
    of: vms === 0 && now.own.atLimit > before.own.atLimit ? 'service' : 'node',
    kills: (open?.kills ?? 0) + own + vms,
    hasHitVm: vms > 0 || open?.hasHitVm,
    since: open?.since ?? at,
    lastAt: at,
  };
}

function seeContainer(memory: KillsMemory, node: string, before: typeof NONE, now: ContainerCounters, scene: Scene) {
  const { at, world } = scene;
  const { vmid, limit } = now;
  const key = shortageKey(vmid);
  const open = memory.shortages[key];
  const kills = grown(before, now);
  if (kills > 0) {
    memory.shortages[key] = {
      node,
      vmid,
      of: whoseMemory(before, now),
      kills: (open?.kills ?? 0) + kills,
      limit: limit ?? undefined,
      since: open?.since ?? at,
      lastAt: at,
    };
    return;
  }
  if (!open) return;
  open.node = node;
  const name = guestName(containerOf(vmid, world));
  const hasMore = open.of === 'container' && limit !== null && limit > (open.limit ?? limit);
  if (hasMore) mend(memory, key, `${name} has ${size(limit)} of memory now, and no process was killed since`);
  else if (at - open.lastAt >= CALM) mend(memory, key, `No process in ${name} was killed for a day`);
}

function whoseMemory(before: typeof NONE, now: ContainerCounters): Shortage['of'] {
  if (now.atOwnLimit > before.atOwnLimit) return 'container';
  return now.atLimit > before.atLimit ? 'service' : 'node';
}

function mend({ shortages, mended }: KillsMemory, key: string, title: string): void {
  delete shortages[key];
  mended[key] = title;
}

/** Forgets the shortages of which no end will be seen. It returns why, by the keys of their troubles. */
export function forgetShortages(memory: KillsMemory, scene: Scene): Record<string, string> {
  const { world } = scene;
  const ended: Record<string, string> = {};
  for (const [key, shortage] of Object.entries(memory.shortages)) {
    const why = whyUnseen(memory, shortage, scene);
    if (why === undefined) continue;
    const { vmid, node } = shortage;
    ended[key] = `memory of ${vmid === undefined ? node : guestName(containerOf(vmid, world))}: ${why}`;
    delete memory.shortages[key];
  }
  for (const node in memory.counted) if (hasLeft(node, scene)) delete memory.counted[node];
  return ended;
}

const hasLeft = (node: string, { world: { nodes } }: Scene): boolean => !nodes[node] && Object.keys(nodes).length > 0;

function whyUnseen({ counted }: KillsMemory, { vmid, node, lastAt }: Shortage, scene: Scene): string | undefined {
  const { at, world } = scene;
  if (vmid !== undefined && isRemoved(vmid, world)) return 'the container was removed';
  const tag = vmid === undefined ? undefined : ignoringTag('memory', vmid, world);
  if (tag) return `the container has the tag ${tag}`;
  if (hasLeft(node, scene)) return `${node} is no longer a member of the cluster`;
  if (at - lastAt < CALM) return undefined;
  const { good, failed } = counted[node] ?? {};
  if (good && good.at - lastAt >= CALM) return `it no longer runs on ${node}`;
  const isAsked = good && world.limits.withAgent.includes(node) && failed?.status !== ANSWERED.refused;
  return isAsked ? undefined : `${node} no longer counts what is killed`;
}
