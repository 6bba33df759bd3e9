import { z } from 'zod';
import { parseJson } from '../../core/basics/json.ts';
import { DAY, HOUR, MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import { maybe, num } from '../../core/pve/answers/fields.ts';
import { type GuestBackup, parseVzdumpSize, readVzdumpLog, type VzdumpLog } from '../../core/pve/vzdump-log.ts';
import { readableEntries } from './read-answers.ts';

/** Reads the notifications of PVE and PBS as a webhook brings them. They are written for people, so their words are parsed. */

export interface ProxmoxNotification {
  readonly title: string;
  readonly message: string;
  readonly severity: string;
  /** It is in epoch seconds. */
  readonly timestamp?: number;
  readonly type: string;
  /** The short name. In a notification about fencing, it names the failed node (PVE 9.2). */
  readonly hostname?: string;
  readonly jobId?: string;
  readonly datastore?: string;
  readonly fields: Readonly<Record<string, string>>;
}

const FieldValue = z.union([z.string(), z.number().transform(String), z.boolean().transform(String)]);
const WebhookBody = z.object({
  title: maybe(z.string()),
  message: maybe(z.string()),
  severity: maybe(z.string()),
  timestamp: maybe(num),
  fields: z.record(z.string(), z.unknown()).catch({}),
});

/** A template that leaves out the fields still sends Proxmox's own title. */
const TYPE_BY_TITLE: readonly (readonly [RegExp, string])[] = [
  [/^vzdump backup status/i, 'vzdump'],
  [/^(trying to fence|successfully fenced) node/i, 'fencing'],
  [/^replication job: /i, 'replication'],
  [/^new software packages available/i, 'package-updates'],
  [/^test notification/i, 'test'],
  [/^garbage collect/i, 'gc'],
  [/^verif(y|ication)/i, 'verify'],
  [/^prun(e|ing)/i, 'prune'],
  [/^sync /i, 'sync'],
  [/^tape backup/i, 'tape-backup'],
  [/^load media/i, 'tape-load'],
];

/** It is undefined for a body that neither our template nor one like it has made. */
export function readNotification(data: unknown): ProxmoxNotification | undefined {
  const body = WebhookBody.safeParse(typeof data === 'string' ? parseJson(data) : data).data;
  if (!body) return undefined;
  const { message = '', severity = 'unknown', timestamp } = body;
  const title = body.title?.trim() ?? '';
  const fields = Object.fromEntries(readableEntries(FieldValue, body.fields));
  const type = fields.type || TYPE_BY_TITLE.find(([pattern]) => pattern.test(title))?.[1];
  if (!type || (!title && !message)) return undefined;
  const fullHostname = fields.hostname || /\(([A-Za-z0-9.-]+)\)(?::|$)/.exec(title)?.[1];
  return {
    title,
    message,
    severity,
    type,
    fields,
    timestamp,
    // An empty field counts as absent.
    hostname: fullHostname?.split('.')[0] || undefined,
    jobId: fields['job-id'] || undefined,
    datastore: fields.datastore || undefined,
  };
}

export function isWebhookEndpoint(endpoint: string): boolean {
  return endpoint.startsWith('/hooks/');
}

/** A row is read by its words, since the columns are padded by bytes and shift with umlauts (PVE 9.2). */
const GUEST_ROW =
  /^(\d+)\s+(\S.*?)\s+(ok|err|error|todo)(?:\s+((?:\d+(?:\.\d+)?\s?(?:d|h|min|m|s|ms)\s?)+|-))?(?:\s+([\d.]+)\s([KMGT]?)i?B)?(?:\s+(\S.*?))?\s*$/;

/** Reads the table of guests and the log in a backup notification as one log, and says how the run ended. */
export function readBackupNotification(notification: ProxmoxNotification): VzdumpLog & { exit: string } {
  const lines = notification.message.split(/\r?\n/);
  const detailsIndex = lines.findIndex((line) => /^Details\s*$/.test(line));
  const logsIndex = lines.findIndex((line) => /^Logs\s*$/.test(line));
  const tableStart = Math.max(detailsIndex, 0);
  const tableEnd = logsIndex < 0 ? lines.length : logsIndex;
  const logLines = logsIndex < 0 ? lines : lines.slice(logsIndex + 2);

  const log = readVzdumpLog(logLines);
  const table = lines.slice(tableStart, tableEnd).flatMap((line) => readGuestRow(line) ?? []);
  // A table without rows means that no guest was reached. The command line names the guests of other nodes too.
  const hasTable = table.length > 0 || detailsIndex >= 0;
  const guests = hasTable ? table.map((row) => withDetailsFromLog(row, log.guests)) : log.guests;
  const [totalTime] = lines.flatMap((line) => /^Total running time: (.*)$/.exec(line)?.[1] ?? []);
  const durationSeconds = totalTime ? parseRunningTime(totalTime) : log.durationSeconds;
  const lineAboveTable = lines.slice(0, tableStart).find((line) => /\S/.test(line));
  return { ...log, guests, durationSeconds, exit: exitStatus(notification, table, log, lineAboveTable) };
}

/** Returns the exit status that the task of this backup would have. */
function exitStatus(
  notification: ProxmoxNotification,
  table: readonly GuestBackup[],
  log: VzdumpLog,
  lineAboveTable: string | undefined,
): string {
  if (reportsSuccess(notification, table)) return log.warnings.length > 0 ? `WARNINGS: ${log.warnings.length}` : 'OK';
  // A single cause stands only in the title.
  const causeInTitle = /: backup failed: (?!multiple problems)(.+)$/i.exec(notification.title)?.[1];
  const interruption = log.errors.find((error) => /interrupted by signal/.test(error));
  return lineAboveTable?.trim() ?? causeInTitle ?? interruption ?? 'job errors';
}

function reportsSuccess({ severity, title }: ProxmoxNotification, table: readonly GuestBackup[]): boolean {
  if (severity !== 'unknown') return severity === 'info';
  // Templates that people write themselves often leave the severity out.
  if (/: backup (successful|failed)/i.test(title)) return /: backup successful/i.test(title);
  return table.length > 0 && table.every(({ result }) => result === 'ok');
}

function readGuestRow(line: string): GuestBackup | undefined {
  const match = GUEST_ROW.exec(line);
  if (!match) return undefined;
  const [, vmid, name, status, time, amount, unit = '', file] = match;
  const result = status === 'ok' || status === 'todo' ? status : 'failed';
  const seconds = time && time !== '-' && result !== 'todo' ? parseRunningTime(time) : undefined;
  const guest: GuestBackup = { vmid: Number(vmid), name, result, seconds, bytes: null, archive: null };
  if (result !== 'ok') return guest;
  if (amount) guest.bytes = parseVzdumpSize(amount, unit);
  if (file && file !== 'null') guest.archive = file;
  return guest;
}

/** The table says which guests were backed up. Only the log says why one was not, and of which type it is. */
function withDetailsFromLog(row: GuestBackup, loggedGuests: readonly GuestBackup[]): GuestBackup {
  const logged = loggedGuests.find(({ vmid }) => vmid === row.vmid);
  if (!logged) return row;
  const { type, after, notFrozen, isFreezeInDoubt, notThawed, thawed, warnings } = logged;
  const guest = {
    ...row,
    type,
    after,
    thawed,
    warnings,
    notFrozen: notFrozen || undefined,
    isFreezeInDoubt,
    notThawed: notThawed || undefined,
  };
  const failure =
    row.result === 'failed' ? { error: logged.error, fullError: logged.fullError, cause: logged.cause } : {};
  // What fails after the archive leaves a good backup.
  if (after) return { ...guest, ...failure, result: 'ok', archive: logged.archive, bytes: logged.bytes };
  return { ...guest, ...failure };
}

const SECONDS_PER_UNIT = { d: DAY, h: HOUR, min: MINUTE, m: MINUTE, s: 1, ms: toSeconds(1) };

/** Turns `1h 2m 54s` into seconds. */
function parseRunningTime(text: string): number {
  let seconds = 0;
  for (const [, amount, unit] of text.matchAll(/(\d+(?:\.\d+)?)\s?(ms|d|h|min|m|s)/g)) {
    seconds += Number(amount) * SECONDS_PER_UNIT[unit as keyof typeof SECONDS_PER_UNIT];
  }
  return Math.round(seconds);
}

/** Returns the value behind a label, in a line such as `Remote Store:       mirror` or `Failure count: 3`. */
export function valueAfterLabel({ message }: Pick<ProxmoxNotification, 'message'>, label: string): string | undefined {
  const prefix = `${label.toLowerCase()}:`;
  const labelledLine = message.split(/\r?\n/).find((line) => line.toLowerCase().startsWith(prefix));
  return labelledLine?.slice(label.length + 1).trim() || undefined;
}

/** Returns the cells of each row under the first such heading, as in the table of package updates. */
export function notificationTableRows({ message }: Pick<ProxmoxNotification, 'message'>, heading: RegExp): string[][] {
  const lines = message.split(/\r?\n/);
  const headingIndex = lines.findIndex((line) => heading.test(line));
  if (headingIndex < 0) return [];
  const table: string[][] = [];
  for (const line of lines.slice(headingIndex + 1)) {
    if (!/\S/.test(line)) break;
    table.push(line.trim().split(/\s+/));
  }
  return table;
}
