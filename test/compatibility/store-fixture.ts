import type { Simulator } from '../../adapters/simulator/index.ts';
import { schedules } from '../../handlers/index.ts';
import type { SlackMessage } from '../support/platforms/slack.ts';

/** What writing the store of a release and opening it have in common. */

export const HOUR = 3_600_000;

/** From format 9 on, a store holds what these remember. */
export const ACCESS_SCHEDULES = schedules.filter(({ name }) => name === 'access-ended' || name === 'access-reconcile');

/** For tests alone. */
export const AUDIT_KEY = Buffer.alloc(32, 'bascule test key');
export const FACTOR_KEY = Buffer.alloc(32, 'bascule test factor');

/** `rest.json`: what belongs to a store and is not in it. */
export interface Rest {
  readonly note: string;
  /** When the bot was killed, epoch milliseconds. */
  readonly at: number;
  readonly keys: { readonly audit?: string; readonly factor?: string };
  /** What Nina's authenticator app knows. */
  readonly secret: string;
  /** The channel as people saw it then. */
  readonly posted: readonly SlackMessage[];
}

/** Fills the storage `backups` to this share. */
export function fill({ world }: Simulator, share: number): void {
  const storage = world.state.storages.get('backups');
  if (!storage) throw new Error('the simulated cluster has no storage backups');
  storage.used = storage.total * share;
}

/** These requests of Oscar wait in the folders `waiting-<release>`. None changes what a later one has planned with. */
export const WAITING_LINES = [
  'ct create hostname:waits node:ovh2 cores:2 person:@alice',
  'ssh grant person:@nina vmid:103 github:nina-hub sudo:yes',
  'snapshot create 103 before',
  'ct reboot 101',
  'ct resize 102 cores:3',
  'replication add 110 ovh1',
  'set 117 tags:edge',
  'ct migrate 115 ovh1',
  'ct stop 120',
];
