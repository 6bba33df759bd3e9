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
