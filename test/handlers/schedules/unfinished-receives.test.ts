import { expect, test, vi } from 'vitest';
import { unfinishedReceives } from '../../../handlers/schedules/unfinished-receives.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { fail } from '../../../src/core/failure.ts';
import { receiveLock } from '../../../src/core/plans/lock-names.ts';
import { recalling } from '../../support/commands/recalling.ts';

/** Monitoring has lost pve1, which was sending the HA guest 103 to pve2. */
const USUAL = {
  silentFor: 80,
  isBack: false,
  isTargetUp: true,
  arming: 'armed',
  service: {},
  waits: true,
  locks: [''],
  neighbour: 'stopped',
  failedReads: 0,
  alerts: [] as object[],
};
const alertWith = (facts: object) => [{ id: 'a2', openedAt: 0, news: [{ guest: { vmid: 103 }, facts }] }];

async function requestsIf(differences: Partial<typeof USUAL>) {
  const { silentFor, isBack, isTargetUp, arming, service, waits, locks, neighbour, failedReads, alerts } = {
    ...USUAL,
    ...differences,
  };
  const requestCommand = vi.fn();
  let memory: unknown;
  let reads = 0;
  const context = {
    alerts,
    cluster: 'off',
    clock: { now: () => (1000 + silentFor) * 1000 },
    lostNodes: [{ node: 'pve1', aliveAt: 1000, alert: 'a1' }],
    recall: recalling(() => memory),
    async remember(value: unknown) {
      memory = value;
    },
    requests: async (states: string[]) => (states.includes('done') ? [] : [{ plan: { locks } }]),
    requestCommand,
    reader: {
      nodes: async () => [
        { name: 'pve1', online: isBack },
        { name: 'pve2', online: isTargetUp },
      ],
      haServices: async () => [
        { sid: 'ct:103', node: 'pve1', requested: 'started', ...service },
        { sid: 'ct:104', node: 'pve1', requested: neighbour },
      ],
      haManager: async () => ({ arming }),
      replicationJobs: async () => [{ guest: 103, target: 'pve2' }],
    },
    nodes: {
      has: () => true,
      endsReceives: async () => true,
      dryRun: async () =>
        reads++ < failedReads
          ? fail('unavailable', { what: 'Not read', why: 'timeout', next: '' })
          : { would: waits ? ['end it'] : [] },
    },
  } as unknown as ScheduleContext;
  for (let round = 0; round <= failedReads; round++) await unfinishedReceives.run(context);
  return requestCommand.mock.calls;
}

test.each<[string, boolean, Partial<typeof USUAL>]>([
  ['the watchdog has reset the node', true, {}],
  ['the watchdog may not have fired yet', false, { silentFor: 79 }],
  ['the node has returned', false, { isBack: true }],
  ['the target is away too', false, { isTargetUp: false }],
  ['HA is disarmed', false, { arming: 'freeze' }],
  ['no guest has armed the watchdog', false, { service: { requested: 'stopped' } }],
  ['the guest is frozen', false, { service: { crmState: 'freeze' } }],
  ['HA has given the guest up', false, { service: { crmState: 'error' } }],
  ['the guest is on another node', false, { service: { node: 'pve3' } }],
  ['another guest has armed the watchdog', true, { service: { requested: 'stopped' }, neighbour: 'started' }],
  ['HA ignores the guest', false, { service: { requested: 'ignored' }, neighbour: 'started' }],
  ['the target answers only at the second try', true, { failedReads: 1 }],
  ['no receive waits', false, { waits: false }],
  ['a request is ending it already', false, { locks: [receiveLock('off', 103)] }],
])('if %s, the receive is ended early: %s', async (_, isEnded, differences) => {
  expect(await requestsIf(differences)).toEqual(
    isEnded ? [['replication abort', { vmid: '103' }, { nowOrNever: true }]] : [],
  );
});

test.each([
  ['still waits', 1, {}],
  ['is being ended', 0, { receive: 'ending' }],
])('an alert about a receive that %s leads to %i requests', async (_, count, facts) => {
  expect(await requestsIf({ isBack: true, alerts: alertWith(facts) })).toHaveLength(count);
});
