import { expect, test } from 'vitest';
import { countFailedMoves, endFailedMoves } from '../../../../../src/monitoring/detectors/ha/failing-moves.ts';
import { type AlertState, alertStateAfter, reportedBy } from '../../alert-state.ts';
import { newsOfCase, worst } from '../../recorded-cases.ts';
import { NOW } from '../../sample-resources.ts';

test.each<[string, object, string | undefined, AlertState, RegExp]>([
  ['has moved', {}, 'ovh2', 'resolved', /moved to ovh2, after 5 min/],
  ['stays where it is', {}, undefined, 'no longer seen', /stays on ovh1/],
  ['was removed from HA', { missed: 1 }, undefined, 'no longer seen', /removed/],
  ['has moved before anybody was told', { tries: { since: NOW } }, 'ovh2', 'stays open', /^$/],
  ['has moved at the first try', { tries: undefined }, 'ovh2', 'stays open', /^$/],
])('a guest that HA failed to move %s', (_, more, to, alertState, text) => {
  const service = { node: 'ovh1', target: 'ovh2', tries: { since: NOW - 300, told: true }, ...more };
  const news = reportedBy((context) => endFailedMoves(context, 'ct:103', service as never, to));
  expect([alertStateAfter(news), news[0]?.text ?? '']).toEqual([alertState, expect.stringMatching(text)]);
  expect(Object.keys(service)).not.toContain('tries');
  const end = { kind: 'ha-move-failing', severity: 'warning', incident: 'ha/ct:103/move', from: 'ovh1', to };
  for (const one of news) expect(one).toMatchObject(end);
});

test.each([
  { names: {}, vmid: 140, from: 'pve2', to: 'pve1' },
  {
    names: { pve1: 'hv-north', pve2: 'hv-east', gateway: 'mailgate', '140': '7140' },
    vmid: 7140,
    from: 'hv-east',
    to: 'hv-north',
  },
])('HA that fails to move $vmid to $to again and again says so once', ({ names, vmid, from, to }) => {
  const [only, ...more] = worst(newsOfCase('15', names));
  expect(more).toEqual([]);
  expect(only).toMatchObject({ kind: 'ha-move-failing', from, to, guest: { vmid } });
  expect(only!.text).toContain('does not stop by itself');
  expect(only!.text).toContain(`stays on ${from}`);
});

test('a move that fails on an old cloud-init drive gets the line that deletes it on the target', () => {
  const failedMove = { error: "volume 'rpool/data/vm-200-cloudinit' already exists" };
  const service = { node: 'ovh1', target: 'ovh2', leaving: { at: NOW }, tries: { count: 2 }, failedMove };
  const [news] = reportedBy((context) =>
    countFailedMoves(context, { sid: 'vm:200' } as never, service as never, false),
  );
  expect(news?.text).toContain('on ovh2: zfs destroy rpool/data/vm-200-cloudinit');
});
