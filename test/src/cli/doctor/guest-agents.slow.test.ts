import { expect, test } from 'vitest';
import { openSite } from './examined-site.ts';

test('a token that may not ask guest agents is told what it misses', async () => {
  const { simulator, site, examined } = await openSite();
  const role = simulator.world.state.roles.get('BasculeOperate')!;
  role.privs = role.privs.filter((privilege) => privilege !== 'VM.GuestAgent.Audit');
  const { clusters, people } = site();
  const { lines } = await examined({ clusters, people });
  expect(lines).toContainEqual(expect.stringMatching(/^WARN .*a disk in a VM fills.*'VM.Audit,VM.GuestAgent.Audit'/));
});
