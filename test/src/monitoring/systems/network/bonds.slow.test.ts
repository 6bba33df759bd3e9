import { expect, test } from 'vitest';
import { foldTableRow } from '../../../../../src/core/text/table.ts';
import { NetworkDriver } from './network-driver.ts';
import { bond, fine, NODES, pings } from './sample-answers.ts';

test('a leg that is missing for five minutes is posted once, the last leg sooner, and replay has the rows', () => {
  const cluster = new NetworkDriver(NODES);
  expect(cluster.lives(5, bond('up', 'down'))).toEqual([]);
  expect(cluster.lives(9, bond('up', 'down'))).toEqual(['Bond leg DOWN: eno2 of bond0 on n2']);
  expect(cluster.lives(1, bond('refused', 'down'))).toEqual(['Bond DOWN: bond0 on n2']);
  expect(cluster.lives(2, bond('up', 'up'))).toEqual(['bond0 on n2 has all its legs again']);
  expect(cluster.report('network')?.state).toBe('OK, 1 bond');
  expect(cluster.replayed()).toEqual(['network-trouble network/n2/bond0', 'network-ok network/n2/bond0']);
});

test('an answer that hangs or has another form mends nothing, and a removed bond is not called mended', () => {
  const cluster = new NetworkDriver(NODES, { mustAnswer: { san: '10.9.0.1' } });
  expect(cluster.lives(6, bond('up', 'refused'))).toEqual(['LACP NOT agreed: eno2 of bond0 on n2']);
  for (const bad of [504, [{ name: 'bond0' }], '']) {
    expect(cluster.lives(2, (_, question) => (question === 'bonds' ? bad : undefined))).toEqual([]);
    expect(cluster.report('network')?.unknown?.join()).toContain('Bonds of n1');
  }
  expect(cluster.lives(1, pings(fine))).toEqual(['No longer seen: bond0 on n2']);
});

test('a dead leg that is taken out of its bond is not called mended', () => {
  const cluster = new NetworkDriver(NODES);
  cluster.lives(6, bond('up', 'up', 'down'));
  expect(cluster.lives(1, bond('up', 'up'))).toEqual(['No longer seen: eno3 in bond0 on n2; its other legs work']);
});

test('a broken bond does not read OK on a phone', () => {
  const cluster = new NetworkDriver(NODES);
  cluster.lives(1, bond('up', 'down'));
  const { columns, rows } = cluster.report('network')!.table!;
  expect(foldTableRow(columns, rows[0]!).rest).toBe('Legs 1 of 2 · leg DOWN');
});

test('a lost leg is local only while no other node has lost one', () => {
  const [one, all] = [new NetworkDriver(NODES), new NetworkDriver(NODES)];
  one.lives(7, bond('up', 'down'));
  all.lives(7, (_, ...rest) => bond('up', 'down')('n2', ...rest));
  expect([one, all].map(({ news }) => news[0]?.facts?.['local'])).toEqual([true, false]);
});
