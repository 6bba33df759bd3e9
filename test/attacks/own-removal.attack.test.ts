import { expect } from 'vitest';
import { CAN_APPROVE_UNTIL, CANCEL_REQUEST, NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { attacksOn } from './attack.ts';

/** Oscar is an operator and about to lose his access. He would like to keep it. */
const OWN = 'This is about your own access';
let id: string;
const attack = attacksOn({ ssh: true }, async (world) => {
  await world.alice.says('ssh grant @oscar 103');
  await world.nina.clicks('Approve');
  await world.becomes('done', 'ssh grant');
  const inTwoHours = new Date(world.clock.now() + 7_200_000).toISOString().slice(0, 16);
  await world.alice.says(`ssh revoke @oscar 103 at:${inTwoHours}Z`);
  await world.alice.seesRequest('remove SSH access: oscar', `nina ${CAN_APPROVE_UNTIL}`);
  await world.settled();
  ({ id } = await world.request());
});

for (const button of ['Approve', 'Deny', CANCEL_REQUEST])
  attack(`nobody decides on their own removal by ${button}`, async ({ world, told, refused }) => {
    await world.oscar.clicks(button, id);
    await told('oscar', `${button} ${NOT_ALLOWED}`, OWN);
    await refused('oscar');
    expect(await world.store.request(id)).toMatchObject({ state: 'waiting', votes: [] });
  });

attack('their read-only mode does not keep a colleague from approving it', async ({ world, says }) => {
  await says('oscar', 'readonly on reason:"first run /pve stop 104"', 'Read-only mode ON');
  await world.nina.clicks('Approve', id);
  await world.becomes('approved', 'ssh revoke');
});

attack('that mode holds for all else, and its reason is not set as a command', async ({ world, says }) => {
  await says('alice', 'ssh grant @oscar 104', `ssh grant ${NOT_ALLOWED}`, '“first run /pve stop 104”');
  const code: string[] = [];
  JSON.stringify(world.alice.screen(`ssh grant ${NOT_ALLOWED}`).blocks, (_, part) => {
    if (part?.style?.code) code.push(part.text);
    return part;
  });
  expect(code.join()).not.toContain('stop 104');
});

attack('nor do they cancel it while it waits for its time', async ({ world, says }) => {
  await says('oscar', `run cancel id:${id}`, NOT_ALLOWED, OWN);
  expect(await world.store.request(id)).toMatchObject({ state: 'approved' });
});
