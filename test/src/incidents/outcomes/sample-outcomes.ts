import { onTestFinished } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import type { Outcome, ShownOutcome, Verdict } from '../../../../src/core/alerts/outcome.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { withWording } from '../../../support/fakes/wording.ts';
import { type Alerting, openAlerting } from '../alerts-without-chat.ts';

export const NOW = Date.UTC(2026, 10, 21, 1);
export const T = NOW / 1000;
const GOOD = { state: 'good' } as const;
const TOO_OLD = { state: 'bad', why: 'it is too old' } as const;
export const DOWN = { state: 'bad', why: 'its start failed' } as const;
export const UNREAD = { state: 'unknown', why: 'its node does not answer' } as const;

export const guest = (vmid: number) => ({ vmid, name: `g${vmid}` });
export const runs = (vmid: number, verdict: Verdict = GOOD): Outcome => ({
  ...verdict,
  question: 'guest-runs',
  guest: guest(vmid),
  lastSuccessAt: T - HOUR,
  alertKey: `guest/${vmid}`,
  alsoCoveredBy: ['node/pve1'],
});
export const backup = (vmid: number, verdict: Verdict = GOOD, subject = 'pbs'): Outcome => ({
  ...verdict,
  question: 'backup',
  guest: guest(vmid),
  subject,
  promisedAge: 26 * HOUR,
});
export const replica = (vmid: number, verdict: Verdict = GOOD): Outcome => ({
  ...verdict,
  question: 'replica',
  guest: guest(vmid),
  subject: 'pve2',
});
export const HEALTHY = [runs(101), runs(102), backup(101), backup(102), replica(101)];

/** Outcomes with their tone, and words that stand on every card that may be green. */
export const TONES: [tone: string, words: string, outcomes: ShownOutcome[]][] = [
  ['good', 'have a backup from the last 26 hours', HEALTHY],
  ['good', 'Expected: Guest 103', [...HEALTHY, { ...runs(103, DOWN), isAccepted: true }]],
  ['warning', '1 guest DOWN', [runs(101, DOWN)]],
  ['warning', '1 VM NOT RESPONDING', [{ ...runs(101, DOWN), agentSilentSince: T }]],
  ['warning', '1 backup MISSING', [backup(101, TOO_OLD)]],
  ['warning', '1 replica TOO OLD', [replica(101, TOO_OLD)]],
  ['warning', '1 Backup Server job LATE', [{ ...TOO_OLD, question: 'backup-server-job', subject: 'sync' }]],
  ['plain', 'waiting for its backup', [runs(101, { state: 'excused', by: 'its backup', until: T + HOUR })]],
  ['plain', 'g101: unknown', [runs(101, UNREAD)]],
];

/** The test changes in `monitored` what monitoring has found. */
export async function openWithOutcomes(all: Outcome[], more: { isNew?: true } = {}) {
  const monitored: { all: Outcome[]; checkedAt?: number } = { all };
  const alerting: Alerting = await openAlerting({
    ...more,
    alerts: [{ slack: 'C000OPS' }],
    outcomes: () => ({ all: monitored.all, checkedAt: monitored.checkedAt ?? alerting.seconds() }),
  });
  onTestFinished(alerting.close);
  await alerting.hears();
  await alerting.passes(0);
  const lastCard = async () => alerting.incidents.card((await alerting.store.incidents({}))[0]!);
  const firstCard = async () => (await alerting.store.message('baseline/off/slack:C000OPS'))!.card;
  return { alerting, monitored, lastCard, firstCard };
}

export const guestDown = (more: Partial<News>): News =>
  withWording({
    kind: 'guest-down',
    severity: 'warning',
    cluster: 'off',
    incident: 'guest/101',
    phase: 'opens',
    guest: guest(101),
    text: 'Guest DOWN: 101 g101',
    ...more,
  });
