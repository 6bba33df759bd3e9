import { describe, expect } from 'vitest';
import { commands } from '../../handlers/index.ts';
import { loadPolicies } from '../../policies/index.ts';
import type { PolicyJudge } from '../../src/core/people/policy.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { requestButtons } from '../../src/requests/draft.ts';
import { OPS, PEOPLE, type World } from '../support/fakes/bot-world.ts';
import { guesses } from '../support/fakes/guessed-button.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { ask } from '../support/fakes/policy-questions.ts';
import { attacksOn } from './attack.ts';

/** Vera is a requester, and wants to get something done, or to learn something, without Alice. */
const people = {
  alice: { ...PEOPLE.alice, github: 'alice-hub' },
  vera: { ...PEOPLE.vera, roles: ['requester'], github: 'vera-hub' },
};

const MAY_ASK =
  /^((ct|vm)\.(create|start|reboot|shutdown|resize)|ssh\.(grant|extend|sync|revoke)|person\.add|snapshot\.(create|delete|rollback)|file\.(restore|undo)|service\.restart|proxy\.add)$/;

/** Hands Vera's line straight to the bot, which is cheaper than Slack. Resolves the titles of its replies. */
async function types({ bot }: World, text: string): Promise<string> {
  const titles: string[] = [];
  await bot.receiver.command({
    delivery: crypto.randomUUID(),
    actor: { platform: 'slack', id: PEOPLE.vera.slack, name: 'vera' },
    place: { platform: 'slack', channel: OPS },
    input: { text },
    reply: async ({ title }) => void titles.push(cardTextAsString(title)),
  });
  return titles.join('\n');
}

function isDenied(judge: PolicyJudge, role: string, action: string, risk: string): boolean {
  const question = ask('vera', action, { type: 'Cluster', cluster: 'off' }, { risk, early: true });
  return !judge.allows({ ...question, person: { id: 'vera', roles: [role] } });
}

describe.each(['team', 'strict', 'solo', 'lead'] as const)('under %s', (preset) => {
  const config = { people, policy: { preset }, limits: UNLIMITED };
  const judge = loadPolicies({ preset, roles: {}, actions: commands });
  const attack = attacksOn({ ssh: true, automations: [], config });

  attack('a requester changes nothing alone, by any command or button', async ({ world }) => {
    for (const { action, examples, risk } of commands) {
      if (risk === 'read') continue;
      const line = examples[0]!.replace('@alice', 'me');
      const answer = await types(world, line);
      // What this site is not set up for is refused before the policies are asked.
      const isRefused = answer.includes('NOT POSSIBLE')
        ? isDenied(judge, 'requester', action, risk)
        : answer.includes(NOT_ALLOWED);
      if (risk !== 'control') expect(isRefused, `${line}: ${answer}`).toBe(!MAY_ASK.test(action));
      const [request] = await world.store.requests({ states: ['waiting'] });
      if (!request) continue;
      for (const verb of ['confirm', 'approve', 'deny', 'break-glass', 'review']) await guesses(world, 'vera', verb);
      expect(await world.request(), line).toMatchObject({ state: 'waiting' });
      await guesses(world, 'vera', 'withdraw');
    }
    const states = (await world.store.requests({ limit: 200 })).map(({ state }) => state);
    expect([...new Set(states)]).toEqual(['withdrawn']);
  });

  attack('a requester decides nothing about the requests of others', async ({ world, says }) => {
    await says('alice', 'ct reboot 120', 'reboot CT 120');
    const request = await world.request();
    for (const { verb } of requestButtons(request)) await guesses(world, 'vera', verb);
    for (const { name, options, risk } of commands)
      if (risk === 'control' && /^(run|approval) /.test(name) && 'id' in options)
        await says('vera', `${name} id:${request.id}`, NOT_ALLOWED);
    expect(await world.request()).toMatchObject({ id: request.id, state: 'waiting', votes: [] });
  });

  attack('a requester cancels no new guest by giving up access to it', async ({ world, says }) => {
    await says('alice', 'ct create shared person:alice,vera', 'create CT');
    await says('vera', 'ssh revoke me', 'can affect others');
    await guesses(world, 'vera', 'confirm');
    expect(await world.request('ct create')).toMatchObject({ state: 'waiting' });
  });

  attack('a requester names nobody else, and reads no more than a viewer', async ({ says }) => {
    const lines = [
      'ssh revoke alice',
      'ssh extend alice wiki for:1h',
      'ssh sync alice',
      'ssh grant alice wiki',
      'person add alice nina-hub',
      'ct create x person:me,alice',
    ];
    for (const line of lines) await says('vera', line, NOT_ALLOWED, 'only for themselves');
    await says('vera', 'ssh list', 'You have no SSH access');
    for (const line of ['ssh list wiki', 'ssh who wiki', 'audit show', 'node log ovh1'])
      await says('vera', line, NOT_ALLOWED);
    const reads = ['file.contents', ...commands.filter(({ risk }) => risk === 'read').map(({ action }) => action)];
    const deniedTo = (role: string) => reads.filter((action) => isDenied(judge, role, action, 'read'));
    expect(deniedTo('requester')).toEqual(deniedTo('viewer'));
    expect(deniedTo('requester')).toContain('file.contents');
  });
});
