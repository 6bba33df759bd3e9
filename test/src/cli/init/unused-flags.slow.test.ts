import { expect, test } from 'vitest';
import { openLaterInit } from './later-init.ts';

test.each([
  '--cluster lyon',
  '--cluster lyon --changes',
  '--slack-channel lyon',
  '--slack-person oscar',
  '--chat discord',
  '--fingerprint 00:11',
  '--ct-storage tank',
  '--ssh-jump ops@gate',
  '--ssh-vms 200-299',
  '--pager-room 1',
  '--role admin',
  '--role viewer --colleague alice',
  '--alone',
])('an option of init that was not used is an error: %s', async (line) => {
  const { files, init } = await openLaterInit();
  const before = files();
  const said = await init(line);
  expect(said).toContain(`${line.split(' ')[0]} was not used.`);
  expect(said).not.toContain('Everything is set up');
  expect(files()).toEqual(before);
});

test('a script with an option that did nothing leaves no half of its work', async () => {
  const { lyon, files, adding, init } = await openLaterInit();
  const before = files();
  expect(await init(`${adding(lyon)} --ct-storage tank`)).toContain(
    '--ct-storage was not used. It counts with --changes',
  );
  expect(files()).toEqual(before);
});
