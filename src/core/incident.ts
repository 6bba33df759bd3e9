import { z } from 'zod';
import type { BackupNights } from './backup-nights.ts';
import type { Card } from './card.ts';
import type { NodeOrders } from './keep-off.ts';
import type { News, NewsKind, Severity } from './news.ts';
import { stampTime } from './plan.ts';
import type { KeptRecords } from './records-kept.ts';
import { endStamp, readRecords } from './records-kept.ts';
import type { SystemReport } from './systems.ts';

/** The button that says that somebody takes care of an alert; Slack also offers it on the message. */
export const ACKNOWLEDGE = 'Acknowledge';

/** One thread: opened, edited in place, resolved. Plain JSON in the store. Times: epoch milliseconds. */
export interface Incident {
  /** Short, as people type it: `alert show id:k3f9`. */
  readonly id: string;
  readonly cluster: string;
  /** {@link News.incident}; at most one open incident of a cluster has it. */
  readonly key: string;
  /** Of the gravest news so far. */
  readonly kind: NewsKind;
  readonly severity: Severity;
  readonly state: 'open' | 'resolved';
  readonly openedAt: number;
  readonly changedAt: number;
  readonly resolvedAt?: number;
  /** Its news, oldest first; bounded, the middle left out. */
  readonly news: readonly News[];
  readonly acknowledged?: { readonly by: string; readonly at: number };
  readonly snoozed?: { readonly by: string; readonly at: number; readonly until: number; readonly reason: string };
  /** Held back by a silence, quiet hours or flapping: it is listed, and not posted yet. */
  readonly held?: string;
  readonly reminders: number;
  readonly remindedAt?: number;
  /** How often it was resolved and opened again within the flapping time. */
  readonly flaps: number;
  /** The latest times that it notified again, oldest first. */
  readonly escalations?: readonly Escalation[];
  /** The lines of its thread that ask for something. They are corrected when that is no longer right. */
  readonly advising?: readonly AdvisingLine[];
}

export interface AdvisingLine extends Pick<News, 'text' | 'severity' | 'phase' | 'unseen' | 'node' | 'nodes'> {
  /** Its message is known by this. */
  readonly print: string;
}

/** A change of an open incident that is a message of its own, since nobody hears an edit. */
export interface Escalation {
  /** It counts from 1 in each incident. */
  readonly number: number;
  /** When it is told. That lies ahead while it waits for the pause after the one before. */
  readonly at: number;
  readonly why: 'new' | 'worse' | 'asks';
  readonly severity: Severity;
  /** The first line of the news that brought it. */
  readonly title: string;
  /** The {@link News.incident} of what has changed. */
  readonly members: readonly string[];
  /** What it tells, in names that stay the same. */
  readonly points: readonly string[];
  /** The keys of the places where the card stood already. Elsewhere the card itself notifies. */
  readonly places: readonly string[];
  /** How many reminders there had been. They begin anew after a critical escalation. */
  readonly reminders: number;
}

/** Nothing is posted of what it covers. Key among the silences the bot keeps: its id. */
export interface Silence {
  readonly id: string;
  readonly cluster: string;
  readonly node?: string;
  readonly vmid?: number;
  /** That it is full or away; not the backups that fail for it. */
  readonly storage?: string;
  readonly kind?: NewsKind;
  /** Epoch ms; without an end it needs a reason and stays in every digest. */
  readonly until?: number;
  readonly reason: string;
  readonly by: string;
}

/** Shelf of silences. Key: its id. Written by `alert silence` and `alert unsilence` alone. */
export const SILENCES = 'silences';

/** As it stands on the shelf: `until` is a stamp, filled when it was approved. */
const silenceSchema = z.strictObject({
  id: z.string(),
  cluster: z.string(),
  node: z.string().optional(),
  vmid: z.number().optional(),
  storage: z.string().optional(),
  kind: z.string().optional(),
  until: endStamp.optional(),
  reason: z.string(),
  by: z.string(),
});

/** Those of a cluster that hold at `now`, epoch ms. */
export async function silencesOf(
  kept: Pick<KeptRecords, 'entries'>,
  cluster: string,
  now: number,
): Promise<readonly Silence[]> {
  const all = await readRecords(kept, SILENCES, silenceSchema);
  return all
    .filter((one) => one.cluster === cluster)
    .map(({ until, node, vmid, storage, kind, ...rest }) => ({
      ...rest,
      ...(node === undefined ? {} : { node }),
      ...(vmid === undefined ? {} : { vmid }),
      ...(storage === undefined ? {} : { storage }),
      ...(kind === undefined ? {} : { kind: kind as NewsKind }),
      ...(until === undefined ? {} : { until: stampTime(until) }),
    }))
    .filter(({ until }) => until === undefined || until > now);
}

/** `node ovh2`, `guest 103`, `storage nas`, `backup-failed`, or two of them. */
export function silenceText({
  node,
  vmid,
  storage,
  kind,
}: Pick<Silence, 'node' | 'vmid' | 'storage' | 'kind'>): string {
  const parts = [
    ...(node === undefined ? [] : [`node ${node}`]),
    ...(vmid === undefined ? [] : [`guest ${vmid}`]),
    ...(storage === undefined ? [] : [`storage ${storage}`]),
    ...(kind === undefined ? [] : [kind]),
  ];
  return parts.join(', ');
}

export interface IncidentFilter {
  readonly cluster?: string;
  readonly states?: readonly Incident['state'][];
  /** Changed then or later, epoch ms. */
  readonly since?: number;
  /** 500 by default. */
  readonly limit?: number;
}

/** Incidents as somebody may see them, and what they look like. */
export interface Alerts {
  /** Newest first. */
  list(filter: IncidentFilter): Promise<readonly Incident[]>;
  /** Throws not-found with a hint. */
  get(id: string): Promise<Incident>;
  /** Its card, without buttons. */
  card(incident: Incident): Promise<Card>;
  /** The nodes that must stay off now. */
  orders(cluster: string): Promise<NodeOrders>;
  /** Those that hold now. */
  silences(cluster: string): Promise<readonly Silence[]>;
  /** How the backups of each guest went, as far as monitoring saw it. */
  backupNights(cluster: string): Promise<BackupNights>;
  /** Those that monitoring has found, without what they say of hidden guests; undefined: it has not looked. */
  systems(cluster: string): Promise<readonly SystemReport[] | undefined>;
}

/** Acting on the one incident a command was judged for. */
export interface AlertWriter {
  /** Nobody is reminded of it any more. */
  acknowledge(): Promise<Incident>;
  /** Nothing new is posted of it until then, epoch ms. */
  snooze(until: number, reason: string): Promise<Incident>;
}

/** Where a test alert went, or until when (epoch ms) that place is quiet, or why it was not posted. */
export interface TestSent {
  readonly place: string;
  readonly quietUntil?: number;
  readonly failed?: string | undefined;
  /** What the platform did not take of it. */
  readonly note?: string | undefined;
}

/** What the store does for incidents: each verb is one transaction. */
export interface IncidentRows {
  /** Newest first. */
  incidents(filter: IncidentFilter): Promise<readonly Incident[]>;
  incident(id: string): Promise<Incident | undefined>;
  /** (leader) Writes the row whole. */
  saveIncident(incident: Incident): Promise<void>;
  /** (leader) Forgets those that were resolved and have not changed since `before`, epoch ms. */
  forgetIncidents(before: number): Promise<void>;
}
