import { test } from 'vitest';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { snapshot } from '../../support/commands/fake-cluster-reader.ts';
import type { Given } from '../../support/commands/scenario.ts';

const END = 'Bascule: to be deleted after 20261117T120000Z\n';
const described =
  (description: string): Given =>
  ({ world }) => {
    world.snapshots[110] = [snapshot('prepatch', 2, { description })];
  };
const sent = (description: string) => ({ sent: [{ description }] });

// biome-ignore format: this is a table
test.each<Row>([
  ['moves the end, and keeps the rest', sent('{brace}run} v2\nBascule: to be deleted after {until:604800}\nbascule:r-1'), typed({ for: '7d' })],
  ['adds to the present end', sent('{brace}run} v2\nBascule: to be deleted after 20261127T120000Z\nbascule:r-1'), typed({ for: '+10d' })],
  ['takes a time', sent('{brace}run} v2\nBascule: to be deleted after 20261201T020000Z\nbascule:r-1'), typed({ until: '2026-12-01 03:00' })],
  ['takes the end away', sent('{brace}run} v2\nbascule:r-1'), typed({ for: 'never' })],
  ['never shortens', { needless: true, why: /already kept until/ }, typed({ for: '1h' })],
  ['never adds an end', { needless: true, why: /given no end/ }, typed({ for: '7d' }), described('bascule:r-1')],
  ['needs a length', { refused: 'bad-input' }],
])('snapshot extend %s', (_name, expected, ...given) =>
  expectPlan('snapshot extend', expected, typed({ vmid: '110', snapshot: 'prepatch' }), described(`{run} v2\n${END}bascule:r-1`), ...given),
);
