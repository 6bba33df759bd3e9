import { expect, test } from 'vitest';
import { hangVm } from '../../../../../adapters/simulator/cluster/hung-vms.ts';
import { openRuns } from '../../../runs/requests-by-id.ts';

test.each([
  ['reboot', 'vm reboot vmid:200 force:yes'],
  ['shutdown', 'vm stop vmid:200'],
])('a %s that times out says what may follow, and offers force', async (verb, offer) => {
  const { world, begins, ends } = await openRuns({ watch: true });
  hangVm(world.guest(200)!);
  const { after } = world.tasks;
  world.tasks.after = (ms, run) => after(ms === 180_000 ? 0 : ms, run);
  const ended = await ends(await begins(`${verb} 200`));
  expect(ended.card).toContain('still runs. It may yet switch off, and will then stay off');
  expect(ended.card).toContain(offer);
});
