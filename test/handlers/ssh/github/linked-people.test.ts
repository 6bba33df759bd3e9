import { expect, test } from 'vitest';
import { requireLinkedPerson } from '../../../../handlers/ssh/github/linked-people.ts';
import { refused } from '../../../support/commands/outcomes.ts';
import { failureOf } from '../../../support/fakes/failures.ts';
import { contextOf } from '../scenario.ts';

test('somebody without a GitHub login is told how to link one', async () => {
  expect(await failureOf(requireLinkedPerson('@bob', contextOf({}), 'Not done'))).toMatchObject(
    refused('not-found', 'not linked', 'person add person:bob github:…'),
  );
});
