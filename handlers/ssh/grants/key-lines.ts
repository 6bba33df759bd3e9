import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import { type Json, RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { type Grant, grantKey } from '../../../src/core/store/kept-records.ts';
import { listFirstNames } from '../../../src/core/text/format.ts';
import type { Period } from '../../options/period.ts';
import { SSH_PORT, sshTarget } from './login-command.ts';

/** This file describes a grant while it is planned, and writes its lines for authorized_keys. */

/**
 * Access ends so many seconds after the approval, or at a stamp. It is undefined for access that lasts until it is revoked.
 */
export type AccessEnd = { readonly seconds: number } | { readonly until: string } | undefined;

export function accessEndAfter({ seconds, until }: Period): AccessEnd {
  if (until) return { until };
  return Number.isFinite(seconds) ? { seconds } : undefined;
}

/** The node program takes no line for a jump host without an end, and sorts the lines by it. So this one stands for none. */
const NO_END_STAMP = '99991231T235959Z';

/** A grant before its run. Its id and times may still be holes, such as `{stamp}`, which the run fills in. */
export interface PlannedGrant extends Omit<Grant, 'until'> {
  /** Where the container is now. */
  readonly node: string;
  readonly ends: AccessEnd;
}

/** What the calls about one account need to know, also where no grant is recorded for it. */
export type AccountInGuest = Pick<PlannedGrant, 'cluster' | 'node' | 'vmid' | 'type' | 'id' | 'user'> & {
  /** A copy may have no network card net0. */
  readonly identity: string | undefined;
};

/** `bascule:<id>` is the last word of each line in the container, and marks the account in its GECOS field. */
export const grantMarker = ({ id }: Pick<Grant, 'id'>): string => `bascule:${id}`;

/** A run may make several grants and they share one file on the jump node, so there the marker names the grant. */
export const jumpMarker = ({ id, vmid, user }: Pick<Grant, 'id' | 'vmid' | 'user'>): string =>
  `bascule:${id}:${vmid}:${user}`;

/** Only one request at a time is open about one account of a container. */
export const grantReservation = ({ cluster, vmid, user }: Pick<Grant, 'cluster' | 'vmid' | 'user'>): string =>
  `grant/${grantKey(cluster, vmid, user)}`;

/** A new grant has this hole as its id while its plan is made. */
export const NEW_GRANT_ID = RUN_MARKER.replace('bascule:', '');

/** The expiry time is stored with the key, so sshd enforces it while the bot is down. It counts from the approval. */
function expiryOption(ends: NonNullable<AccessEnd>): string {
  if ('seconds' in ends) return `expiry-time="{expiry:${ends.seconds}}"`;
  return `expiry-time="${ends.until.replace('T', '')}"`;
}

/** Reads the end from a line's options, as a stamp. It is undefined when there is none, or none in UTC. */
export function expiryInKeyOptions(options = ''): string | undefined {
  const [, day, time] = /expiry-time="(\d{8})(\d{6}Z)"/.exec(options) ?? [];
  if (day === undefined || time === undefined) return undefined;
  const stamp = `${day}T${time}`;
  return stamp === NO_END_STAMP ? undefined : stamp;
}

/** Writes `[options] type base64 marker`, as the node program takes it. `key` is `type base64`. */
export function authorizedKeysLine(
  key: string,
  {
    ends,
    marker,
    options = [],
  }: { readonly ends: AccessEnd; readonly marker: string; readonly options?: readonly string[] },
): string {
  const allOptions = [...options];
  if (ends !== undefined) allOptions.push(expiryOption(ends));
  if (allOptions.length === 0) return `${key} ${marker}`;
  return `${allOptions.join(',')} ${key} ${marker}`;
}

export type KeyLineFields = Pick<PlannedGrant, 'id' | 'vmid' | 'user' | 'lines' | 'jump' | 'ends'>;

export function containerKeyLines(access: Pick<KeyLineFields, 'id' | 'lines' | 'ends'>): readonly string[] {
  return access.lines.map((key) => authorizedKeysLine(key, { ends: access.ends, marker: grantMarker(access) }));
}

/** The usual port is left out of records and intents, so that they stay as earlier versions wrote them. */
export const sshPortField = (port: number): { readonly port?: number } => (port === SSH_PORT ? {} : { port });

export function withSshPort(access: PlannedGrant, port: number): PlannedGrant {
  return access.jump ? { ...access, jump: { ...access.jump, ...sshPortField(port) } } : access;
}

/** On the jump host, the keys can only reach the SSH port of the guest that was granted. */
export function jumpKeyLines(access: KeyLineFields): readonly string[] {
  const { jump, ends = { until: NO_END_STAMP } } = access;
  if (!jump) return [];
  const options = ['restrict', 'port-forwarding', `permitopen="${sshTarget(jump.address, jump.port)}"`];
  return access.lines.map((key) => authorizedKeysLine(key, { ends, marker: jumpMarker(access), options }));
}

export function toPlannedGrant({ until, ...grant }: Grant, node: string): PlannedGrant {
  return { ...grant, node, ends: until === undefined ? undefined : { until } };
}

/** Gives what will be recorded of a grant, with the holes that the run fills in. */
export function toGrantRecord({ ends, node: _node, ...grant }: PlannedGrant): Json {
  if (ends === undefined) return grant as unknown as Json;
  const until = 'seconds' in ends ? `{until:${ends.seconds}}` : ends.until;
  return { ...grant, until } as unknown as Json;
}

/** The bot removes lines by their marker, and only from the file that it writes itself. */
export const isRemovableKey = ({ home }: CtUser, { ours, marker, file }: CtKey): boolean =>
  ours && Boolean(marker) && file === `${home}/.ssh/authorized_keys`;

const MAX_KEYS_NAMED = 5;

/** People know a key by its comment. */
export function nameKeys(keys: readonly CtKey[]): string {
  const names = keys.map(({ comment, fingerprint }) => comment || fingerprint || 'a line');
  return listFirstNames(names, MAX_KEYS_NAMED);
}
