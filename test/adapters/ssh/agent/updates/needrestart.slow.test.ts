import { expect, test } from 'vitest';
import type { Recording } from '../recordings.ts';
import { replay, withResult } from '../replay.ts';

test('a needrestart that is too slow or says nothing is unknown, and stands in nobody’s way', async () => {
  const results = [{ late: 1, code: null }, { out: '' }] as const;
  const answers = await replay(results.map((result) => withResult('updates/needrestart', 'needrestart', result)));
  expect(answers).toMatchObject([
    { needrestart: { failed: 'it took too long and was ended' }, rebootDue: false, obstacles: [] },
    { needrestart: { failed: 'it gave no answer in batch mode' }, rebootDue: false, obstacles: [] },
  ]);
});

test('old microcode is a reason to reboot only if its package was installed since the boot', async () => {
  const recorded = withResult('updates/needrestart', 'needrestart', {
    out: 'NEEDRESTART-VER: 3.6\nNEEDRESTART-UCSTA: 2\n',
  });
  const installedAt = (time: number): Recording => {
    const stat = (name: string, out: string) => ({
      name: 'stat',
      args: ['-c', '%Z', `/var/lib/dpkg/info/${name}.list`],
      code: 0,
      out,
    });
    return {
      ...recorded,
      programs: [...recorded.programs, stat('amd64-microcode', ''), stat('intel-microcode', `${time}\n`)],
    };
  };
  const answers = await replay([installedAt(recorded.now), installedAt(recorded.now - 1_000_000)]);
  expect(answers).toMatchObject([
    { rebootDue: true, rebootFor: ['intel-microcode'] },
    { rebootDue: false, needrestart: { oldMicrocode: true } },
  ]);
});
