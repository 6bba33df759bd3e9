import type { z } from 'zod';
import type { Clock } from '../../src/core/clock.ts';
import type { Member, Membership } from '../../src/core/cluster.ts';
import { Failed } from '../../src/core/failure.ts';
import { perObject } from '../../src/core/per-object.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import type { Asker } from './client.ts';
import { type Read, reads } from './endpoints.ts';
import { ClusterNodes, ClusterStatus, Qdevice, readAs } from './schema.ts';

type StatusRow = z.output<typeof ClusterStatus>[number];
type VoteRow = z.output<typeof ClusterNodes>[number];

/** What one node said. */
interface Told {
  readonly url: string;
  readonly status: readonly StatusRow[];
  readonly votes: readonly VoteRow[];
  /** `unknown`: it could not be read, which is not the same as none. */
  readonly qdevice: z.output<typeof Qdevice> | 'unknown';
  /** It knows of no QDevice, but another node does: there the daemon runs. */
  readonly withoutDaemon?: true;
  /** It knows of no QDevice, and no other node could be asked. */
  readonly aloneInThat?: true;
}

/**
 * Votes and members. The three questions go to one node at once, so that this costs about one call. A cut-off node
 * answers 200 with frozen data: when the first one lacks quorum, the other addresses are asked too.
 */
export async function membership(client: Asker, clock: Clock): Promise<Membership> {
  const early = askWitness(client);
  const first = await firstToAnswer(client);
  if (isQuorate(first)) return described(await withQdevice(client, first, early), clock, []);
  const others = client.urls.filter((url) => url !== first.url);
  const answers = await Promise.allSettled(others.map((url) => ask(client, url)));
  const told = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const quorate = told.find(isQuorate);
  if (!quorate) return described(first, clock, []);
  client.prefer(quorate.url);
  const cutOff = [first, ...told].filter((one) => !isQuorate(one)).map(localName);
  return described(await withQdevice(client, quorate, early), clock, [...new Set(cutOff)].sort());
}

/** By client: the other address that was needed last time to say whether there is a QDevice. */
const WITNESSES = new WeakMap<Asker, string>();

interface Opinion {
  readonly url: string;
  readonly qdevice: z.output<typeof Qdevice>;
}

interface Early {
  readonly url: string;
  readonly answer: Promise<Opinion | undefined>;
}

async function opinionOf(client: Asker, url: string): Promise<Opinion | undefined> {
  const qdevice = await optional(get(client, url, reads.qdevice(), Qdevice), undefined);
  return qdevice && { url, qdevice };
}

/** Beside the first node instead of after it. Only whom to ask is remembered, never what it said. */
function askWitness(client: Asker): Early | undefined {
  const url = WITNESSES.get(client);
  WITNESSES.delete(client);
  return url === undefined ? undefined : { url, answer: firstOf([opinionOf(client, url)]) };
}

/** Where corosync-qdevice has stopped, a node answers as if there were no QDevice (9.2): the next one to answer decides. */
async function withQdevice(client: Asker, told: Told, early: Early | undefined): Promise<Told> {
  if (told.qdevice === 'unknown' || told.qdevice.State !== undefined || nodeRows(told).length < 2) return told;
  // Nobody shall wait for a node that is known to be off.
  const down = new Set(nodeRows(told).flatMap((row) => (row.online ? [] : [row.name, row.ip])));
  const others = client.urls.filter((url) => url !== told.url && !down.has(new URL(url).hostname));
  // Taken if it is there already; otherwise all are asked, so that one that hangs holds up nothing.
  const ready = early && others.includes(early.url) ? await Promise.race([early.answer, undefined]) : undefined;
  const opinion =
    ready ?? (await firstOf(others.map((url) => (url === early?.url ? early.answer : opinionOf(client, url)))));
  if (!opinion) return { ...told, aloneInThat: true };
  const { url, qdevice } = opinion;
  WITNESSES.set(client, url);
  return qdevice.State === undefined ? told : { ...told, qdevice, withoutDaemon: true };
}

/** The first answer that is one; undefined: there is none. */
async function firstOf<T>(answers: readonly Promise<T | undefined>[]): Promise<T | undefined> {
  const found = answers.map(async (answer) => (await answer) ?? Promise.reject(new Error('no answer')));
  return Promise.any(found).catch(() => undefined);
}

const noQdevice: z.output<typeof Qdevice> = { State: undefined, Algorithm: undefined };

async function firstToAnswer(client: Asker): Promise<Told> {
  let problem: unknown;
  for (const url of client.urls) {
    try {
      const told = await ask(client, url);
      client.prefer(url);
      return told;
    } catch (error) {
      if (!(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
      problem ??= error;
    }
  }
  throw problem;
}

async function ask(client: Asker, url: string): Promise<Told> {
  const votes = optional<readonly VoteRow[]>(get(client, url, reads.clusterNodes(), ClusterNodes), []);
  const qdevice = optional<Told['qdevice']>(get(client, url, reads.qdevice(), Qdevice), 'unknown');
  const status = await get(client, url, reads.clusterStatus(), ClusterStatus);
  // A stand-alone host has no corosync configuration to read.
  if (!status.some((row) => row.type === 'cluster')) return { url, status, votes: [], qdevice: noQdevice };
  return { url, status, votes: await votes, qdevice: await qdevice };
}

async function get<S extends z.ZodType>(client: Asker, url: string, read: Read, schema: S): Promise<z.output<S>> {
  return readAs(schema, (await client.get(read, url)).data, client.attempt(read));
}

/** Extras whose lack is told as `votesKnown: false` or `qdeviceUnknown`, not as a failure of the whole answer. */
async function optional<T>(question: Promise<T>, fallback: T): Promise<T> {
  try {
    return await question;
  } catch (error) {
    if (error instanceof Failed) return fallback;
    throw error;
  }
}

const nodeRows = (told: Told) => told.status.filter((row) => row.type === 'node' && row.name !== undefined);

const localName = (told: Told) => nodeRows(told).find((row) => row.local)?.name ?? new URL(told.url).host;

/** Without a cluster row it is a stand-alone host, which always has quorum. */
function isQuorate(told: Told): boolean {
  const cluster = told.status.find((row) => row.type === 'cluster');
  return cluster === undefined || cluster.quorate === true;
}

function described(told: Told, clock: Clock, cutOff: readonly string[]): Membership {
  const cluster = told.status.find((row) => row.type === 'cluster');
  const members = nodeRows(told)
    .map((row) => member(row, told.votes))
    .sort((a, b) => naturalOrder(a.name, b.name));
  const quorate = isQuorate(told);
  const qdevice = qdeviceOf(told, members.length);
  const expected = sum(members) + (qdevice?.votes ?? 0);
  const present = sum(members.filter((one) => one.online)) + (qdevice?.connected && quorate ? qdevice.votes : 0);
  const votesKnown = !cluster || members.every((one) => voteRow(one.name, told.votes)?.votes !== undefined);
  return {
    ...(cluster?.name === undefined ? {} : { clusterName: cluster.name }),
    asked: localName(told),
    at: clock.now(),
    quorate,
    members,
    ...(qdevice ? { qdevice } : {}),
    ...(told.qdevice === 'unknown' ? { qdeviceUnknown: true as const } : {}),
    ...(told.aloneInThat ? { qdeviceUnconfirmed: true as const } : {}),
    expected,
    present,
    needed: Math.floor(expected / 2) + 1,
    votesKnown,
    cutOff,
  };
}

const sum = (members: readonly Member[]) => members.reduce((votes, one) => votes + one.votes, 0);

const votesByNode = perObject((votes: readonly VoteRow[]) => Map.groupBy(votes, (row) => row.name));
const voteRow = (name: string, votes: readonly VoteRow[]) => votesByNode(votes).get(name)?.[0];

function member(row: StatusRow, votes: readonly VoteRow[]): Member {
  const configured = voteRow(row.name!, votes);
  const address = row.ip ?? configured?.address;
  return {
    name: row.name!,
    online: row.online === true,
    votes: configured?.votes ?? 1,
    ...(address === undefined ? {} : { address }),
  };
}

/**
 * Proxmox does not tell how many votes the device has. `pvecm qdevice setup` gives one with the fifty-fifty
 * algorithm (even clusters) and one less than there are nodes with last-man-standing (odd clusters). Without
 * quorum its vote went to the other side or to nobody, so it is counted only for a quorate node.
 */
function qdeviceOf(told: Told, nodes: number): Membership['qdevice'] {
  const { State: state, Algorithm: algorithm } = told.qdevice === 'unknown' ? noQdevice : told.qdevice;
  if (state === undefined) return undefined;
  const votes = /lms|last man/i.test(algorithm ?? '') ? Math.max(1, nodes - 1) : 1;
  const connected = state.toLowerCase() === 'connected';
  return { state, votes, connected, ...(told.withoutDaemon ? { stoppedOn: localName(told) } : {}) };
}
