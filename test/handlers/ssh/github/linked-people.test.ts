import { expect, test } from 'vitest';
import { fetchLinkedKeys, requireLinkedPerson } from '../../../../handlers/ssh/github/linked-people.ts';
import { linkEntry } from '../../../support/commands/fake-access.ts';
import { refused } from '../../../support/commands/outcomes.ts';
import { failureOf } from '../../../support/fakes/failures.ts';
import { contextOf } from '../scenario.ts';

test('somebody without a GitHub login is told how to link one', async () => {
  expect(await failureOf(requireLinkedPerson('@bob', contextOf({}), 'Not done'))).toMatchObject(
    refused('not-found', 'not linked', 'person add person:bob github:…'),
  );
});

test('a login that has passed to another GitHub account is refused', async () => {
  const context = contextOf({ records: [linkEntry('alice', 'alice-hub', 6)] });
  const alice = await requireLinkedPerson('@alice', context, 'Not done');
  await expect(fetchLinkedKeys(alice, context.github, 'Not done')).rejects.toThrow('another GitHub account now');
});
