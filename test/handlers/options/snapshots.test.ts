import { expect, test } from 'vitest';
import { snapshotEndOptions } from '../../../handlers/options/snapshots.ts';
import { type BadOptions, expectProblem } from '../../support/commands/refusal-cases.ts';

test.each<BadOptions>([
  ['snapshot create', { vmid: '103', snapshot: 'current' }, /a name that Proxmox uses itself/],
  ['snapshot create', { vmid: '103', snapshot: 'VZDUMP' }, /a name that Proxmox uses itself/],
  ['snapshot create', { vmid: '103', snapshot: 'x' }, /not a snapshot's name: a letter, then at least one/],
  ['snapshot create', { vmid: '103', snapshot: '1st' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'a b' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: '../x' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: '__replicate_103-0_1__' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'é-1' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'x'.repeat(41) }, /41 characters, 40 are allowed/],
  ['snapshot create', { vmid: '103', snapshot: 'autohourly261114020001' }, /looks like a name of proxmox-autosnap/],
  ['snapshot create', { vmid: '103', snapshot: 'v3', notes: 'bascule:r-0' }, /the mark of what the bot created/],
])('%s %j is answered with %s', expectProblem);

test.each<BadOptions>([
  ['snapshot create', { vmid: '103', snapshot: 'v3', for: '3M' }, /minutes or months: write 3min or 3mo/],
  ['snapshot create', { vmid: '103', snapshot: 'v3', until: '3 m' }, /minutes or months: write 3 min or 3 mo/],
  ['snapshot extend', { vmid: '103', snapshot: 'v3', for: '1y6m' }, /write 1y6min or 1y6mo/],
  ['snapshot delete', { older: '6m' }, /minutes or months/],
])('a bare m in %s %j is answered with %s', expectProblem);

test.each([
  ['3m', ['3 minutes', '3 months']],
  ['2h30m', []],
  ['3min', []],
  ['3mo', []],
])('for:%s has the buttons %j, and is refused only with those', (text, labels) => {
  const { meanings, schema } = snapshotEndOptions.for;
  expect(meanings?.(text).map(({ label }) => label)).toEqual(labels);
  expect(schema.safeParse(text).success).toBe(labels.length === 0);
});
