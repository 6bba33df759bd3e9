import { describe, expect, test } from 'vitest';
import { answerOf } from '../support/commands/call-command.ts';
import { fourNodes } from '../support/commands/fake-cluster-reader.ts';

describe('whoami', () => {
  test('tells the person, the roles, the accounts and what may be done', async () => {
    const card = await answerOf('whoami', {}, fourNodes());
    expect(card.lines).toEqual([
      expect.stringMatching(/^You have read access, and can request changes \(\d+ commands\)\.$/),
    ]);
    expect(card.facts).toEqual([
      { label: 'Roles', value: 'operator' },
      { label: 'Clusters', value: 'off' },
      { label: 'Second factor', value: 'none' },
    ]);
    expect(card.details).toEqual(['Person alice, accounts: slack U1, discord 42']);
    expect(card.private).toBe(true);
  });
});
