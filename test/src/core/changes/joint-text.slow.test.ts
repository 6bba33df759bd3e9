import { expect, test } from 'vitest';
import { openWithGuests } from '../../../handlers/checks/several-guests-world.ts';

test('every refused guest is named, like reasons once, and a button asks for the others', async () => {
  const { world, ask, approve } = await openWithGuests([
    { running: false },
    {},
    { running: false },
    { lock: 'backup' },
    { kind: 'qemu' },
  ]);
  const refusal = await ask('reboot a,b,c,d,e timeout:2m', '3 of 5 guests would be refused');
  expect(refusal).toContain('Refused: 301 a, 303 c: The guest is already stopped');
  expect(refusal).toMatch(/Refused: 304 d: .*backup/);
  await world.oscar.clicks('Ask for the other 2');
  await world.oscar.reads('reboot 2 guests on ovh1');
  expect((await approve()).options).toMatchObject({ vmid: '302,305', timeout: '2m' });
});

test('a refusal has room for each of a hundred guests', async () => {
  const { ask } = await openWithGuests(
    Array.from({ length: 100 }, (_, n) => ({ name: `a-long-name-of-guest-${n}`, tags: 'all', running: false })),
  );
  const refusal = await ask('reboot tag:all', '100 of 100 guests would be refused', 'already stopped');
  for (let vmid = 301; vmid <= 400; vmid++) expect(refusal).toContain(String(vmid));
});

test('where all are as wanted, there is nothing to do', async () => {
  const { ask } = await openWithGuests(
    [{}, {}],
    { replication: ['301-0', '302-0'].map((id) => ({ id, target: 'ovh2' })) },
    true,
  );
  for (const [line, why] of [
    ['start a,b', 'already running'],
    ['migrate a,b ovh1', 'on ovh1 already'],
    ['set a,b tags:-old', 'no tag old'],
    ['replication add a,b ovh2', 'already copies'],
    ['ssh revoke @alice a,b', 'no access'],
  ] as const)
    await ask(line, 'Nothing to do for 2 guests', why);
  await ask('set a,b tags:-old,new', '2 of 2 guests would be refused', 'no tag old');
  await ask('replication add a,b ovh2 rate:5', 'the replication of', '5 MB/s');
});
