import { describe, expect, test } from 'vitest';
import { guestStatusFrom } from '../../../../src/core/pve/guest-status.ts';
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
