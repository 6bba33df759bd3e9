import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { changed } from '../../support/commands/normal-cases.ts';
import { worldWith } from './sample-disks.ts';

test('the protection that is lifted to remove a disk is set again, however the run ends', async () => {
  const world = worldWith();
  changed(103, { protection: true })(world);
  const { steps } = await planOf('disk remove', { vmid: '103' }, world);
  const protection = (value: number) => ({ call: { params: { protection: value } } });
  expect(steps).toMatchObject([
    { ...protection(0), temporary: true, undo: [protection(1)] },
    { probe: { kind: 'disk-removed' } },
    { ...protection(1), goesWith: steps[0]?.name },
  ]);
});
