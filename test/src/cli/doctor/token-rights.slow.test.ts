import { expect, test } from 'vitest';
import { openSite } from './examined-site.ts';

test('a token that may only look is fine for a bot that only looks, and otherwise told what it will be refused', async () => {
  const { simulator, site, examined } = await openSite();
  const { off } = site().clusters;
  const watching = { ...off, token: simulator.token('bascule@pve!watch') };
  const only = { clusters: { off: watching }, people: site().people };
  const changing = (await examined(only)).complaints.filter((line) => line.includes('off: token'));
  expect(changing.join('\n')).toMatch(
    /WARN {2}off: token: no VM\.PowerMgmt on \/vms: backup test, ct create, .*ct start.* → pveum role add/,
  );
  const readonly = (await examined({ ...only, readonly: true })).complaints.filter((line) =>
    line.includes('off: token'),
  );
  expect(readonly.join('\n')).not.toContain('VM.PowerMgmt');
});

test('doctor marks node log, and emptying a CD drive with an older token, as off', async () => {
  const { simulator, site, examined } = await openSite();
  const role = simulator.world.state.roles.get('BasculeOperate')!;
  role.privs = role.privs.filter((privilege) => privilege !== 'VM.Config.CDROM');
  const { clusters, people } = site();
  const { lines } = await examined({ clusters, people });
  expect(lines).toContainEqual(expect.stringMatching(/^OFF +off: node log: .*Sys\.Syslog on \/nodes.* → .*pveum/));
  expect(lines).toContainEqual(expect.stringMatching(/^OFF +off: token: no VM\.Config\.CDROM .* CD of a VM → pveum/));
});
