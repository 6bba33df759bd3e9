import { z } from 'zod';
import type { BackupNights } from '../backups/backup-nights.ts';
import type { BackupTests } from '../backups/restore-tests/records.ts';
import { toMs } from '../basics/time-units.ts';
import type { Card } from '../chat/card.ts';
import { parseStamp } from '../plans/plan.ts';
import { endStampSchema, type KeptRecord, type KeptRecords } from '../store/kept-records.ts';
import type { GuestNowhere } from '../store/set-aside.ts';
import type { SystemReport } from '../systems/systems.ts';
import { cardTextParts } from '../text/card-text.ts';
import { listAtMost } from '../text/format.ts';
import type { Wording } from './advice.ts';
import type { Absence, Exception, ExceptionSubject } from './exception-record.ts';
import type { NodeOrders } from './keep-off.ts';
import type { News, NewsKind, Severity } from './news.ts';
import type { ShownOutcome } from './outcome.ts';
import { SEVERITIES } from './severity.ts';

/**
 * What people see as one alert: a thread that is opened, edited in place and resolved. It is stored as JSON. Times are
 * epoch milliseconds.
 */
export interface Incident {
  /** It is short, because people type it: `alert show id:k3f9`. */
  readonly id: string;
  readonly cluster: string;
  /** The {@link News.incident} of its news. At most one open incident of a cluster has it. */
  readonly key: string;
  /** Kind and severity are those of the most severe news so far. */
  readonly kind: NewsKind;
  readonly severity: Severity;
  readonly state: 'open' | 'resolved';
  readonly openedAt: number;
  readonly changedAt: number;
  readonly resolvedAt?: number;
  /** The oldest comes first. When the list gets too long, its middle is dropped. */
  readonly news: readonly News[];
  /** How the nodes that it misses went away. Monitoring forgets that when they return, and a habit is declared later. */
  readonly absences?: readonly Absence[];
  readonly acknowledged?: { readonly by: string; readonly at: number };
  readonly snoozed?: { readonly by: string; readonly at: number; readonly until: number; readonly reason: string };
  /** An alert that is held back is listed, but not posted yet. `held` words the reason for people. */
  readonly heldFor?: 'existing' | 'silenced' | 'planned' | 'recurring' | 'outage';
  readonly held?: string;
  /** It is shown in the thread of the alert `outage`. When that is over, it has `until` then to end too. */
  readonly follows?: { readonly outage: string; readonly until?: number };
  readonly muted?: readonly Mute[];
  readonly reminders: number;
  readonly remindedAt?: number;
  /** How often it was resolved and opened again within the flapping time. */
  readonly flaps: number;
  /** The id of an earlier alert with the same cause, mostly of another cluster. Channels show both on one card. */
  readonly sharesCardOf?: string;
  /** It comes and goes. `count` includes this time, and until `usualUntil` it is like the times before. */
  readonly repeats?: { readonly count: number; readonly usualUntil?: number };
  /** An episode that is held back shows on the card of `repeatOf`. While it lasts, that alert has its key in `returned`. */
  readonly repeatOf?: string;
  readonly returned?: readonly string[];
  /** The most recent times that it notified again, oldest first. */
  readonly escalations?: readonly Escalation[];
  /** The lines of its thread that ask people to do something. They are corrected when that is no longer right. */
  readonly advising?: readonly AdviceLine[];
  /** A twins' alert as the other twin's cluster sees it, for a reader who cannot open it. This is never stored. */
  readonly isOfHiddenCluster?: true;
}

/** These points of an alert have notified nobody, because people are taken to know of them. */
export interface Mute {
  readonly reason: 'recurring' | 'same-cause' | 'shared-card';
  readonly points: readonly string[];
  /** This point was posted in their place. When it is over, the mute gets an end. */
  readonly by?: string;
  readonly until?: number;
}

export interface AdviceLine extends Wording, Pick<News, 'severity' | 'phase' | 'unseen'> {
  /** A short hash of the news, which identifies the line's message. */
  readonly print: string;
}

/** A change of an open incident that gets a message of its own, because an edit notifies nobody. */
export interface Escalation {
  /** It counts from 1 in each incident. */
  readonly number: number;
  /** When it is posted. That lies in the future while it waits for the pause after the previous one. */
  readonly at: number;
  /** Something is new, has got worse, asks people for another step, or has outlasted its mute. */
  readonly why: 'new' | 'worse' | 'asks' | 'stays';
  readonly severity: Severity;
  /** The first line of the news that caused it. */
  readonly title: string;
  /** The {@link News.incident} of what has changed. */
  readonly members: readonly string[];
  /** What it reports, by names that do not change. */
  readonly points: readonly string[];
  /** The keys of the places where the card was already posted. Elsewhere the card itself notifies. */
  readonly places: readonly string[];
  /** How many reminders there had been by then. They start over after a critical escalation. */
  readonly reminders: number;
  /** The ids of the alerts on the same card that had said as much. Where one of them is shown, it notifies nobody. */
  readonly toldBy?: readonly string[];
}

/** Returns the id under which the messages of an alert's card are stored. */
export const cardIdOf = ({ id, sharesCardOf }: Pick<Incident, 'id' | 'sharesCardOf'>): string => sharesCardOf ?? id;

/** The alerts that a silence covers are not posted. */
export interface Silence extends ExceptionSubject, Pick<Exception, 'accepted' | 'closes'> {
  readonly id: string;
  readonly cluster: string;
  /** The end, in epoch milliseconds. A silence without an end needs a reason, and is listed in every daily report. */
  readonly until?: number;
  readonly reason: string;
  readonly by: string;
}

/** The shelf of silences, by id. One for all clusters has several records, whose keys begin with its id. */
export const SILENCE_RECORDS = 'silences';

const kindSchema = z.custom<NewsKind>((kind) => typeof kind === 'string');
const acceptedSchema = z.object({
  key: z.string(),
  kind: kindSchema,
  severity: z.enum(SEVERITIES),
  parts: z.array(z.string()),
  guests: z.array(z.object({ vmid: z.number() })),
  declared: z.enum(['typed', 'once', 'regular']).optional(),
  alert: z.string().optional(),
  lasted: z.number().optional(),
  cause: z.string().optional(),
  isOrderly: z.boolean().optional(),
  alwaysTold: z.array(z.string()).optional(),
});

/** A silence as it is stored. `until` is a stamp, which was filled in at the approval. */
const silenceSchema = z.strictObject({
  id: z.string(),
  cluster: z.string(),
  node: z.string().optional(),
  vmid: z.number().optional(),
  storage: z.string().optional(),
  datastore: z.string().optional(),
  job: z.string().optional(),
  alerts: z.array(z.string()).optional(),
  kind: kindSchema.optional(),
  accepted: z.array(acceptedSchema).optional(),
  closes: z.string().optional(),
  until: endStampSchema.optional(),
  reason: z.string(),
  by: z.string(),
});

/** In a silence, a Backup Server as a whole counts as a storage of this name. No storage id has a colon. */
export const serverAsStorage = (server: string): string => `pbs:${server}`;
export const serverOfSilence = ({ storage }: Pick<Silence, 'storage'>): string | undefined =>
  /^pbs:(.+)/.exec(storage ?? '')?.[1];

/** The records of one silence, in force or not, each with its cluster. */
export async function readSilenceRecords(kept: Pick<KeptRecords, 'entries'>, id: string) {
  const records = (await kept.entries(SILENCE_RECORDS)).filter(({ key }) => key === id || key.startsWith(`${id}/`));
  return records.flatMap(({ key, value }) => readSilence({ key, value }).map((silence) => ({ key, value, silence })));
}

/** Each silence once. Of the records that share an id, that of a Backup Server says best what they cover. */
export function distinctSilences(
  silences: readonly Silence[],
): readonly (Silence & { readonly clusters: readonly string[] })[] {
  return [...Map.groupBy(silences, ({ id }) => id).values()].map((records) => ({
    ...(records.find(serverOfSilence) ?? records[0]!),
    clusters: [...new Set(records.map(({ cluster }) => cluster))],
  }));
}

/** The silences of a cluster that are in force at `now`, which is in epoch milliseconds. */
export async function readActiveSilences(
  kept: Pick<KeptRecords, 'entries'>,
  cluster: string,
  now: number,
): Promise<readonly Silence[]> {
  return (await kept.entries(SILENCE_RECORDS))
    .flatMap(readSilence)
    .filter((silence) => silence.cluster === cluster)
    .filter(({ until }) => until === undefined || until > now);
}

export const isReadableSilence = (value: unknown): boolean => silenceSchema.safeParse(value).success;

const silenceRemainsSchema = z.object({
  cluster: z.string(),
  by: z.string().catch(''),
  until: endStampSchema.optional().catch(undefined),
});

/**
 * A record that is damaged, or has fields of a later release, must not stop monitoring. Its scope is unknown, so it hides
 * nothing. As long as it names its cluster, it is listed there and can be ended.
 */
function readSilence({ key, value }: Pick<KeptRecord, 'key' | 'value'>): Silence[] {
  const whole = silenceSchema.safeParse(value).data;
  if (whole) return [toSilence(whole)];
  const remains = silenceRemainsSchema.safeParse(value).data;
  const [id = key] = key.split('/');
  const reason = 'this version of Bascule cannot read it, so it hides nothing';
  return remains ? [toSilence({ ...remains, id, alerts: [], reason })] : [];
}

const toSilence = ({ until, ...scope }: z.output<typeof silenceSchema>): Silence =>
  until === undefined ? scope : { ...scope, until: parseStamp(until) };

/** Says what a silence covers: `node ovh2`, `guest 103`, `storage nas`, `backup-failed`, or two of them. */
export function describeSilence({ node, vmid, storage, datastore, job, alerts, kind }: ExceptionSubject): string {
  const parts: string[] = [];
  if (node !== undefined) parts.push(`node ${node}`);
  if (vmid !== undefined) parts.push(`guest ${vmid}`);
  const server = serverOfSilence({ storage });
  if (storage !== undefined) parts.push(server === undefined ? `storage ${storage}` : `backup server ${server}`);
  if (datastore !== undefined) parts.push(`datastore ${datastore}`);
  if (job !== undefined) parts.push(`job ${job}`);
  if (alerts !== undefined) parts.push(alerts.length > 0 ? `alert ${listAtMost(alerts, 3)}` : 'nothing');
  if (kind !== undefined) parts.push(kind);
  return parts.join(', ');
}

export interface IncidentFilter {
  readonly cluster?: string | undefined;
  /** Only incidents with news of this kind match. */
  readonly kind?: NewsKind;
  readonly states?: readonly Incident['state'][];
  /** Only incidents that changed at this time or later match. It is in epoch milliseconds. */
  readonly since?: number;
  /** Without it, all that match are listed. */
  readonly limit?: number;
}

/** Reads the incidents that one person may see. */
export interface AlertReader {
  /** The newest comes first. */
  list(filter: IncidentFilter): Promise<readonly Incident[]>;
  /** The open alerts that other clusters have raised about twins of guests in these, worded as if they were their own. */
  ofTwins(clusters: readonly string[]): Promise<readonly Incident[]>;
  /** The guests that are set aside here, and exist in no cluster. `listed` are the vmids that it has just listed. */
  guestsNowhere(cluster: string, listed?: readonly number[]): Promise<readonly GuestNowhere[]>;
  /** It throws `not-found` with a hint. */
  get(id: string): Promise<Incident>;
  /** The card of an incident, without its buttons. */
  card(incident: Incident): Promise<Card>;
  /** The nodes that must stay off now. */
  orders(cluster: string): Promise<NodeOrders>;
  /** The silences that are in force now. */
  silences(cluster: string): Promise<readonly Silence[]>;
  /** The exceptions that are in force now, from all sources. */
  exceptions(cluster: string): Promise<readonly Exception[]>;
  /** Whether guests run and their copies are current. What monitoring has not checked is unknown, never left out. */
  outcomes(cluster: string): Promise<readonly ShownOutcome[]>;
  /** Whether monitoring checks the VM through its guest agent. That holds also while it is stopped or silent. */
  hasAgentAnswered(cluster: string, vmid: number): Promise<boolean>;
  /** How the backups of each guest went, as far as monitoring saw it. */
  backupNights(cluster: string): Promise<BackupNights>;
  /** What the tests of each guest's backup have shown, and why a guest could not be tested. */
  backupTests(cluster: string): Promise<BackupTests>;
  /**
   * The systems that monitoring has found, without anything about hidden guests. It is undefined before monitoring has
   * checked.
   */
  systems(cluster: string): Promise<readonly SystemReport[] | undefined>;
}

/** Changes the incident for which a command was allowed, and those on its card. Each method returns what it changed. */
export interface AlertWriter {
  /** Stops the reminders. */
  acknowledge(): Promise<readonly Incident[]>;
  /** Nothing new is posted about the incident before `until`, which is in epoch milliseconds. */
  snooze(until: number, reason: string): Promise<readonly Incident[]>;
}

export interface TestAlertResult {
  readonly place: string;
  /** If the place has quiet hours now, this is their end in epoch milliseconds. */
  readonly quietUntil?: number;
  /** If it was not posted, this says why. */
  readonly failed?: string | undefined;
  /** What a pager answered when it took the alert. */
  readonly answer?: string;
  /** It says which part of the card the platform did not accept. */
  readonly note?: string | undefined;
}

/** The part of the store that holds incidents. Each method is one transaction. */
export interface IncidentStore {
  /** The newest comes first. */
  incidents(filter: IncidentFilter): Promise<readonly Incident[]>;
  incident(id: string): Promise<Incident | undefined>;
  /** (leader) Replaces the whole row. */
  saveIncident(incident: Incident): Promise<void>;
  /** (leader) Deletes resolved incidents that have not changed since `before`, which is in epoch milliseconds. */
  forgetIncidents(before: number): Promise<void>;
}

/** Removes an age such as `, for 1 min 3 s`, which was true only when the title was written. */
export function withoutAge(news: News): News {
  return { ...news, title: cardTextParts(news.title).filter((part) => typeof part === 'string' || !('isAge' in part)) };
}

export const withoutAges = (incident: Incident): Incident => ({ ...incident, news: incident.news.map(withoutAge) });

/** Names the alerts that one command has changed: `k3f9w`, or `3 alerts with one cause, on a, b`. */
export function describeAlerts(alerts: readonly Incident[]): string {
  const [first] = alerts;
  if (first && alerts.length === 1) return first.id;
  const clusters = [...new Set(alerts.map(({ cluster }) => cluster))].sort();
  return `${alerts.length} alerts with one cause, on ${listAtMost(clusters, 5)}`;
}

/** Whether the alert says that something is not monitored. No report is green while it is open. */
export const isMonitoringGap = ({ kind }: Pick<Incident, 'kind'>): boolean =>
  kind === 'cluster-blind' || kind === 'not-monitored';

/** Whether the alert says that its whole cluster does not answer. */
export const isAboutSilentCluster = ({ kind, key }: Pick<Incident, 'kind' | 'key'>): boolean =>
  kind === 'cluster-blind' && key === 'blind';

/**
 * An alert counts from its opening, but a gap in monitoring from the first missing answer, and a guest's downtime or
 * lock from its beginning. It is in epoch milliseconds.
 */
export function alertSince(incident: Incident): number {
  const { news } = incident;
  // The kind of an alert changes when a worse problem joins it.
  const ofGuests = news.filter(({ kind }) => kind === 'guest-down' || kind === 'guest-locked');
  let late = ofGuests[0] === news[0] ? ofGuests : [];
  if (isMonitoringGap(incident)) late = news.slice(0, 1);
  const starts = late.flatMap(({ startedAt }) => startedAt ?? []);
  return starts.length === 0 ? incident.openedAt : toMs(Math.min(...starts));
}
