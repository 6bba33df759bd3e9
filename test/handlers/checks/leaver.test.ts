import { expect, test } from 'vitest';
import { leaverCheck } from '../../../handlers/checks/leaver.ts';

function inspect(givenTo: string, command: string) {
  const context = {
    plan: { command },
    hasDeparted: async (id: string) => id === 'dana',
    findPerson: async () => undefined,
  };
  return leaverCheck.inspect([{ kind: 'access', how: 'give', givenTo }] as never, context as never);
}

test.each(['ssh grant', 'ssh extend', 'ct create'])('%s gives nothing to somebody who has left', async (command) => {
  await expect(inspect('dana', command)).rejects.toMatchObject({
    why: expect.stringContaining('dana has left the chat'),
  });
  expect(await inspect('oscar', command)).toEqual({});
});

test('their account can still be imported, and their access be ended', async () => {
  expect(await inspect('dana', 'ssh adopt')).toEqual({});
  expect(leaverCheck.concerns?.({ kind: 'access', how: 'end', givenTo: 'dana' } as never)).toBe(false);
});
