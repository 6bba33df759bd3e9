import { describe, expect, test } from 'vitest';
import { guestStatusFrom } from '../../../../src/core/pve/guest-status.ts';
import { type Case, PolledCluster } from '../alert-state.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';

const NOW = 1_795_221_000;
const seen = (watch: DetectorDriver, status: string, after: number) =>
  watch.sees(
    '/cluster/resources',
    [
      { type: 'node', node: 'ovh1', status: 'online' },
      { type: 'qemu', vmid: 200, name: 'win', node: 'ovh1', status, hastate: 'started' },
    ],
    NOW + after,
  );

describe('a VM that QEMU has halted', () => {
  test('for a full storage is told once, with what to do, and when it runs again', () => {
    const watch = new DetectorDriver();
    seen(watch, 'running', 0);
    expect(seen(watch, 'io-error', 30)).toEqual([]);
    const [told, ...more] = seen(watch, 'io-error', 90);
    expect(more).toEqual([]);
    expect(told!.text).toBe(
      [
        'VM HALTED: 200 win on ovh1, a disk could not be written',
        'The VM is paused until it is resumed. The usual cause is a full storage.',
        'Next: free space on the storage of its disks, then resume it.',
      ].join('\n'),
    );
    expect(told!.offers).toEqual([{ label: 'Resume 200', command: 'vm start', options: { vmid: '200' } }]);
    expect(seen(watch, 'io-error', 120)).toEqual([]);
    expect(seen(watch, 'unknown', 150)).toEqual([]);
    expect(gistOf(seen(watch, 'running', 180))).toEqual(['guest-up info ends']);
  });

  test('that has crashed leads to a forced reboot, and is posted although its node reports only now and then', () => {
    const watch = new DetectorDriver();
    const news = ['internal-error', 'unknown', 'internal-error'].flatMap((state, n) => seen(watch, state, n * 30));
    expect(news).toMatchObject([
      { kind: 'guest-down', offers: [{ command: 'vm reboot', options: { vmid: '200', force: 'yes' } }] },
    ]);
  });

  test('still stands after a reset, so its alert stays open', () => {
    const watch = new DetectorDriver();
    const states = ['guest-panicked', 'guest-panicked', 'prelaunch', 'running'];
    expect(states.map((state, n) => gistOf(seen(watch, state, n * 60)))).toEqual([
      [],
      ['guest-down error opens'],
      [],
      ['guest-up info ends'],
    ]);
  });

  test('for a moment, or by a person, is no news', () => {
    const watch = new DetectorDriver();
    const states = ['running', 'io-error', 'running', 'paused', 'paused', 'prelaunch', 'running'];
    expect(states.flatMap((state, n) => seen(watch, state, n * 60))).toEqual([]);
  });
});

test.each([
  ['running', 'running', 'running'],
  ['running', undefined, 'running'],
  ['running', 'io-error', 'paused'],
  ['running', 'paused', 'paused'],
  ['io-error', undefined, 'paused'],
  ['stopped', 'stopped', 'stopped'],
  ['unknown', undefined, 'unknown'],
  [undefined, undefined, 'unknown'],
] as const)('status %s with %s of QEMU is %s', (status, qmp, meant) =>
  expect(guestStatusFrom(status, qmp)).toBe(meant),
);

test.each([{ status: 'dozing' }, { status: 'constructor' }, { type: 'microvm' }, { node: null }])(
  'the alert of a halted VM stays open while its row has %o, and ends when it runs',
  (odd) => {
    const watch = new DetectorDriver();
    const halted = { status: 'io-error' };
    const news = [halted, halted, odd, odd, odd, {}].map((fields, n) => {
      const vm = { type: 'qemu', vmid: 200, name: 'win', node: 'ovh1', status: 'running', ...fields };
      const rows = [{ type: 'node', node: 'ovh1', status: 'online' }, vm];
      return gistOf(watch.sees('/cluster/resources', rows, 1_795_221_000 + n * 60));
    });
    expect(news[1]).toEqual(['guest-down error opens']);
    expect(news.slice(2, 5).flat().join()).not.toMatch(/ends/);
    expect(news[5]).toContain('guest-up info ends');
  },
);

describe('a VM is halted', () => {
  test.each<Case>([
    ['it runs', (c) => c.lists([{}]), 'resolved'],
    ['it is paused', (c) => c.lists([{ status: 'paused' }]), 'stays open'],
    ['it was reset, and has not begun', (c) => c.lists([{ status: 'prelaunch' }]), 'stays open'],
    ['its state is unknown', (c) => c.lists([{ status: 'unknown' }]), 'stays open'],
    ['one list lacks it', (c) => c.lists([]), 'stays open'],
    ['two lists lack it', (c) => c.lists([], 2), 'no longer seen'],
    ['it is stopped', (c) => c.lists([{ status: 'stopped' }]), 'no longer seen'],
  ])('%s', (_, happens, alertState) => {
    const cluster = new PolledCluster().lists([{ status: 'io-error' }], 2);
    happens(cluster);
    expect(cluster.alertState('guest/201/halted')).toBe(alertState);
    expect(cluster.last('guest/201/halted').guest?.vmid).toBe(201);
  });

  test('its end has no duration, and says whether it runs', () => {
    const endAfter = (rows: object[]) =>
      new PolledCluster()
        .lists([{ status: 'io-error' }], 2)
        .lists(rows, 2)
        .last('guest/201/halted');
    expect(endAfter([{}]).text).toMatch(/runs again on ovh1/);
    expect(endAfter([{ status: 'stopped' }]).text).toMatch(/is stopped now/);
    expect(endAfter([]).startedAt).toBeUndefined();
  });
});

test.each([
  [undefined, '201, which was removed'],
  [{ status: 'stopped' }, 'halted VM 201 erp, which is stopped now'],
])('a halted VM that becomes %o', (row, words) => {
  const erp = new PolledCluster().lists([{ status: 'io-error' }], 4);
  erp.lists([{ status: 'paused' }], 4);
  erp.lists(row ? [row] : [], 4);
  expect(erp.history('guest/201/halted')).toEqual(['opens', `unseen: ${words}`]);
});
