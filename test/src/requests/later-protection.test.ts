import { expect, test } from 'vitest';
import type { News } from '../../../src/core/alerts/news.ts';
import type { Backup } from '../../../src/core/backups/backups.ts';
import { keptBackupIn, PROTECTED_WITHIN } from '../../../src/core/backups/kept-backups.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import { lastBackupStep } from '../../../src/core/operations/last-backup.ts';
import type { ApiCall } from '../../../src/core/plans/plan.ts';
import type { StoredStep } from '../../../src/core/store/store.ts';
import { LaterProtection } from '../../../src/requests/later-protection.ts';
import { CT, failed, requestOf, row, START } from '../runs/scripted.ts';

const VOLID = 'pbs:backup/ct/103/2026-11-15T02:30:00Z';

interface Scenario {
  readonly config?: object;
  /** The backups of the storage, each as it differs from the unprotected one. */
  readonly listed?: readonly Partial<Backup>[];
  readonly isVerifying?: true;
  readonly isNodeOff?: true;
}

/** One round, when a backup that a run on ovh1 has left unprotected is due for an alert. */
async function roundWith({ config, listed = [{}], isVerifying, isNodeOff }: Scenario) {
  const request = requestOf([lastBackupStep(CT, { storage: 'pbs', compress: 'zstd', cluster: undefined }, ['rootfs'])]);
  let stored = row(0, { endedAt: START, result: { volid: VOLID, trouble: 'unprotected' } });
  const store = {
    ...{ requests: async () => [request], request: async () => request, steps: async () => [stored] },
    ...{ incidents: async () => [], setting: async () => undefined, saveSetting() {} },
    writeStep: (step: StoredStep) => (stored = step),
  };
  const protectedOn: string[] = [];
  const reader = {
    nodes: async () => ['ovh1', 'ovh2', 'ovh3'].map((name) => ({ name, online: name !== 'ovh1' || !isNodeOff })),
    storages: async (node: string) => [{ id: 'pbs', type: 'pbs', active: node !== 'ovh2' }],
    storedBackups: async () =>
      listed.map((more) => ({ storage: 'pbs', volid: VOLID, protected: protectedOn.length > 0, ...more })),
  };
  async function send({ path }: ApiCall) {
    if (isVerifying) throw failed('it is being verified');
    protectedOn.push(path.split('/')[2]!);
  }
  const told: News[] = [];
  const protection = new LaterProtection({
    ...{ store, config: { clusters: {}, ...config }, clock: { now: () => START + toMs(PROTECTED_WITHIN) } },
    clusters: new Map([['off', { reader: () => reader, writer: { send } }]]),
    redraw() {},
    report: (_cluster: string, news: readonly News[]) => told.push(...news),
    onBroken: (error: unknown) => Promise.reject(error),
  } as never);
  protection.tick();
  await protection.settled();
  return { protectedOn, trouble: keptBackupIn(stored)?.trouble, alert: told.map(({ text }) => text).join() };
}

const READ_ONLY = /NOT protected.*allows no changes/s;

// biome-ignore format: this is a table
test.each<[string, Scenario, string[], string | undefined, RegExp]>([
  ['is protected once the server allows it', {}, ['ovh1'], undefined, /^$/],
  ['is protected through another node with that storage if its own is off', { isNodeOff: true }, ['ovh3'], undefined, /^$/],
  ['needs no call if somebody has protected it', { listed: [{ protected: true }] }, [], undefined, /^$/],
  ['is only reported by a read-only bot', { config: { readonly: true } }, [], 'unprotected', READ_ONLY],
  ['is only reported in a read-only cluster', { config: { clusters: { off: { readonly: true } } } }, [], 'unprotected', READ_ONLY],
  ['is protected although another cluster is read-only', { config: { clusters: { far: { readonly: true } } } }, ['ovh1'], undefined, /^$/],
  ['is reported with the reason while the server refuses', { isVerifying: true }, [], 'unprotected', /NOT protected.*being verified/s],
  ['is reported if it has failed its verification', { listed: [{ verified: 'failed' }] }, ['ovh1'], 'damaged', /DAMAGED/],
  ['is reported if only another backup is left', { listed: [{ volid: `${VOLID}2` }] }, [], 'gone', /GONE/],
])('a backup that its run could not protect %s', async (_name, scenario, protectedOn, trouble, alert) => {
  expect(await roundWith(scenario)).toEqual({ protectedOn, trouble, alert: expect.stringMatching(alert) });
});
